import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { secretVariables } from './env-files.ts'

test('a cluster takes secrets only from a file that the command names', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'windlass-env-'))
  writeFileSync(join(folder.path, '.env'), '\ufeffA=file\rB=file\r', 'utf16le')
  const context = { directory: folder.path, home: '/unused', stackFile: 'stack.yaml', environment: { B: 'shell' } }
  expect(secretVariables(context, 'local')).toEqual({ A: 'file', B: 'shell' })
  expect(secretVariables(context, 'cluster')).toEqual({ B: 'shell' })
  expect(secretVariables({ ...context, envFiles: ['.env'] }, 'cluster')).toEqual({ A: 'file', B: 'shell' })
  expect(() => secretVariables({ ...context, envFiles: ['typo'] }, 'cluster')).toThrow('typo cannot be read')
})
