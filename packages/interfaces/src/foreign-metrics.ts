/**
 * Metrics of kube-state-metrics that rules and panels use. Their labels `namespace`, `pod` and `container` name the
 * described object, not the exporter.
 */
export const kubeStateMetrics = {
  containerRestarts: { name: 'kube_pod_container_status_restarts_total' },
  containerWaitingReason: { name: 'kube_pod_container_status_waiting_reason' },
  containerLastTerminatedReason: { name: 'kube_pod_container_status_last_terminated_reason' },
  containerResourceRequests: { name: 'kube_pod_container_resource_requests' },
  containerResourceLimits: { name: 'kube_pod_container_resource_limits' },
  podPhase: { name: 'kube_pod_status_phase' },
  podReady: { name: 'kube_pod_status_ready' },
  statefulSetReplicas: { name: 'kube_statefulset_replicas' },
  statefulSetReadyReplicas: { name: 'kube_statefulset_status_replicas_ready' },
  statefulSetCreatedReplicas: { name: 'kube_statefulset_status_replicas' },
  deploymentReplicas: { name: 'kube_deployment_spec_replicas' },
  deploymentCreatedReplicas: { name: 'kube_deployment_status_replicas' },
  deploymentAvailableReplicas: { name: 'kube_deployment_status_replicas_available' },
  autoscalerMinReplicas: { name: 'kube_horizontalpodautoscaler_spec_min_replicas' },
  autoscalerMaxReplicas: { name: 'kube_horizontalpodautoscaler_spec_max_replicas' },
  autoscalerCurrentReplicas: { name: 'kube_horizontalpodautoscaler_status_current_replicas' },
  autoscalerDesiredReplicas: { name: 'kube_horizontalpodautoscaler_status_desired_replicas' },
  autoscalerTarget: { name: 'kube_horizontalpodautoscaler_spec_target_metric' },
  autoscalerReading: { name: 'kube_horizontalpodautoscaler_status_target_metric' },
  autoscalerCondition: { name: 'kube_horizontalpodautoscaler_status_condition' },
  cronJobLastSuccess: { name: 'kube_cronjob_status_last_successful_time' },
  cronJobCreated: { name: 'kube_cronjob_created' },
  jobStart: { name: 'kube_job_status_start_time' },
  jobFailedPods: { name: 'kube_job_status_failed' },
  leaseRenewed: { name: 'kube_lease_renew_time' },
} as const

/** Metrics of the kubelet and its cAdvisor that rules and panels use. Scraping a node adds the label `node`. */
export const kubeletMetrics = {
  containerCpuUsage: { name: 'container_cpu_usage_seconds_total' },
  containerCpuPeriods: { name: 'container_cpu_cfs_periods_total' },
  containerCpuThrottledPeriods: { name: 'container_cpu_cfs_throttled_periods_total' },
  containerMemoryWorkingSet: { name: 'container_memory_working_set_bytes' },
  podNetworkReceived: { name: 'container_network_receive_bytes_total' },
  podNetworkTransmitted: { name: 'container_network_transmit_bytes_total' },
  volumeUsed: { name: 'kubelet_volume_stats_used_bytes' },
  volumeAvailable: { name: 'kubelet_volume_stats_available_bytes' },
  volumeCapacity: { name: 'kubelet_volume_stats_capacity_bytes' },
} as const

/**
 * Metrics of redis_exporter that rules and panels use. It runs beside each Redis and serves `/metrics` on port 9121.
 */
export const redisExporterMetrics = {
  up: { name: 'redis_up' },
  memoryUsed: { name: 'redis_memory_used_bytes' },
  memoryMax: { name: 'redis_memory_max_bytes' },
  keyspaceHits: { name: 'redis_keyspace_hits_total' },
  keyspaceMisses: { name: 'redis_keyspace_misses_total' },
  evictedKeys: { name: 'redis_evicted_keys_total' },
  expiredKeys: { name: 'redis_expired_keys_total' },
  keys: { name: 'redis_db_keys' },
  connectedClients: { name: 'redis_connected_clients' },
  rejectedConnections: { name: 'redis_rejected_connections_total' },
  commandsProcessed: { name: 'redis_commands_processed_total' },
  commandSeconds: { name: 'redis_commands_duration_seconds_total' },
  commands: { name: 'redis_commands_total' },
  memoryFragmentation: { name: 'redis_mem_fragmentation_ratio' },
  lastSnapshotTime: { name: 'redis_rdb_last_save_timestamp_seconds' },
  connectedReplicas: { name: 'redis_connected_slaves' },
  snapshotSucceeded: { name: 'redis_rdb_last_bgsave_status' },
  logWriteSucceeded: { name: 'redis_aof_last_write_status' },
} as const

/** Metrics that Prometheus itself generates for its targets and rules. */
export const prometheusMetrics = {
  up: { name: 'up' },
  alerts: { name: 'ALERTS' },
} as const
