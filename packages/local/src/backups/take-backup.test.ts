import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { outsideLinks } from './take-backup.ts'

test('links are followed as the container sees them', async () => {
  using volume = mkdtempDisposableSync(join(tmpdir(), 'windlass-links-'))
  mkdirSync(join(volume.path, 'chain'))
  const links = { ancient: '/data2/ancient', current: '/data/chain', near: '../chain', log: '/dev/stdout' }
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(volume.path, 'chain', name))
  expect(await outsideLinks([{ directory: volume.path, target: '/data' }])).toEqual([
    '/data/chain/ancient to /data2/ancient',
  ])
})
