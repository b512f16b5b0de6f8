import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { stagedProgram } from './cosmovisor.ts'

test.each([
  ['V2-Theta', 'V2-Theta', false, 'missing'],
  ['V2-Theta', 'v2-theta', false, 'ready'],
  ['V2-Theta', 'V2-Theta', true, 'ready'],
  ['V2-Theta', 'v2-theta', true, 'missing'],
  ['v2 rc+1', 'v2 rc+1', false, 'missing'],
  ['v2 rc+1', 'v2%20rc+1', false, 'ready'],
])('the plan %s in the folder %s, with recasing disabled: %s, is %s', (plan, name, keepsCase, state) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'windlass-cosmovisor-'))
  const folder = join(root.path, 'data/node-0/cosmovisor')
  mkdirSync(join(folder, 'upgrades', name, 'bin'), { recursive: true })
  writeFileSync(join(folder, 'upgrades', name, 'bin/appd'), '', { mode: 0o755 })
  writeFileSync(join(folder, 'config.toml'), `cosmovisor_disable_recase = ${keepsCase}\n`)
  expect(stagedProgram(root.path, 'node-0', plan)).toBe(state)
})
