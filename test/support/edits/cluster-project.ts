import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { CommandPlace } from '../../cluster/harness/command-place.ts'
import { kubectl } from '../../cluster/harness/kubectl.ts'
import { traefikAddress } from '../../cluster/harness/stacks/versioned-api.ts'
import type { Project } from './play.ts'
import { environment } from './play.ts'

/** Makes a project in a namespace of its own, behind the cluster's Traefik. */
export async function clusterProject(): Promise<Project & { readonly place: CommandPlace }> {
  const place = await CommandPlace.make({ stack: { components: {} } })
  const file = join(place.directory, 'stack.json')
  const stack = JSON.parse(readFileSync(file, 'utf8'))
  return {
    place,
    target: 'cluster',
    firstPort: 8080,
    host: `${place.namespace}.example.test`,
    origin: `http://${await traefikAddress()}`,
    write: (components) => writeFileSync(file, JSON.stringify({ ...stack, components })),
    run: (...words) => place.start(words, { environment }).ended,
    others: {
      async kubectl(command) {
        await kubectl(place.namespace, ...command.split(' '))
        const read = (kind: string, path: string) =>
          kubectl(place.namespace, 'get', kind, `--output=jsonpath={${path}}`)
        // An autoscaler acts only after some seconds.
        await expect.poll(() => read('hpa', '.items[?(@.status.desiredReplicas==0)].metadata.name')).toBe('')
        await kubectl(place.namespace, 'rollout', 'status', 'deployment')
      },
      async killDeployAfter(deployment) {
        const command = place.start(['deploy', '--json'], { environment })
        await command.line(new RegExp(`"operation-finished".*"apply:apps/v1/Deployment/${deployment}"`))
        command.signal('SIGKILL')
        await command.ended
      },
    },
    [Symbol.asyncDispose]: () => place[Symbol.asyncDispose](),
  }
}
