import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Stack } from '@windlass/stack/stack'
import type { RecordStore } from '@windlass/target/record-store'
import type { CommandContext } from '../command.ts'
import { readComposeProjects, withUnreadProjects } from '../load/compose-projects.ts'
import { releasedStack } from '../load/wanted-stack.ts'

/** Throws `WINDLASS_VOLUME_EXTERNAL` if the compose files now call a volume external that the release would delete as its own. */
export async function refuseDeletingExternals(records: RecordStore, context: CommandContext): Promise<void> {
  // A release whose files or history are lost can still be removed.
  const names = await newExternals(records, context).catch(mayFail({ signal: context.interruption.drain }))
  if (!names?.length) return
  const message = `The compose files call ${names.join(', ')} external, but the release does not know that yet.`
  throw new CodedError('WINDLASS_VOLUME_EXTERNAL', message, {
    hint: 'Nothing was changed. Deploy the files first; `down --volumes` then keeps external volumes.',
  })
}

async function newExternals(records: RecordStore, context: CommandContext): Promise<readonly string[]> {
  const released = await releasedStack(records, context.interruption.drain)
  const { stack } = await readComposeProjects(withUnreadProjects(released, undefined), context)
  const own = volumesOf(released, 'own')
  return [...volumesOf(stack, 'external')].filter((name) => own.has(name))
}

function volumesOf({ components }: Stack, whose: 'own' | 'external'): Set<string> {
  const volumes = Object.values(components)
    .flatMap((component) => (component.kind === 'compose' ? (component.containers ?? []) : []))
    .flatMap(({ mounts }) => mounts.filter((mount) => mount.kind === 'volume'))
  return new Set(
    volumes.flatMap(({ name, creation }) => (name && (creation ? 'own' : 'external') === whose ? name : [])),
  )
}
