import { Admin, type Consumer, offsetCommitV8 } from '@platformatic/kafka'
import { mayFail } from '@windlass/errors/may-fail'
import { untilAborted } from '../waiting/wait.ts'
import type { JoinOptions } from './join-group.ts'
import { clientOptions } from './kafka-client.ts'
import type { Offsets } from './offsets.ts'

/* A consumer adds its name to the metadata of its commits. Tools that reset offsets add none, so the two can be distinguished. */
const prefix = 'windlass '

/** Commits offsets with the name of this consumer. The client's own commit cannot send metadata. */
export async function commitWithName(
  consumer: Consumer,
  { source, clientName }: JoinOptions,
  next: Offsets,
): Promise<void> {
  const { groupId, generationId, memberId, coordinatorId } = consumer
  const [connection] = coordinatorId === null ? [] : (await consumer.connectToBrokers([coordinatorId])).values()
  if (connection === undefined || memberId === null) throw new Error('The consumer is not a member of its group')
  const partitions = Array.from(next, ([partitionIndex, committedOffset]) => ({
    partitionIndex,
    committedOffset,
    committedLeaderEpoch: -1,
    committedMetadata: `${prefix}${clientName}`,
  }))
  await offsetCommitV8.api.async(connection, groupId, generationId, memberId, null, [
    { name: source.topic, partitions },
  ])
}

/** Returns the name of the consumer that committed the offset of each partition in the rules' group, if one did. */
export async function findCommitters({
  source,
  clientName,
  signal,
}: JoinOptions): Promise<ReadonlyMap<number, string>> {
  const admin = new Admin(await clientOptions(source, clientName))
  try {
    const [group] = await untilAborted(admin.listConsumerGroupOffsets({ groups: [source.groupId] }), signal)
    const partitions = group?.topics.find(({ name }) => name === source.topic)?.partitions ?? []
    return new Map(
      partitions.flatMap(({ partitionIndex, metadata }) =>
        metadata?.startsWith(prefix) ? [[partitionIndex, metadata.slice(prefix.length)]] : [],
      ),
    )
  } finally {
    await admin.close().catch(mayFail())
  }
}
