/** The fields of a component that decide whether it keeps data. */
export interface DataFields {
  readonly kind?: string | undefined
  readonly form?: string | undefined
  readonly storage?: unknown
  readonly config?: Readonly<Record<string, unknown>> | undefined
}

/** Whether a description gives a component data that cannot be recreated. Its claims say where that data is. */
export function keepsData({ kind, form, storage, config = {} }: DataFields): boolean {
  switch (kind) {
    case 'chain':
    case 'database':
      return true
    case 'broker':
      return form === 'brokers'
    case 'detector':
    case 'service':
      return storage !== undefined
    case 'cache':
      // Data that may be evicted at any time is also stored elsewhere.
      return config['persistence'] === true && config['eviction'] === 'noeviction'
    default:
      return false
  }
}
