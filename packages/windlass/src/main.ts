#!/usr/bin/env node
import { enableCompileCache } from 'node:module'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { version } from '@windlass/interfaces/version'

let isOutputLost = false
// Output that cannot be written must not end the work. A reader may go (EPIPE, EIO), but a full disk is a failure.
process.stderr.on('error', () => {})
process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
  if (code === 'EPIPE' || code === 'EIO' || isOutputLost) return
  isOutputLost = true
  process.stderr.write(`error: Cannot write the output: ${message}\n`)
  process.on('exit', (exitCode) => {
    process.exitCode = exitCode || 1
  })
})

if (process.argv.length === 3 && process.argv[2] === '--version') {
  // Scripts and prompts wait for the version, so load nothing else.
  process.stdout.write(`${version}\n`)
} else {
  // With cached compiled code a command starts in two thirds of the time. The cache is executed, so it must not be in a
  // directory that other users can write to.
  enableCompileCache(join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'windlass'))

  // A command parses little and exits soon: compiling the schemas would take longer than it saves.
  const { config } = await import('zod')
  config({ jitless: true })

  const { createProgram } = await import('./program/program.ts')

  process.exitCode = await createProgram(process).run()
}
