import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { expect, onTestFinished, test, vi } from 'vitest'
import { healthCheckOptions } from './engine-health-check.ts'

test.each([
  [0, "--health-cmd=exec '/ping' 'a b'"],
  [127, undefined],
])('if the shell of an image exits with %i, Docker gets the check %s', async (code, option) => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-check-'))
  writeFileSync(join(directory, 'docker'), `#!/bin/sh\nexit ${code}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', directory)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
  })
  const health = { command: ['/ping', 'a b'], intervalMs: 1_000, timeoutMs: 1_000, retries: 3, startMs: 0 }
  const compose = { health } as unknown as ComposeContainer
  expect((await healthCheckOptions('docker', compose, { image: 'api', reveal: String }))?.[0]).toBe(option)
})
