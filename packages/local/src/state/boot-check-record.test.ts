import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Workload } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { homeAt } from '../files/home.ts'
import { readBootCheck, recordBootCheck, takeOverBootCheck } from './boot-check-record.ts'

test('a command of another installation takes over the check of keys, and creates none', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'boot-check-'))
  const home = homeAt(directory.path)
  const installedAt = (path: string) => ({ bootCheckEntry: () => path, environment: {} })
  takeOverBootCheck(home, installedAt('/new/check.mjs'))
  expect(readBootCheck(home)).toBeUndefined()

  const gate = { kind: 'chain', custom: { requests: { signers: {} } } }
  const validator = { resource: 'processes/validator', gates: [gate] } as unknown as Workload
  recordBootCheck(home, [validator], installedAt('/old/check.mjs'))
  takeOverBootCheck(home, installedAt('/new/check.mjs'))
  expect(readBootCheck(home)).toMatchObject({ entry: '/new/check.mjs', sets: ['processes/validator'] })
})
