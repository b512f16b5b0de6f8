import type { Stack } from '../stack.ts'

type Components = Pick<Stack, 'components'>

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
