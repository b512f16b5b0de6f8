import { counter, gauge, histogram } from '@windlass/interfaces/metric'

/** Metrics that a detector exports at `/api/metrics`, besides `process_*` and `nodejs_*`. */
export const detectorMetrics = {
  transactionsProcessed: counter('transactions_processed_total', 'Transactions scored, by source', 'source'),
  anomaliesDetected: counter(
    'anomalies_detected_total',
    'Transactions with a score above the threshold, by severity',
    'severity',
  ),
  withheldMatches: counter(
    'detector_withheld_matches_total',
    'Matches of attacks and monitors that raised no alert, by kind, severity and reason: budget, repeat or label',
    'detector',
    'severity',
    'reason',
  ),
  streamProcessingDuration: histogram(
    'stream_processing_duration_seconds',
    'Time to score one block or batch',
    [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5],
  ),
  httpRequests: counter('http_requests_total', 'HTTP requests answered', 'method', 'route', 'status'),
  httpRequestDuration: histogram(
    'http_request_duration_seconds',
    'Time to answer an HTTP request',
    [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5],
    'method',
    'route',
  ),
  anomalyBufferSize: gauge('anomaly_buffer_size', 'Anomalies in the buffer'),
  anomalyBufferEvictions: counter(
    'anomaly_buffer_evictions_total',
    'Anomalies dropped from the buffer, by reason',
    'reason',
  ),
  sourceHeight: gauge('detector_source_height', 'Height of the last block scored from the live chain'),
  sourceErrors: counter('detector_source_errors_total', 'Failed reads from a source', 'source'),
  blind: gauge('detector_blind', '1 while the monitors do not see the chain of a source, else 0', 'source'),
  blockAge: gauge('detector_block_age_seconds', 'Age of the last analysed block of a source', 'source'),
  unreadBlocks: counter('detector_unread_blocks_total', 'Blocks given up before they were read completely', 'source'),
  blockTime: gauge(
    'detector_block_time_seconds',
    'Seconds per block of the last five minutes, with the bounds expected of them, by source',
    'source',
    'value',
  ),
  transactionVolume: gauge(
    'detector_transactions_per_minute',
    'Transactions per minute of the last five minutes, with the bounds expected of them, by source',
    'source',
    'value',
  ),
  gasPrice: gauge(
    'detector_gas_price_gwei',
    'Typical gas price of the last five minutes, with the bounds expected of it, by source',
    'source',
    'value',
  ),
  consumerLag: gauge(
    'kafka_consumer_lag',
    'Messages after the committed offset, for each partition assigned to this consumer',
    'topic',
    'partition',
  ),
  rulesLag: gauge(
    'kafka_rules_lag',
    'Messages that the rules have not analysed, for each partition, on the consumer that runs them beside parallel scoring',
    'topic',
    'partition',
  ),
  deadLetters: counter(
    'kafka_dead_letters_total',
    'Messages that are not transactions and went to the dead-letter topic, by source topic',
    'topic',
  ),
  lateMessages: counter(
    'kafka_late_messages_total',
    'Transactions and logs that came after their block was analysed, by topic',
    'topic',
  ),
  correctedMessages: counter(
    'kafka_corrected_messages_total',
    'Corrections to messages, such as a timestamp in milliseconds, by topic',
    'topic',
  ),
  otherMessages: counter(
    'kafka_other_messages_total',
    'Exported messages with another entity than a transaction, by topic and entity',
    'topic',
    'entity',
  ),
  cacheRequests: counter(
    'redis_cache_requests_total',
    'Cache lookups, by cache and result: hit, miss, or error if the cache was unreachable',
    'cache',
    'result',
  ),
  cacheHitRate: gauge(
    'redis_cache_hit_rate',
    'Hit ratio of a cache since the start; absent before the first lookup',
    'cache',
  ),
}
