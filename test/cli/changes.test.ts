import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { headOf } from '../support/chains/chain.ts'
import { ChainWatch, fewestAnswering } from '../support/chains/chain-watch.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { KilledStack } from '../support/harness/killed-stack.ts'
import type { Place } from '../support/harness/place.ts'
import { stoppedAtFirstNode } from '../support/harness/stopped-release.ts'

const nodes = ['node-0', 'node-1', 'node-2']
const withoutDetector = { detector: { enabled: false } }

describe('changing a running release', () => {
  let running: KilledStack
  let place: Place
  let stack: string

  beforeAll(async () => {
    running = await KilledStack.start(withoutDetector)
    place = running.place
    stack = running.file
  })

  beforeEach(() => place.untilHealthy())

  afterAll(() => running?.[Symbol.asyncDispose]())

  describe('so that a node would break', () => {
    test('is stopped at the first one, explained and rolled back if that node crashes', async () => {
      place.write('crash.js', 'console.error("no such device")\nprocess.exit(7)\n')
      const stopped = await stoppedAtFirstNode(place, ['set', 'image', 'node', './crash.js'])
      expect(stopped.paragraph).toMatch(/^node-0 crashes: it exited with code 7\b.*no such device/s)
      expect(stopped.diagnosis).toMatchObject({ cause: 'crash', replica: 'node-0' })
      expect(stopped.files['node-0.log']).toMatch(/no such device/)
    })

    test('is not even started if its rules differ from a height five blocks ahead', async () => {
      const processes = replicaProcesses(place.home)
      const last = await lastRelease(place)
      const height = Number((await headOf(place.node(0))).number) + 5
      const otherRules = { node: { consensus: { upgrades: [{ height, blockRewardWei: '1' }] } } }
      const file = place.writeStack({ file: 'other-rules.yaml', components: [withoutDetector, otherRules] })
      const end = await place.run(['deploy', file])
      expect(end).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/ROLLOUT_UPGRADE_TOO_SOON/) })
      expect(end.stderr).toMatch(/hint: Schedule the change at height \d+ or later/)
      expect(replicaProcesses(place.home)).toEqual(processes)
      expect(await lastRelease(place)).toEqual(last)
    })
  })

  describe('after kill -9, without losing a block', () => {
    beforeEach(() => running.rememberBlock())

    test('of a node: a deploy leaves the others alone', async () => {
      const before = replicaProcesses(place.home)
      await running.killProcesses([before['node-1']])
      await running.expectDegraded(/node-1 (is|crashes)/)
      await place.done(['deploy', stack])
      await running.expectOneRelease()
      const after = replicaProcesses(place.home)
      expect(after['node-1']).not.toBe(before['node-1'])
      expect({ ...after, 'node-1': 0 }).toEqual({ ...before, 'node-1': 0 })
    })

    test('of a deploy that has replaced the first node: a rollback restores it', async () => {
      await running.killCommand(['deploy', running.changedFile], /"operation-finished".*"replace-replica"/)
      await running.expectDegraded(/node-0 runs another revision/)
      await place.done(['rollback'])
      await running.expectOneRelease()
    })
  })

  test('set config of a node creates a new release and replaces one node at a time', async () => {
    const before = replicaProcesses(place.home)
    const watch = new ChainWatch([0, 1, 2].map((ordinal) => place.node(ordinal)))
    expect(await (await fetch(`http://127.0.0.1:${place.ports.rpc}/health`)).json()).toEqual({ state: 'pass' })
    const refusal = await place.run(['set', 'config', 'node', 'difficulty=1'])
    const [, upgrade = ''] = /windlass .*set config node '(.+)'/.exec(refusal.stderr) ?? []
    expect(upgrade).toMatch(/^consensus.upgrades={height: \d+, minimumDifficultyHexDigits: 1}$/)
    const end = await place.done(['set', 'config', 'node', 'mining.maxHashesPerSecond=600', upgrade])
    expect(fewestAnswering(await watch.stop())).toBe(2)

    expect(end.stdout).toMatch(/^Release \d+ is verified/m)
    const after = replicaProcesses(place.home)
    for (const node of nodes) expect(after[node]).not.toBe(before[node])
    expect(after['traffic-0']).toBe(before['traffic-0'])
    expect((await lastRelease(place))?.what).toMatch(
      /^set mining\.maxHashesPerSecond of node to 600, consensus\.upgrades/,
    )
  })

  test('set config --write also changes the file, and keeps the rest of it', async () => {
    const text = place.read(stack)
    const end = await place.done(['set', 'config', 'traffic', 'transfersPerSecond=4', '--write', stack])
    expect(end.stdout).toMatch(/is verified \(.+\)\.\nwrote stack\.yaml\n$/)
    expect(place.read(stack)).toBe(text.replace('transfersPerSecond: 2', 'transfersPerSecond: 4'))
  })

  test('the plan of the file shows which unwritten changes it would revert', async () => {
    const { stdout } = await place.done(['plan', stack])
    expect(stdout).toMatch(/config\.mining\.maxHashesPerSecond: 600 → 500/)
    expect(stdout).not.toMatch(/transfersPerSecond/)
  })

  test('set config --write does not change the file if the release fails', async () => {
    const text = place.read(stack)
    place.write('crash.js', 'process.exit(7)\n')
    const end = await place.run(['set', 'image', 'traffic', './crash.js', '--write', stack])
    expect(end).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/traffic-0 crashes: it exited with code 7/),
    })
    expect(place.read(stack)).toBe(text)
  })

  test('set replicas changes their number, and rollback keeps it', async () => {
    const number = (await lastRelease(place, 'deployed'))?.number
    await place.done(['set', 'replicas', 'traffic', '2'])
    expect(Object.keys(replicaProcesses(place.home)).toSorted()).toEqual([...nodes, 'traffic-0', 'traffic-1'])

    const before = replicaProcesses(place.home)
    const { stdout } = await place.done(['rollback', String(number)])
    expect(stdout).toContain('traffic stays at 2 replicas. `windlass scale traffic 1` returns')
    expect(replicaProcesses(place.home)).toEqual(before)

    await place.done(['scale', 'traffic', '1'])
    const { 'traffic-1': _, ...rest } = before
    expect(replicaProcesses(place.home)).toEqual(rest)
  })

  test('a rule that all nodes share is refused, because it must be scheduled', async () => {
    const before = replicaProcesses(place.home)
    const { exitCode, stderr } = await place.run(['set', 'config', 'node', 'consensus.blockTimeSeconds=1'])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/All nodes share the rule node\.consensus\.blockTimeSeconds/)
    expect(stderr).toMatch(
      /hint: Schedule it .* set config node 'consensus\.upgrades=\{height: \d+, blockTimeSeconds: 1\}'/,
    )
    expect(replicaProcesses(place.home)).toEqual(before)
  })
})

interface ListedRelease {
  readonly number: number
  readonly status: string
  readonly what: string
}

/** The last release, or the last one with this status. */
async function lastRelease(place: Place, status?: string): Promise<ListedRelease | undefined> {
  const { releases } = JSON.parse((await place.done(['history', '--json'])).stdout)
  return releases.findLast((release: ListedRelease) => status === undefined || release.status === status)
}
