import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('a last will runs when its process is killed, unless it was withdrawn', async ({ onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'windlass-will-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const program = `
    const { runOnKill } = await import(${JSON.stringify(new URL('run-on-kill.ts', import.meta.url))})
    runOnKill(['touch', 'withdrawn'], { env: process.env })[Symbol.dispose]()
    runOnKill(['touch', 'left open'], { env: process.env })
    process.kill(process.pid, 'SIGKILL')`
  spawnSync(process.execPath, ['--input-type=module', '--eval', program], { cwd })
  await expect.poll(() => readdirSync(cwd), { timeout: 20_000 }).toEqual(['left open'])
})
