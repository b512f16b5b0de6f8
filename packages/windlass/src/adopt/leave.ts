import { removeRelease } from '@windlass/rollout/remove-release'
import { defaultEnvironment } from '@windlass/stack/description'
import { isSetValuesId } from '@windlass/target/resource'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { agrees } from '../operate/agrees.ts'
import { procedureOf } from '../operate/procedure.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'

/** Lets go of all objects of a release in a cluster, which keep running, and forgets its history. A server returns to compose. */
export async function leave(
  options: RunningFlags & { readonly yes: boolean; readonly volumes: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  if (options.volumes) throw usageError('--leave deletes nothing, and --volumes deletes the data.', 'Pass one of them.')
  await using target = await openRunningTarget(options, context, 'down --leave')
  if (target.place === undefined)
    return await (await import('./leave-server.ts')).leaveServer(target, options.yes, context)
  if (!(await agrees('Let go of all objects, and forget the history? Everything keeps running.', options.yes, context)))
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  const signal = context.interruption.drain
  using reporter = chooseReporter(context)
  const result = await removeRelease({
    ...procedureOf('down', target, context, reporter),
    volumes: 'keep',
    leaves: true,
    environment: options.env ?? defaultEnvironment,
    signal,
    findForeign: target.foreignBounds,
  })
  const data = { target: target.description, state: result.state }
  if (result.state === 'failed' || result.state === 'interrupted')
    return {
      exitCode: exitCode[result.state],
      data,
      lines: [result.release.paragraph ?? 'interrupted; run the command again to let go of the rest'],
    }
  // With the history, a later `down --volumes` would take the volumes for its own.
  await target.forget({ signal })
  const { left = [], removed = [] } = Object.groupBy(result.plan.operations, ({ resource }) =>
    isSetValuesId(resource) ? 'removed' : 'left',
  )
  const objects = left.length
  return done({ ...data, state: 'left', objects }, [
    `Windlass has let go of ${objects} objects; nothing was deleted or restarted`,
    ...(removed.length > 0 ? ['its own record of the values of --set is removed, so pass them to Helm again'] : []),
    'kubectl can apply the files again, and `helm upgrade --install --no-hooks` takes back the objects that Helm made; for newer ones add --take-ownership',
    'without its record, Helm takes that for an installation: --no-hooks keeps it from running the install hooks on your data again',
  ])
}
