import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Resource } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { homeAt } from '../files/home.ts'
import { readChainPrograms } from './installed-clients.ts'

test.each([
  ['start', 'exec PROJECT/bin/chaind start', true],
  ['start', 'exec ./bin/chaind start', true],
  ['start', 'exec chaind start', true],
  ['start', 'PATH=/opt/chain\nexec chaind start', false],
  ['start', 'exec node chain.js', false],
  // The release has a copy of the files that such a script names.
  ['start.sh', 'exec PROJECT/bin/chaind start', false],
])('the program behind %s with %j is tracked: %s', async (script, text, isTracked) => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const install = (path: string, content: string) => writeFileSync(join(directory, path), content, { mode: 0o755 })
  mkdirSync(join(directory, 'bin'))
  install(script, `#!/bin/sh\n${text.replace('PROJECT', directory)}\n`)
  const body = {
    kind: 'processes',
    program: `./${script}`,
    directory,
    replicas: [{ ordinal: 0, name: 'node-0', ports: {}, environment: {} }],
    probes: {},
  }
  const chain = { id: 'processes/node', component: 'node', body } as unknown as Resource
  const readWith = async (content: string) => {
    install('bin/chaind', content)
    install('bin/node', content)
    return JSON.stringify(await readChainPrograms(homeAt(join(directory, 'home')), [chain], join(directory, 'bin')))
  }
  expect((await readWith('v1')) !== (await readWith('v1, patched'))).toBe(isTracked)
})
