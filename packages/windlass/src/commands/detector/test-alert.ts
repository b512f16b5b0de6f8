import { isCodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import { testAlertPath, testAlertSchema } from '@windlass/interfaces/alert-text'
import type { TestOutcomes } from '@windlass/interfaces/watcher-report'
import { sightOfMonitor } from '@windlass/rollout/status'
import { type CommandContext, type CommandResult, exitCode } from '../../command.ts'
import { openRunningTarget, stackOfRunning } from '../../load/running-release.ts'
import { callDetector, type DetectorFlags, detectorAuthorization, detectorOf } from '../../operate/call-detector.ts'
import { testReceivers } from '../../operate/call-watcher.ts'

/** The detector waits for the answers of its webhooks. */
const callMs = 15_000

interface TestAlertFlags extends DetectorFlags {
  readonly monitor?: string | undefined
  readonly severity?: string
}

/** Lets the running detector raise a test alert, and reports which receivers it has reached and whether the monitors see. */
export async function testAlert(
  { monitor, severity, ...flags }: TestAlertFlags,
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(flags, context)
  const signal = context.interruption.drain
  const stack = await stackOfRunning(flags, target, context)
  const component = detectorOf(stack, flags.component)
  const headers = {
    ...(await detectorAuthorization(stack, { ...flags, component }, context)),
    'content-type': 'application/json',
  }
  const request = { method: 'POST', path: testAlertPath, headers, body: JSON.stringify({ monitor, severity }) } as const
  const answer = await callDetector({ target, component, signal, request, callMs })
  const { alert, receivers: webhooks } = testAlertSchema.parse(answer)
  const ofWatcher = await testReceivers(target, signal, { component, hash: alert.hash }).catch(watcherFailure)
  const receivers = [...webhooks, ...ofWatcher]
  const isUnheard = receivers.every(({ isLeftOut }) => isLeftOut)
  const { problems, warnings } = await sightOfMonitor({ target, clock, signal }, alert.monitors?.[0])
  const hasFailed = isUnheard || problems.length > 0 || receivers.some(({ problem }) => problem !== undefined)
  return {
    exitCode: hasFailed ? exitCode.failed : exitCode.done,
    data: { target: target.description, alert, receivers, problems, warnings },
    lines: [
      `${component} raised a ${alert.severity} test alert${alert.monitors ? ` of the monitor ${alert.monitors[0]}` : ''}`,
      ...receivers.map(
        ({ receiver, problem, isLeftOut }) =>
          `${receiver}: ${problem ?? (isLeftOut ? 'left out by its `only` or by `minSeverity`' : 'accepted')}`,
      ),
      ...(isUnheard
        ? [
            'No receiver gets this alert. It needs one of the `webhooks`, or a watcher with `notify` whose `alerts` is not empty.',
          ]
        : []),
      ...problems.map((problem) => `A real match would be missed or late: ${problem}`),
      ...warnings.map((warning) => `warning: ${warning}`),
    ],
  }
}

function watcherFailure(error: unknown): TestOutcomes {
  if (!isCodedError(error)) throw error
  return error.code === 'WINDLASS_NO_WATCHER' ? [] : [{ receiver: 'watcher', problem: error.message }]
}
