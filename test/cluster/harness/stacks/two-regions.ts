import { randomUUID } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parse } from 'yaml'
import { RunningCommand } from '../../../support/harness/running-command.ts'
import { kubectl } from '../kubectl.ts'
import { backupTools, copiesServer } from './copies-server.ts'
import { onceRecovered, psql } from './postgres.ts'
import { unscheduled } from './unscheduled.ts'

export const mirror = ['--mirror', `*=http://${process.env['REGISTRY']}`]

/** The stack `shop`, with two namespaces that stand for the clusters `eu` and `us`, and a third one for the place outside. */
export function twoRegions() {
  const prefix = `windlass-test-${randomUUID().slice(0, 8)}`
  const [eu, us, outside] = [`${prefix}-eu`, `${prefix}-us`, `${prefix}-copies`]
  const server = copiesServer(outside)
  const directory = mkdtempSync(join(tmpdir(), 'windlass-failover-'))

  const start = (...words: readonly string[]) => startWith({ KUBECONFIG: join(directory, 'kubeconfig') }, words)
  const startWith = (environment: { readonly KUBECONFIG: string }, words: readonly string[]) =>
    new RunningCommand({
      directory,
      arguments: [...words, '--file', 'stack.json', ...(words.includes('--env') ? [] : ['--env', 'test'])],
      environment,
      maxRunMs: 800_000,
    })

  async function ends(exitCode: number, ...words: readonly string[]) {
    const { stdout, stderr, ...end } = await start(...words).ended
    expect(end.exitCode, `windlass ${words.join(' ')}\n${stdout}\n${stderr}`).toBe(exitCode)
    return `${stdout}\n${stderr}`
  }

  const sql = async (namespace: string, statement: string) =>
    (await kubectl(namespace, 'exec', 'shop-db-0', '-c', 'db', '--', ...onceRecovered, ...psql, statement)).trim()

  /** Writes a kubeconfig with a context for each of these clusters: a command cannot reach the others. */
  async function reach(...clusters: readonly string[]) {
    const file = parse(await readFile(process.env['KUBECONFIG']?.split(':')[0] ?? '', 'utf8'))
    const { context } = file.contexts.find(({ name }: { name: string }) => name === file['current-context'])
    const contexts = clusters.map((name) => ({ name, context }))
    await writeFile(join(directory, 'kubeconfig'), JSON.stringify({ ...file, contexts }), { mode: 0o600 })
  }

  async function write(components: object, { failover = {}, inStandby = {} } = {}) {
    const test = {
      target: { kubernetes: { namespace: 'shop' } },
      clusters: { eu: { namespace: eu }, us: { namespace: us, overrides: { components: inStandby } } },
      failover,
      preflight: { minNodes: 1, minNodeCpus: 1, minNodeMemoryGi: 1, minFreeStorageGi: 1 },
    }
    await writeFile(join(directory, 'stack.json'), JSON.stringify({ name: 'shop', components, environments: { test } }))
    await reach('eu', 'us')
  }

  /** Starts a server for copies outside, and returns a `backup` that uses it. */
  async function serveCopies() {
    await server.start()
    const password = { from: 'literal', value: 'for-tests', test: true }
    const copies = { to: server.destination('shop'), password, image: backupTools }
    return { ...unscheduled, method: 'snapshot', image: backupTools, copies }
  }

  async function remove() {
    await kubectl(outside, 'delete', 'namespace', eu, us, outside, '--wait=false', '--ignore-not-found')
    await rm(directory, { recursive: true })
  }

  return { eu, us, outside, server, start, startWith, ends, sql, reach, write, serveCopies, remove }
}
