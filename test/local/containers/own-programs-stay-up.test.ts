import { test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { expectLateFaultsRolledBack } from '../../support/harness/late-faults.ts'
import { Place } from '../../support/harness/place.ts'

test('a container that crashes or hangs late is rolled back', async (context) => {
  const image = runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
  await using place = await Place.make({ ownProcess: true })
  const api = {
    kind: 'service',
    image,
    args: ['node', '/api.cjs'],
    mounts: { '/api.cjs': { file: 'api.cjs' } },
    ports: { http: place.ports.api },
    healthPath: '/',
    pod: { drainSeconds: 1 },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'late', components: { api } }))
  await expectLateFaultsRolledBack(place)
})
