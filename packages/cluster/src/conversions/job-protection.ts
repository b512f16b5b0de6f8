/** The migrations of 0.5.0 have this protection. A Job that was not recognised would be created again, and migrate twice. */
export const formerProtection = {
  mark: 'windlass.dev/migration',
  podAnnotations: { 'karpenter.sh/do-not-disrupt': 'true', 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' },
}
