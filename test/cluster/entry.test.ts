import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { gatewayTo, versionedApi } from './harness/stacks/versioned-api.ts'

test('health asks both forms of an entry, and a class that the cluster lacks is refused', async () => {
  // This is the answer of a server in Go, and of Traefik itself.
  const program = `
require('node:http').createServer((_, reply) => reply.writeHead(404).end('404 page not found\\n')).listen(8080)
process.on('SIGTERM', () => process.exit())`
  const components = {
    api: { ...versionedApi, replicas: 1, args: ['node', '--eval', program] },
    gateway: { ...gatewayTo('gateway.entry.test'), balancing: 'sticky' },
    entry: { ...gatewayTo('ingress.entry.test'), form: 'ingress', tls: { issuer: 'letsencrypt' } },
  }
  await using place = await CommandPlace.make({ stack: { components } })
  const health = async () => JSON.parse((await place.run('health', '--json')).stdout)
  await place.ends(0, 'deploy')
  await expect
    .poll(async () => (await health()).areas)
    .toContainEqual({ area: 'ingress', state: 'good', detail: '2 of 2 routes answer' })

  place.write({ entry: { class: 'nobody' } })
  expect((await place.run('deploy')).stderr).toContain('WINDLASS_CLASS_MISSING')

  await place.ends(0, 'stop', 'api')
  expect((await health()).reasons).toEqual([])
})
