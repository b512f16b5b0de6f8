import type { Stack } from '../stack.ts'

type Components = Pick<Stack, 'components'>

/** Notes each cache that may evict what a detector cannot compute again. It is no warning, because it is the default. */
export function evictionNotes({ components }: Components): readonly string[] {
  const used = new Set(Object.values(components).flatMap((one) => (one.kind === 'detector' ? (one.cache ?? []) : [])))
  return [...used].flatMap((name) => {
    const cache = components[name]
    if (cache?.kind !== 'cache' || !cache.config.eviction.startsWith('allkeys')) return []
    return `When \`${name}\` is full, ${cache.config.eviction} also evicts the detector's history, alerts and labels. Set components.${name}.config.eviction to volatile-lru, which evicts only cached answers.`
  })
}

/** Notes that a detector has more consumers than it can use. */
export function standbyNotes({ components }: Components, name: string): readonly string[] {
  const detector = components[name]
  if (detector?.kind !== 'detector' || detector.role === 'api' || detector.config.parallelScoring === true) return []
  const topics = detector.sources.filter(({ kind }) => kind === 'kafka').length
  if (topics === 0 || detector.replicas <= topics) return []
  return [
    `One replica of ${name} reads each topic, and further consumers only stand by. To share the scoring, set components.${name}.config.parallelScoring to true.`,
  ]
}
