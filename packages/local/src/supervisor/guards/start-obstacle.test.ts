import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { homeAt } from '../../files/home.ts'
import { recordContainer, recordVolumeMade } from '../../state/container-records.ts'
import type { DesiredReplica } from '../../state/desired-set.ts'
import { findStartObstacle } from './start-obstacle.ts'

test('a container with backups does not start once its volume is gone', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-obstacle-'))
  vi.stubEnv('PATH', directory)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
  })
  const home = homeAt(join(directory, 'home'))
  const container = { runtime: 'docker', name: 'windlass-db-0-a' } as const
  const launch = { entry: 'postgres', dataDirectory: join(home.data, 'db-0'), secretFiles: {}, ports: {}, container }
  const findingWith = async (engine: string, isBackedUp = true) => {
    writeFileSync(join(directory, 'docker'), `#!/bin/sh\n${engine}\n`, { mode: 0o755 })
    const replica = { name: 'db-0', launch, care: { isBackedUp } } as DesiredReplica
    return (await findStartObstacle(home, replica, () => new Map()))?.finding
  }
  recordContainer(launch.dataDirectory, container)
  expect(await findingWith('echo other')).toBeUndefined()

  recordVolumeMade(launch.dataDirectory)
  expect(await findingWith('echo windlass-db-0-ab')).toMatchObject({
    reason: 'DataLost',
    detail: expect.stringContaining('`windlass deploy --accept-new-data`'),
  })
  expect(await findingWith('echo other; echo windlass-db-0-a')).toBeUndefined()
  expect(await findingWith('exit 1')).toBeUndefined()
  expect(await findingWith('echo other', false)).toBeUndefined()
})
