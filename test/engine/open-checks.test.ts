import { describe, expect, test } from 'vitest'
import { readOverview } from '../../packages/dashboard/src/read/read-overview.ts'
import type { ReleaseLog } from '../../packages/dashboard/src/read/release-log.ts'
import { type Unverified, type UnverifiedKind, unverifiedKinds } from '../../packages/facts/src/judge/gate-state.ts'
import { healthOf } from '../../packages/rollout/src/findings/health.ts'
import { takeSnapshot } from '../../packages/rollout/src/findings/snapshot.ts'
import { isRisk } from '../../packages/rollout/src/plan/unverified.ts'
import { checkTable } from '../../packages/rollout/src/verdict/open-checks/check-table.ts'
import { openChecksIn } from '../../packages/rollout/src/verdict/open-checks/shown-checks.ts'
import { overviewOf } from '../../packages/rollout/src/verdict/overview.ts'
import { releaseEvent } from '../../packages/rollout/src/watch/release-event.ts'
import { checkScenarios, deployContract, reportCheck } from '../../packages/rollout/testing/check-scenarios.ts'
import { CheckedStack } from '../../packages/rollout/testing/checked-stack.ts'

const kindsOf = (checks: readonly Unverified[] = []) => [...new Set(checks.map(({ kind }) => kind))]
const isRemark = (kind: UnverifiedKind) => checkTable[kind].lifetime === 'remark'

async function runningStack(): Promise<CheckedStack> {
  const stack = new CheckedStack().edit('sim/app').edit('sim/other')
  await stack.deploy()
  await stack.simulation.pause()
  return stack
}

async function shownByStatus({ context }: CheckedStack): Promise<readonly Unverified[]> {
  return (await overviewOf(context)).health.unverified ?? []
}

/** Expects that `status`, `health`, the page, `command`, the history and the watcher report these kinds. */
async function expectEverywhere(
  stack: CheckedStack,
  kinds: readonly UnverifiedKind[],
  command = 'deploy',
): Promise<void> {
  const { context, simulation } = stack
  const open = await shownByStatus(stack)
  expect(kindsOf(open), 'status').toEqual(kinds)
  const health = await healthOf({ ...context, readChecks: openChecksIn })
  expect(kindsOf(health.unverified), 'health').toEqual(kinds)
  const log = { read: simulation.releases } as unknown as ReleaseLog
  const shown = { allowsChanges: false, described: undefined, show: undefined, words: (words: string) => words }
  const page = await readOverview({ ...context, ...shown, log })
  expect(page.hasOpenChecks ?? false, 'the page').toBe(open.some(isRisk))
  expect(kindsOf((await stack.run(command))?.unverified), command).toEqual(kinds)
  const { releases = [], verdict } = await takeSnapshot({ ...context, depth: 'replicas' })
  expect(kindsOf(verdict?.unverified), 'history').toEqual(kinds)
  const [message] = releases.slice(-1).map((release) => releaseEvent(release, { windlass: String }, verdict))
  expect(message?.title.includes('not verified'), 'the watcher').toBe(open.some(isRisk))
}

test.each(unverifiedKinds.filter((kind) => !isRemark(kind)))(
  '%s: all commands agree, unrelated ones change nothing, and the advice closes it',
  async (kind) => {
    const scenario = checkScenarios[kind]
    if (scenario === undefined) throw new Error(`Add a scenario for ${kind} to check-scenarios.ts.`)
    const { open, judgedBy = [] } = scenario
    const stack = await runningStack()
    const recorder = judgedBy.includes('unchanged deploy') ? 'verify' : 'deploy'
    const repair = await open(stack)
    await expectEverywhere(stack, [kind], recorder)

    for (const command of ['stop other', 'start other', 'restart other']) await stack.run(command)
    if (!judgedBy.includes('verify')) expect(kindsOf((await stack.run('verify'))?.unverified), 'verify').toEqual([kind])
    if (!judgedBy.includes('release'))
      expect(kindsOf((await stack.edit('sim/other').deploy()).unverified), 'another release').toEqual([kind])
    await expectEverywhere(stack, [kind], recorder)

    const advice = new Set((await shownByStatus(stack)).map(({ command }) => command))
    await repair?.()
    for (const command of advice) await stack.run(command)
    if (scenario.secondCommand) await stack.run(scenario.secondCommand)
    await expectEverywhere(stack, [])
    await stack.run('stop other')
    expect(await stack.run('verify')).toMatchObject({ outcome: 'verified' })
  },
)

test.each(unverifiedKinds.filter(isRemark))('%s: only the verdict of its own change has it', async (kind) => {
  const stack = await runningStack()
  const verdict = await reportCheck(stack, { kind, what: 'something happened', command: 'windlass logs' })
  expect(verdict).toMatchObject({ outcome: 'not-verified', unverified: [{ kind }] })
  await expectEverywhere(stack, [])
})

test('a replica that has run its change can be stopped again without reopening the check', async () => {
  const stack = await runningStack()
  await checkScenarios['stopped-replica']?.open(stack)
  for (const command of ['start app', 'stop app', 'verify']) await stack.run(command)
  await expectEverywhere(stack, [])
})

test('a check outlasts a release that is rolled back, and does not count against an unrelated action', async () => {
  const stack = await runningStack()
  await checkScenarios['no-backups']?.open(stack)
  expect(await stack.edit('sim/other', { body: { behaviour: 'crash' } }).deploy()).toMatchObject({
    left: 'rolled-back',
  })
  expect(await stack.run('restart other')).toMatchObject({ outcome: 'verified' })
  expect(kindsOf(await shownByStatus(stack))).toEqual(['no-backups'])
})

test('a key that started unchecked leaves the stack healthy, and can be checked by hand', async () => {
  const stack = await runningStack()
  await checkScenarios['unchecked-key']?.open(stack)
  const health = await healthOf({ ...stack.context, readChecks: openChecksIn })
  expect(health).toMatchObject({ state: 'healthy', unverified: [{ kind: 'unchecked-key' }] })
  await stack.run('verify --checked a')
  await expectEverywhere(stack, [])
})

test('`--checked` closes nothing if one component has no check for it', async () => {
  const stack = await runningStack()
  await checkScenarios['stopped-replica']?.open(stack)
  await expect(stack.run('verify --checked app other')).rejects.toMatchObject({
    code: 'ROLLOUT_NO_OPEN_CHECK',
    hint: 'These components have one: app.',
  })
  await expectEverywhere(stack, ['stopped-replica'])
})

test('the entries that 0.3.0 stored keep their meaning, and `verify` clears those without one', async () => {
  const stack = await runningStack()
  await stack.run('stop app')
  await checkScenarios['no-backups']?.open(stack)
  const { records } = stack.simulation.world
  const name = [...records.keys()].findLast((one) => one.startsWith('release-')) ?? ''
  const { format: _, verdict: __, ...release } = Object(records.get(name))
  const lines = [
    'not verified: app cannot be backed up: restic is not installed; run `windlass preflight`',
    'not verified: app-0 is stopped, and has not run the change; run `windlass start app`',
    'not verified: node-0 is still syncing; run `windlass verify`',
  ]
  records.set(name, { ...release, paragraph: lines.join('\n') })
  await expectEverywhere(stack, ['no-backups', 'stopped-replica', 'unknown'])
  for (const command of ['start app', 'verify']) await stack.run(command)
  await expectEverywhere(stack, ['no-backups'])
})

describe('an address without code', () => {
  test.each([
    ['is an account', '0x', false],
    ['has dropped its delegation', `0xef0100${'cd'.repeat(20)}`, false],
    ['is on a node that still syncs', '0x60', { currentBlock: '0x1' }],
  ])('opens no check if it %s', async (_, earlierCode, syncing) => {
    const stack = await runningStack()
    Object.assign(await deployContract(stack, earlierCode), { code: '0x', syncing })
    await expectEverywhere(stack, [])
  })

  test('names the shared path, stays open while the chain gives errors, and can be accepted', async () => {
    const stack = await runningStack()
    const chain = await deployContract(stack)
    for (const code of ['0x', undefined]) {
      chain.code = code
      expect((await stack.run('verify'))?.unverified).toMatchObject([
        { what: expect.stringContaining('shared path journal') },
      ])
    }
    chain.code = '0x'
    await stack.run('verify --checked contracts')
    await expectEverywhere(stack, [])
  })
})
