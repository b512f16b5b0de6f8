import { counter, gauge } from './metric.ts'

/** Metrics common to all Windlass processes that rules and panels use. */
export const processMetrics = {
  cpuSeconds: counter('process_cpu_seconds_total', 'CPU time used'),
  residentMemory: gauge('process_resident_memory_bytes', 'Resident memory in bytes'),
  startTime: gauge('process_start_time_seconds', 'Unix time when the process started'),
  heapUsed: gauge('nodejs_heap_size_used_bytes', 'Heap used in bytes'),
  eventLoopLagP99: gauge('nodejs_eventloop_lag_p99_seconds', '99th percentile of the event loop delay'),
}
