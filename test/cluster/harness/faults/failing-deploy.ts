import type { CommandEnd } from '../../../support/harness/running-command.ts'
import type { CommandPlace } from '../command-place.ts'
import { expectCutOff } from './cut-off.ts'
import { signalled } from './signalled.ts'

/**
 * Runs a deploy that must fail, and resolves with its result. The deploy is paused when it has detected the failure,
 * before it writes its evidence and rolls anything back: meanwhile health must be degraded and name the release.
 */
export async function failingDeploy(place: CommandPlace, ...words: readonly string[]): Promise<CommandEnd> {
  const beforeEvidence = signalled({ signal: 'SIGSTOP', since: /evidence-\d/, beforeWrite: 1 })
  const deploy = place.start(['deploy', ...words], beforeEvidence)
  await deploy.stopsAfter(/^SIGSTOP before/)
  try {
    await expectCutOff(place)
  } finally {
    deploy.signal('SIGCONT')
  }
  return deploy.ended
}
