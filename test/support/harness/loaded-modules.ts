import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Place } from './place.ts'

/** Packages that commands need to read a stack. */
export const describing = ['chain/src/schemas', 'detect/src/schemas', 'interfaces', 'errors', 'stack', 'windlass']
/** Packages that commands need to access a target. */
export const reaching = [...describing, 'local', 'data', 'facts', 'rollout', 'target']

interface TracedCommand {
  readonly words: readonly string[]
  /** Packages that it may load. */
  readonly packages: readonly string[]
  /** Libraries that it loads, if all are compared. */
  readonly libraries?: readonly string[]
}

/** Runs each command beside the local stack, and compares the modules that it loads with those that it needs. */
export function describeLoadedModules(commands: readonly TracedCommand[]): void {
  describe('a command loads only the modules that it needs', () => {
    let place: Place

    beforeAll(async () => {
      place = await Place.make()
      place.writeStack()
    })

    afterAll(() => place[Symbol.asyncDispose]())

    test.each(commands)('windlass $words.0', async ({ words, packages, libraries }) => {
      const loaded = await modulesOf(place, words)
      for (const name of loaded.packages) expect(packages).toContain(name)
      expect(loaded.packages).toContain('windlass')
      if (libraries !== undefined) expect(loaded.libraries).toEqual(libraries)
      for (const heavy of ['fastify', 'libp2p', '@ethereumjs/vm', 'classic-level', 'pino', 'prom-client'])
        expect(loaded.libraries).not.toContain(heavy)
    })
  })
}

/** Names of the workspace packages and installed libraries whose modules a command loads. */
async function modulesOf(
  place: Place,
  words: readonly string[],
): Promise<{ readonly packages: readonly string[]; readonly libraries: readonly string[] }> {
  const tracer = new URL('./trace-modules.ts', import.meta.url)
  const file = 'modules.json'
  await place.run(words, {
    fromSource: true,
    nodeOptions: ['--import', tracer.href],
    environment: { LOADED_MODULES_FILE: join(place.directory, file) },
  })
  const urls: readonly string[] = JSON.parse(place.read(file))
  return {
    packages: namesIn(urls, /\/packages\/([^/]+(?:\/src\/schemas|(?=\/src)))\//),
    libraries: namesIn(urls, /\/node_modules\/((?:@[^/]+\/)?[^/]+)\//),
  }
}

function namesIn(urls: readonly string[], pattern: RegExp): readonly string[] {
  return [...new Set(urls.flatMap((url) => pattern.exec(url)?.[1] ?? []))].toSorted()
}
