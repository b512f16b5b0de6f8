import { expect, test } from 'vitest'
import { planStop } from '../../packages/rollout/src/intent/plan-stop.ts'
import { componentChanges } from '../../packages/rollout/src/run/component-changes.ts'
import { commandOf } from '../../packages/rollout/src/store/command.ts'
import { overviewOf } from '../../packages/rollout/src/verdict/overview.ts'
import { chainRelease, type RollOutArguments, stackOf } from '../../packages/rollout/testing/simulated-release.ts'
import { simulate } from '../../packages/rollout/testing/simulation.ts'
import { deployResult } from '../../packages/windlass/src/deploy/deploy-result.ts'
import { rolloutReporter } from '../../packages/windlass/src/reporters/rollout/rollout-reporter.ts'
import { statusLines } from '../../packages/windlass/src/reporters/status-lines.ts'
import { withVerdictShown } from '../../packages/windlass/src/reporters/verdict-report.ts'
import { recordedTerminal } from '../../packages/windlass/testing/recorded-terminal.ts'
import { expectGoldenScreen } from '../support/harness/golden-screen.ts'

const windlass = (command: string) => `windlass ${command}`
const settings = {
  command: commandOf('deploy'),
  observe: { defaultMs: 20_000 },
  description: { ...stackOf({}), name: 'demo' },
}

test('releases of a simulated chain are reported as in their golden files, in few lines', async () => {
  const simulation = simulate()
  const deploy = async (name: string, parts: Parameters<typeof chainRelease>[0], more?: Partial<RollOutArguments>) => {
    const { terminal, stderr } = recordedTerminal()
    using reporter = rolloutReporter({ terminal })
    const ended = await simulation.deploy(chainRelease(parts), { ...settings, emit: reporter.emit, ...more })
    const { lines, exitCode } = withVerdictShown(deployResult(ended, simulation.target), windlass)
    const command = more?.rollbackOnFailure === false ? 'deploy --no-rollback' : 'deploy'
    const screen = { command, stdout: `${lines.join('\n')}\n`, stderr: stderr(), exitCode }
    // A simulated release has no stack file, whose settings would be named here.
    await expectGoldenScreen(`chain/${name}`, screen, (text) => text.replace(/: sim \w+/, ': SETTING'))
  }
  await simulation.deploy(chainRelease({}), settings)
  const node = { version: 2 }
  await deploy('01-new-version', { node })
  await deploy('02-fork', { node: { version: 3, node: { forksAt: 1 } } })
  await deploy('03-left-as-it-failed', { node, app: { behaviour: 'crash' } }, { rollbackOnFailure: false })

  const lines = statusLines(await overviewOf({ ...simulation, signal: new AbortController().signal }), {
    windlass,
  })
  const screen = { command: 'status', stdout: `${lines.join('\n')}\n`, stderr: '', exitCode: 0 }
  await expectGoldenScreen('chain/04-status-with-a-problem', screen, (text) =>
    text.replaceAll(/height \d+/g, 'height N'),
  )
})

test('a first deploy is no risk in the text, but stays not verified for --json and --strict', async () => {
  const { deploy, target } = simulate()
  const result = deployResult(await deploy(chainRelease({}), settings), target)
  const usual = withVerdictShown(result, windlass)
  expect(usual).toMatchObject({ exitCode: 0, data: { outcome: 'not-verified' } })
  expect(usual.lines.join('\n')).not.toContain('verified')
  const strict = withVerdictShown(result, windlass, true)
  expect([strict.exitCode, strict.lines.at(-1)]).toEqual([1, expect.stringMatching(/^not verified: a first deploy/)])
})

test('status names a halt of the chain in its second line', async () => {
  const simulation = simulate()
  const secondLine = async () =>
    statusLines(await overviewOf({ ...simulation, signal: new AbortController().signal }), { windlass })[1]
  await simulation.deploy(chainRelease({}), settings)
  expect(await secondLine()).toMatch(/^NAME/)
  simulation.world.network.stalledFromMs = simulation.clock.nowMs()
  await simulation.pause()
  expect(await secondLine()).toMatch(/^The chain of node has halted at height \d+, whose block is .* old\.$/)
})

test('the stop of one node is not called a stop of its component', async () => {
  const { deploy, target } = simulate()
  const rendered = chainRelease({})
  await deploy(rendered, settings)
  const observation = await target.observe({ signal: new AbortController().signal })
  const named = (replica?: number) =>
    componentChanges(planStop({ rendered, observation, component: 'node', replica }))[0]?.replicas
  expect([named(1), named()]).toEqual([['node-1'], undefined])
})
