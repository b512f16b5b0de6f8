import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nodeImage, resources } from '../support/edits/system.ts'
import { evict } from './harness/cloud-runner.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { podsOf } from './harness/pods.ts'

/** Without a trap, a shell that runs as process 1 ignores SIGTERM. */
const script = 'trap "$ON_TERM" TERM; for i in `seq $STEPS`; do echo "step $i with $TOKEN"; sleep 1; done'
const migrate = {
  kind: 'job',
  image: nodeImage,
  resources,
  migrates: true,
  pod: { command: ['sh', '-c', script], drainSeconds: 2 },
  env: { STEPS: '1' },
  secrets: { token: { from: 'literal', value: 'open-sesame-1234', test: true } },
  secretEnv: { TOKEN: 'token' },
}

describe('a migration job', { concurrent: false }, () => {
  let place: CommandPlace
  const get = (...words: string[]) => kubectl(place.namespace, 'get', ...words)
  const runningPod = async () => (await podsOf(place.namespace)).find(({ ready }) => ready)?.name ?? ''

  beforeAll(async () => {
    place = await CommandPlace.make({ stack: { components: { migrate } } })
    await place.ends(0, 'deploy')
  })
  afterAll(() => place?.[Symbol.asyncDispose]())

  test('has no default deadline, and its protection is no change', async () => {
    expect(await get('jobs', '--output=jsonpath={.items[0].spec.activeDeadlineSeconds}')).toBe(String(2 ** 31 - 1))
    expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
  })

  test.each(['', 'exit 0'])(
    'is not evicted, and runs again after a deletion that it answers with "%s"',
    async (ON_TERM) => {
      place.write({ migrate: { env: { STEPS: '20', ON_TERM } } })
      const command = place.start(['deploy', '--json'])
      await expect.poll(runningPod).not.toBe('')
      const first = await runningPod()
      expect(await evict(place.namespace, first)).toBe(429)
      await kubectl(place.namespace, 'delete', 'pod', first, '--wait=false')
      await expect.poll(runningPod).not.toBe('')
      expect(await get('pods', '--field-selector=status.phase=Running')).not.toContain(first)

      const { stdout } = await command.ended
      const what = expect.stringMatching(`${first} was deleted .*step \\d+`)
      expect(JSON.parse(stdout).verdict).toMatchObject({ outcome: 'not-verified', unverified: [{ what }] })
      expect(stdout).not.toContain('sesame')
      expect(await get('poddisruptionbudgets', '--output=name')).toBe('')
    },
  )

  test('is killed at the deadline of its user, which the result names with its last lines', async () => {
    place.write({ migrate: { env: { STEPS: '200' }, deadlineSeconds: 15 } })
    const { stdout } = await place.ends(3, 'deploy')
    expect(stdout).toMatch(/half migrated.*step \d+.*`deadlineSeconds` of 15/s)
  })

  test('outlasts the wait of the command, and only a refused rollback says how to abandon it', async () => {
    place.write({ migrate: { env: { STEPS: '300' } } })
    const { stdout } = await place.ends(1, 'deploy', '--timeout', '20')
    expect(stdout).toContain('to go on waiting: windlass deploy')
    expect((await place.ends(1, 'rollback', '--yes')).stderr).toContain('--abandon-migration')
    expect(await evict(place.namespace, await runningPod())).toBe(429)
  })
})
