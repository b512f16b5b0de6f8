import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { processSetSchema } from '@windlass/target/process-set'
import { expect, test } from 'vitest'
import { interpreterOf } from './interpreter.ts'

test("Yarn's temporary wrapper is not taken for the interpreter", () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
  const wrappers = join(directory.path, 'yarn--1760000000000-0.25')
  mkdirSync(wrappers)
  writeFileSync(join(wrappers, 'node'), '', { mode: 0o755 })
  const set = processSetSchema.parse({
    kind: 'processes',
    program: 'node',
    replicas: [{ name: 'api-0', ordinal: 0, ports: {}, environment: {} }],
    config: {},
    probes: {},
  })
  expect(interpreterOf(set, undefined, `${wrappers}:${dirname(process.execPath)}`)?.file).toBe(process.execPath)
})
