import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CommandPlace } from '../../cluster/harness/command-place.ts'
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
    [Symbol.asyncDispose]: () => place[Symbol.asyncDispose](),
  }
}
