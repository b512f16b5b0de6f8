import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { needsProgram } from '../support/harness/needs-program.ts'

const terminal = new URL('../../packages/windlass/src/terminal.ts', import.meta.url)
const program = `
const { processTerminal } = await import(${JSON.stringify(terminal.href)})
console.log('answer:', await processTerminal({ color: false, streams: process }).ask('Go on? '))`

test.for([
  ['', 'yes'],
  ['timeout -k 1 120', 'undefined'],
])('in a terminal, a question under "%s" gets the answer %s', ([wrapper, answer], context) => {
  context.skip(process.platform !== 'linux', 'needs the options that script has on Linux')
  needsProgram(context, 'script')
  needsProgram(context, 'timeout')
  const command = `${wrapper} "$NODE" --input-type=module --eval "$PROGRAM"; true`
  const env = { ...process.env, SHELL: '/bin/sh', NODE: process.execPath, PROGRAM: program }
  const { stdout } = spawnSync('script', ['-qec', command, '/dev/null'], { env, input: 'yes\n', encoding: 'utf8' })
  expect(stdout).toMatch(new RegExp(`answer: .*${answer}`))
})
