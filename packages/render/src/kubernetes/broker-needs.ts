import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'

/** Lists the topics, groups and permissions that a detector needs at brokers outside the stack. */
export function brokerNeeds(
  { components }: Stack,
  { sources, role, config }: ComponentOf<'detector'>,
): readonly string[] {
  return sources
    .filter((source) => source.kind === 'kafka')
    .flatMap(({ component, topic, groupId, deadLetterTopic = `${topic}-dead-letter` }, index) => {
      const broker = components[component]
      if (broker?.kind !== 'broker' || broker.form !== 'external') return []
      const consumed = [
        `the topic ${topic} (Read)`,
        `the topic ${deadLetterTopic} (Write)`,
        `the group ${groupId} (Read)`,
        ...(config.parallelScoring ? [`the group ${groupId}-scoring (Read)`] : []),
        `the transactional IDs with the prefix ${groupId}- (Write)`,
      ]
      // Models and scores are stored beside the first topic.
      const shared = [
        `the compacted topic ${topic}-models with one partition (Read, Write; Create if it is missing)`,
        `the groups with the prefix ${topic}-models- (Read)`,
        ...(config.scoreLogDays === 0
          ? []
          : [`the topic ${topic}-scores (Read, Write, Create; AlterConfigs for its retention)`]),
      ]
      return [...(role === 'api' ? [] : consumed), ...(index === 0 ? shared : [])].map(
        (need) => `at ${component}: ${need}`,
      )
    })
}
