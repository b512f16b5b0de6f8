import { statSync } from 'node:fs'
import { CodedError } from '@windlass/errors/coded-error'
import { defaultEnvironment } from '@windlass/stack/description'
import { type CommandContext, type CommandResult, exitCode } from '../command.ts'
import { agrees } from '../release/agrees.ts'
import { refuseDeletingExternals } from '../release/compose-externals.ts'
import { removeStack } from '../release/remove-stack.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'

/** Drains and stops the release, but only after confirmation. Keeps the data unless `volumes` is set. */
export async function down(
  options: RunningFlags & { readonly yes: boolean; readonly volumes: boolean; readonly leave?: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  refuseComponent(options.file)
  if (options.leave) return (await import('../release/adopt/leave.ts')).leave(options, context)
  await using target = await openRunningTarget({ ...options, deletesData: options.volumes }, context, 'down')
  if (options.volumes && target.place === undefined) await refuseDeletingExternals(target.records, context)
  const question = options.volumes
    ? 'Stop everything and DELETE ALL DATA, including the history?'
    : 'Stop everything? Data is kept.'
  if (!(await agrees(question, options.yes, context)))
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  const signal = context.interruption.drain
  const volumes = options.volumes ? 'delete' : 'keep'
  const environment = options.env ?? defaultEnvironment
  const { resources } = await target.observe({ isQuick: true, signal })
  const stopped = resources.flatMap((resource) => resource.stopped ?? []).map(({ name }) => name)
  const result = await removeStack({ target, command: 'down', environment, volumes, signal, context })
  if (result.exitCode === exitCode.done && options.volumes) await target.forget({ signal })
  const notes = [...(target.notes?.(context.directory) ?? [])]
  if (stopped.length > 0) notes.push(`The next deploy also starts what \`stop\` had stopped: ${stopped.join(', ')}.`)
  return { ...result, lines: [...result.lines, ...notes.map((note) => `note: ${note}`)] }
}

/** Compose takes the name of a service where `down` takes a stack file. */
function refuseComponent(file: string | undefined): void {
  if (file === undefined || !/^[\w-]+$/.test(file) || statSync(file, { throwIfNoEntry: false })?.isFile()) return
  throw new CodedError('STACK_UNREADABLE', `Cannot read the stack file ${file}.`, {
    hint: `\`down\` stops a whole stack. For one component, run \`windlass stop ${file}\`; for an environment, pass --env ${file}.`,
  })
}
