import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import { freePortRange } from '../../packages/interfaces/testing/free-ports.ts'
import { playMove } from './expectations.ts'
import { Machine, type Said } from './machine.ts'
import { moves } from './moves.ts'
import { Operator } from './operator.ts'

/** What the scripted `up` does and says. Its `health` always says healthy. */
interface Script extends Omit<Said, 'output'> {
  readonly deploys?: boolean
  readonly outageMs?: number
}

/** A machine with a scripted command and clock, whose servers the real auditor queries. */
class ScriptedMachine extends Machine {
  readonly #servers = new AsyncDisposableStack()
  readonly #script: Script
  #nowMs = 0
  #version = 1
  #outageEndMs = 0

  constructor(script: Script, port: number) {
    super('', port)
    this.#script = script
  }

  async listen(): Promise<void> {
    const { api, http, store, validator, node } = this.ports
    for (const port of [api, api + 10, http, store, validator, node]) {
      const server = createServer(({ url, socket }, reply) => {
        if (port === http && this.#nowMs < this.#outageEndMs) socket.destroy()
        else reply.end(JSON.stringify({ version: url === '/version' ? this.#version : 1, schema: 1 }))
      })
      await once(this.#servers.use(server).listen(port, '127.0.0.1'), 'listening')
    }
  }

  override nowMs(): number {
    return this.#nowMs
  }

  override async pause(ms: number): Promise<void> {
    this.#nowMs += ms
  }

  override async windlass([command]: readonly string[]): Promise<Said> {
    if (command === 'health') return { exitCode: 0, output: '', state: 'healthy' }
    const { deploys, outageMs = 0, ...said } = this.#script
    if (deploys) this.#version = this.files.api.VERSION
    this.#outageEndMs = this.#nowMs + outageMs
    return { ...said, output: '' }
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.#servers.disposeAsync()
    rmSync(this.directory, { recursive: true })
  }
}

async function auditGoodRelease(script: Script): Promise<readonly string[]> {
  await using machine = new ScriptedMachine(script, await freePortRange(20))
  await machine.listen()
  const operator = new Operator(machine, 1, () => undefined)
  await operator.checkHealth()
  await playMove(operator, moves['good-api'])
  return operator.findings
}

const verified = { exitCode: 0, outcome: 'verified' }
const unverified = { exitCode: 0, outcome: 'not-verified' }

test.each<[string, Script, string]>([
  ['says verified while the old version serves', verified, 'says verified, but version 1 of api'],
  ['says not verified while the old version serves', unverified, 'says not-verified, but version 1 of api'],
  ['rolls a good release back', { exitCode: 1, verdict: { left: 'rolled-back', next: [] } }, 'is rolled back'],
  ['refuses a good release', { exitCode: 1 }, 'is refused'],
  ['says healthy during an outage of 30 s', { ...unverified, deploys: true, outageMs: 30_000 }, 'says healthy'],
])('the audit catches a command that %s', async (_, script, finding) => {
  expect(await auditGoodRelease(script)).toEqual([expect.stringContaining(finding)])
})

test.each<[string, Script]>([
  ['deploys a good release', { ...verified, deploys: true }],
  ['misses an outage of 5 s', { ...unverified, deploys: true, outageMs: 5_000 }],
])('the audit accepts a command that %s', async (_, script) => {
  expect(await auditGoodRelease(script)).toEqual([])
})
