/** Alert thresholds that are not configurable. Dashboards draw them, and health and diagnosis apply them too. */
export const alertBounds = {
  /** Fewest nodes that form a network. */
  leastNodes: 2,
  /** Fewest peers that keep a node connected to the network. */
  leastPeers: 2,
  /** Age of the newest block of a chain, in seconds. */
  noBlockSeconds: 600,
  /** Share of a container's limit, for CPU and for memory. */
  ofLimit: 0.9,
  /** Used share of a volume for a warning and for a critical alert. */
  volumeFilling: 0.85,
  volumeAlmostFull: 0.95,
  /** Share of cache lookups that are hits. */
  leastHitRate: 0.2,
  /** Used share of an anomaly buffer. */
  bufferFull: 0.95,
} as const
