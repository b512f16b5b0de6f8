import { expect } from 'vitest'
import type { Place } from './place.ts'

export const lateFaults = {
  crash: 'throw new Error("the first poll failed")',
  hang: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)',
} as const

/** Ends a program as Go does: with the reason, and then 900 lines about its goroutines. */
export const goPanic = String.raw`console.error('panic:', 'no such store' + '\ngoroutine 7 [select]:\nmain.run()\n\t/src/main.go:12'.repeat(300)); process.exit(2)`

/** A program that serves well for `afterMs` from its first request, and then does what `fault` says. */
export function lateServer(fault: string, afterMs = 2_000): string {
  return `
process.on('SIGTERM', () => process.exit(0))
require('http').createServer((_, reply) => {
  reply.end('well')
  setTimeout(() => { ${fault} }, ${afterMs})
}).listen(process.env.WINDLASS_HTTP_PORT ?? 8080)
`
}

/** Deploys a good `api.cjs`, and then expects the rollback of one that crashes late and of one that hangs late. */
export async function expectLateFaultsRolledBack(place: Place): Promise<void> {
  place.write('api.cjs', lateServer(''))
  await place.done(['up', '--detach'])
  for (const fault of Object.values(lateFaults)) {
    place.write('api.cjs', lateServer(fault, 4_000))
    const { exitCode, stdout } = await place.run(['deploy', '--observe', '40'])
    expect([exitCode, stdout]).toEqual([3, expect.stringContaining('It was ready at first')])
    expect(await (await fetch(`http://127.0.0.1:${place.ports.api}`)).text()).toBe('well')
  }
}
