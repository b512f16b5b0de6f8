import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { replicaProcesses, supervisorProcess } from '../support/harness/home-processes.ts'
import { KilledStack, reasonsWith } from '../support/harness/killed-stack.ts'

describe('after kill -9 at any point, no block is lost and the next command works', () => {
  let stack: KilledStack

  beforeAll(async () => {
    stack = await KilledStack.start()
  })

  beforeEach(() => stack.rememberBlock())

  afterAll(() => stack?.[Symbol.asyncDispose]())

  test('a node and the detector', async () => {
    const before = replicaProcesses(stack.place.home)
    const killed = ['node-1', 'detector-0']
    await stack.killProcesses(killed.map((replica) => before[replica]))
    const report = await stack.health()
    for (const replica of killed) expect(report.reasons).toEqual(reasonsWith(new RegExp(`${replica} (is|crashes)`)))
    expect(report.state).toBe('unhealthy')

    await stack.place.done(['deploy', stack.file])
    await stack.expectOneRelease()
    const after = replicaProcesses(stack.place.home)
    for (const replica of Object.keys(before))
      expect(after[replica] === before[replica]).toBe(!killed.includes(replica))
  })

  test('the supervisor', async () => {
    const before = replicaProcesses(stack.place.home)
    await stack.killProcesses([supervisorProcess(stack.place.home)])
    expect(await stack.health()).toMatchObject({
      state: 'degraded',
      reasons: reasonsWith(/supervisor is not running/),
    })
    await stack.place.done(['deploy', stack.file])
    await stack.expectOneRelease()
    expect(replicaProcesses(stack.place.home)).toEqual(before)
  })

  test('everything', async () => {
    await stack.place.cutPower()
    expect(await stack.health()).toMatchObject({ state: 'unhealthy', reasons: reasonsWith(/0 of 3 replicas serve/) })
    await stack.place.done(['deploy', stack.file])
    await stack.expectOneRelease()
  })

  test('a command that shows the status', async () => {
    const before = replicaProcesses(stack.place.home)
    const up = stack.place.start(['up', stack.file])
    await up.line(/^healthy/)
    up.signal('SIGKILL')
    await up.ended
    await stack.expectOneRelease()
    expect(replicaProcesses(stack.place.home)).toEqual(before)
  })

  test('a deploy that has recorded its release and holds the lock until then', async () => {
    const deploy = stack.place.start(['deploy', stack.changedFile, '--json'])
    await deploy.line(/"release-started"/)
    deploy.signal('SIGSTOP')
    const { exitCode, stderr } = await stack.place.run(['deploy', stack.file])
    expect(exitCode).toBe(4)
    expect(stderr).toMatch(new RegExp(`windlass deploy by .* \\(process ${deploy.pid}\\) is changing this release`))
    deploy.signal('SIGKILL')
    await deploy.ended
    await stack.expectDegraded(/release \d+ was cut off: its command .* is gone/)
    await stack.place.done(['deploy', stack.file])
    await stack.expectOneRelease()
  })

  test('a deploy that has replaced the second node', async () => {
    await stack.killCommand(['deploy', stack.changedFile], /"operation-finished".*"replace:processes\/node:1"/)
    await stack.expectDegraded(/node-1 runs another revision/)
    await stack.place.done(['deploy', stack.changedFile])
    await stack.expectOneRelease()
  })

  test('a rollback', async () => {
    stack.place.write('crash.js', 'process.exit(7)\n')
    await stack.killCommand(['set', 'image', 'traffic', './crash.js'], /"rollback-started"/)
    expect(await stack.health()).toMatchObject({
      state: 'unhealthy',
      reasons: reasonsWith(/traffic-0 runs another revision/),
    })
    await stack.place.done(['deploy', stack.changedFile])
    await stack.expectOneRelease()
  })

  test('a removal', async () => {
    await stack.killCommand(['down', '--yes'], /"operation-finished"/)
    expect(await stack.health()).toMatchObject({ state: 'unhealthy', reasons: reasonsWith(/the removal was cut off/) })
    await stack.place.done(['up', stack.changedFile, '--detach'])
    await stack.expectOneRelease()
  })
})
