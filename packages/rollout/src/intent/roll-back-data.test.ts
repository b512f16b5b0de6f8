import { expect, test } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { recordBackup } from '../records/release-backups.ts'
import { releaseToRepair } from './roll-back-data.ts'

const { signal } = new AbortController()

test.each([
  { behaviour: 'crash', hasBackup: true, release: 1 },
  { behaviour: 'crash', hasBackup: false, release: undefined },
  { behaviour: 'good', hasBackup: true, release: undefined },
] as const)(
  'a bare `rollback --restore` means the running release only after an automatic rollback with a backup: %j',
  async ({ behaviour, hasBackup, release }) => {
    const { deploy, releases, target } = simulate()
    await deploy(chainRelease({}))
    await deploy(chainRelease({ app: { version: 2, behaviour } }))
    const { records } = target
    const place = {
      volumes: { listBackups: async () => (hasBackup ? [{ atMs: 1 }] : []), setHeld: async () => undefined },
      records,
      backedUp: { places: ['copy'], replicas: ['app-0'] },
      request: { component: 'app', signal },
    } as unknown as Parameters<typeof recordBackup>[0]
    for (const owner of [1, 2]) await recordBackup(place, { component: 'app', release: owner, isRetry: false })
    expect(await releaseToRepair(await releases(), records, signal)).toBe(release)
  },
)
