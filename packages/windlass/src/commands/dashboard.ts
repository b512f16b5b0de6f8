import { type CommandContext, type CommandResult, done } from '../command.ts'
import { untilAborted } from '../interruption.ts'
import { authorizationOf, type DetectorFlags } from '../release/call-detector.ts'
import { openRunningTarget } from '../release/running-release.ts'
import { loadWanted } from '../release/wanted-stack.ts'
import { openTarget, sayTarget } from '../target/open-target.ts'
import { servePage } from './dashboard/serve-page.ts'

interface DashboardFlags extends Omit<DetectorFlags, 'component'> {
  readonly port: number
  readonly allowChanges: boolean
}

/** Serves a web page that shows the release, until Ctrl-C. */
export async function dashboard(options: DashboardFlags, context: CommandContext): Promise<CommandResult> {
  const { port, allowChanges, keyFile: _, ...running } = options
  const { file, env } = running
  const { interruption, terminal, format } = context
  const authorization = await authorizationOf(options, context)
  const stack = file === undefined ? undefined : (await loadWanted({ file, env }, context)).stack
  await using target = await (stack ? openTarget(stack, context) : openRunningTarget(running, context))
  sayTarget(target, context, 'dashboard')
  await using page = await servePage({
    ...{ target, stack },
    flags: { running, described: running, allowChanges },
    authorization,
    port,
    context,
  })
  const { url } = page
  terminal.stdout.write(format === 'json' ? `${JSON.stringify({ url })}\n` : `Open ${url}\nPress Ctrl-C to stop.\n`)
  await untilAborted(interruption.drain)
  return done(undefined)
}
