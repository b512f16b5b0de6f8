import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { freePort } from '@windlass/interfaces/testing/free-ports'

/** Tests compare with go-ethereum if `geth` is on the PATH; otherwise `needsGeth` adds the reason to their names. */
export const hasGeth = spawnSync('geth', ['--version']).status === 0
export const needsGeth = hasGeth ? '' : ' (skipped: geth is not on the PATH)'

/** Runs one command of geth and returns its output. */
export async function runGeth(...args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('geth', ['--verbosity', '1', ...args], { maxBuffer: 2 ** 26 })
  return stdout
}

interface Answer {
  readonly result?: unknown
  readonly error?: { readonly message: string }
}

export interface RunningGeth extends AsyncDisposable {
  /** Returns the response to a JSON-RPC call: `result` or `error`. */
  readonly call: (method: string, ...params: unknown[]) => Promise<Answer>
}

/** Starts `geth --dev` on the chain of a data directory. It mines a block for each transaction. */
export async function startGeth(dataDir: string, flags: readonly string[] = []): Promise<RunningGeth> {
  const port = await freePort()
  const api = ['--http', '--http.port', String(port), '--http.api', 'eth,debug,txpool', '--ipcdisable']
  const isolation = [
    '--nodiscover',
    '--nat',
    'none',
    '--maxpeers',
    '0',
    '--port',
    '0',
    '--authrpc.port',
    '0',
    '--verbosity',
    '1',
  ]
  const child = spawn('geth', ['--dev', '--datadir', dataDir, '--gcmode', 'archive', ...api, ...isolation, ...flags], {
    stdio: 'ignore',
  })
  const call: RunningGeth['call'] = async (method, ...params) => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const headers = { 'content-type': 'application/json' }
    const reply = await fetch(`http://127.0.0.1:${port}`, { method: 'POST', headers, body })
    const { result, error } = (await reply.json()) as Answer
    return error === undefined ? { result } : { error }
  }
  while (!(await answers(call))) {
    if (child.exitCode !== null) throw new Error(`geth ended with ${child.exitCode}`)
    await delay(50)
  }
  return { call, [Symbol.asyncDispose]: () => end(child) }
}

async function answers(call: RunningGeth['call']): Promise<boolean> {
  return call('eth_chainId').then(
    () => true,
    () => false,
  )
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null) return
  const exited = once(child, 'exit')
  child.kill('SIGKILL')
  await exited
}
