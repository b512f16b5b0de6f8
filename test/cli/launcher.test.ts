import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { expect, test } from 'vitest'

test('the installed command runs on the Node.js of its own platform, also if that of others is installed', () => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-launcher-'))
  try {
    const write = (path: string, create: (path: string) => void) => {
      const whole = join(directory, 'node_modules', path)
      mkdirSync(dirname(whole), { recursive: true })
      create(whole)
      chmodSync(whole, 0o755)
    }
    for (const platform of ['bin-darwin-arm64', 'darwin-x64', 'linux-arm64', 'linux-x64'])
      write(`node-${platform}/bin/node`, (path) => writeFileSync(path, `#!/bin/sh\necho "${platform}" "$3"\n`))
    write('windlass/bin/windlass', (path) => copyFileSync(resolve('scripts/build/launcher.sh'), path))
    write('.bin/windlass', (path) => symlinkSync('../windlass/bin/windlass', path))
    const said = execFileSync(join(directory, 'node_modules/.bin/windlass'), ['status'], { encoding: 'utf8' })
    expect(said.replace('bin-', '')).toBe(`${process.platform}-${process.arch} status\n`)
  } finally {
    rmSync(directory, { recursive: true })
  }
})
