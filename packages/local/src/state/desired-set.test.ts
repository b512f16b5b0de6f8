import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ensureHome, homeAt } from '../files/home.ts'
import { desiredFile, readDesiredSets, writeDesiredSet } from './desired-set.ts'
import { statusPath } from './set-status.ts'

const set = {
  id: 'processes/node',
  component: 'node',
  digest: 'a',
  generation: 2,
  inherited: {},
  applied: [],
  replicas: [],
}

test.for([
  { generation: 2, expected: [set] },
  { generation: 3, expected: [] },
  { generation: undefined, expected: [] },
])(
  'a spare stands in only for what the supervisor has read last: generation $generation',
  ({ generation, expected }) => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
    const home = homeAt(directory.path)
    ensureHome(home)
    writeDesiredSet(home, set)
    if (generation) writeFileSync(statusPath(home, set.id), JSON.stringify({ generation }))
    writeFileSync(desiredFile.pathIn(home, 'node'), '')
    expect(readDesiredSets(home)).toEqual(expected)
    rmSync(desiredFile.pathIn(home, 'node'))
    expect(readDesiredSets(home)).toEqual(expected)
  },
)
