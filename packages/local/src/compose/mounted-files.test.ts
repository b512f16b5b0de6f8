import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { expect, onTestFinished, test } from 'vitest'
import { readMounted } from './mounted-files.ts'

test.each([
  ['/validators', 'rw', 'config.yaml'],
  ['/validators', 'ro', 'config.yaml other.yml'],
  ['/etc/client', 'rw', 'config.yaml other.yml'],
])(
  'of a directory at %s (%s) a release holds %s, and never the records of a validator',
  async (target, access, held) => {
    const directory = mkdtempSync(join(tmpdir(), 'windlass-mounted-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const source = join(directory, 'keys')
    mkdirSync(source)
    for (const name of ['config.yaml', 'other.yml', 'validator_definitions.yml', `${'ab'.repeat(48)}.yml`])
      writeFileSync(join(source, name), 'a: 1')
    const container = { directory, mounts: [{ kind: 'path', source, target, options: [access] }] } as ComposeContainer
    const { files } = await readMounted(container, [container])
    expect(Object.keys(files).toSorted().join(' ').replaceAll('keys/', '')).toBe(held)
  },
)
