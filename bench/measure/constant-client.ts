import { once } from 'node:events'
import { get } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from './run-program.ts'

/** The URL has the address of the ingress, so the host needs no DNS record. */
interface Route {
  readonly url: string
  readonly host: string
}

const requestMs = 200
/** Clients go on for this long after a command, because its old pods may still be ending. */
const afterwardsMs = 5_000

export async function traefikAddress(): Promise<string> {
  const args = ['get', 'service/traefik', '--namespace=ingress', '--output=jsonpath={..ingress[0].ip}']
  return (await runProgram({ command: 'kubectl', args })).stdout.trim()
}

/** Waits until the old pods of an earlier command have ended, and a route works. */
export async function awaitServed(route: Route, signal: AbortSignal): Promise<void> {
  do await delay(afterwardsMs, undefined, { signal })
  while (!(await requestSucceeds(route)))
}

/** Sends five requests a second during a command, without waiting for their responses. */
export async function requestsDuring(command: Promise<unknown>, route: Route) {
  const startedMs = performance.now()
  const sent: Promise<{ readonly atMs: number; readonly isGood: boolean }>[] = []
  const client = setInterval(() => {
    const atMs = performance.now()
    sent.push(requestSucceeds(route).then((isGood) => ({ atMs, isGood })))
  }, requestMs)
  try {
    await command
    const tookMs = performance.now() - startedMs
    await delay(afterwardsMs)
    const requests = await Promise.all(sent)
    const failedAtMs = requests.filter(({ isGood }) => !isGood).map(({ atMs }) => atMs)
    return {
      s: tookMs / 1_000,
      requests: requests.length,
      'failed requests': failedAtMs.length,
      'first to last failure, s': ((failedAtMs.at(-1) ?? 0) - (failedAtMs[0] ?? 0)) / 1_000,
      'fails afterwards': Number(!requests.at(-1)?.isGood),
    }
  } finally {
    clearInterval(client)
  }
}

async function requestSucceeds({ url, host }: Route): Promise<boolean> {
  const options = { headers: { host }, agent: false, signal: AbortSignal.timeout(5_000) }
  const [response] = await once(get(url, options), 'response').catch(() => [])
  return response?.resume().statusCode === 200
}
