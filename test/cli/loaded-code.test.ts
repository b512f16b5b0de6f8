import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, inject, test } from 'vitest'

const listImports = `
import { registerHooks } from 'node:module'
registerHooks({
  load(url, context, next) {
    console.error('loads ' + url)
    return next(url, context)
  },
})`

test.each(['status', 'health'])('%s loads few files, and no module that brings `fetch` or TLS along', (command) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
  const args = ['--import', `data:text/javascript,${encodeURIComponent(listImports)}`, inject('commandEntry'), command]
  const env = { XDG_CACHE_HOME: directory.path }
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: directory.path, env, encoding: 'utf8' })
  expect(stdout).toContain('no release')
  expect(stderr.match(/^loads file:/gm)?.length).toBeLessThan(80)
  expect(stderr).not.toMatch(/^loads node:(https?|tls)$/m)
})
