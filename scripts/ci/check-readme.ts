/**
 * Runs the README's npm commands in this checkout, as a reader would type them.
 *
 * `npm start` gets time to pass its gates, is interrupted as by Ctrl-C, and must then drain and release its ports.
 */
import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { parseSteps } from '../../test/guides/runner/steps.ts'
import { Terminal } from '../../test/guides/runner/terminal.ts'

const startTimeoutMs = 120_000
/** npm passes the interrupt on and then ends by the same signal, whatever the exit code of its script. */
const orderlyExitCodes = [0, 130]

async function startAndInterrupt(line: string): Promise<void> {
  const terminal = new Terminal(line)
  try {
    await terminal.waitForOutput('healthy', AbortSignal.timeout(startTimeoutMs))
  } finally {
    await terminal.interrupt()
    process.stdout.write(terminal.output)
  }
  assert.match(terminal.output, /^Release \d+ (is verified|is ready|is complete).*everything is stopped/ms)
  assert.ok(orderlyExitCodes.includes(await terminal.exitCode), 'Ctrl-C ended the command with an error')
  const [, nodeUrl] = /JSON-RPC.*?(http:\/\/[\d.:]+)/.exec(terminal.output) ?? []
  assert.ok(nodeUrl, 'the command printed no JSON-RPC address')
  await assert.rejects(fetch(nodeUrl), 'the node still listens')
}

for (const step of parseSteps(readFileSync('README.md', 'utf8'))) {
  if (step.kind !== 'command' || !step.line.startsWith('npm ')) continue
  // `npm ci` has run: without it, this script does not start.
  const line = step.line.replace('npm ci && ', '')
  process.stdout.write(`$ ${line}\n`)
  if (step.isLongRunning) await startAndInterrupt(line)
  else execSync(line, { stdio: 'inherit' })
}
