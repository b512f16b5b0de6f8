import { describe, expect, test } from 'vitest'
import { holdersOf } from '../src/claims/holders-of.ts'
import { SuiteContext, type SuiteOptions } from './conformance-context.ts'

/** Defines the part of the contract on which the safety rules rest. The simulated target passes it too. */
export function describeClaimsConformance(options: SuiteOptions): void {
  describe(`claims on ${options.name}`, { timeout: 2 * options.patienceMs }, () => {
    test('a replica that stops slowly is reported until it has ended, and its data is found afterwards', async () => {
      await using place = await options.makePlace()
      const suite = new SuiteContext(place, options)
      const resource = await suite.resource({ behaviour: 'ends-late' })
      const holders = holdersOf({ rendered: { resources: [resource], workloads: [] }, description: undefined })
      const claims = holders.flatMap(({ data }) => data)
      const inspect = () =>
        Promise.all(claims.map((claim) => suite.target.inspectData({ claim, signal: suite.signal() })))
      expect(await inspect()).toEqual(['missing'])
      await suite.run(resource)
      await suite.post(resource, 0, '/store', 'vote')

      const removal = suite.target.remove({ id: resource.id, volumes: 'keep', signal: suite.signal() })
      expect((await suite.until(resource, ({ digest }) => digest === '')).replicas).toHaveLength(1)
      await removal
      expect(await suite.observed(resource)).toBeUndefined()
      await expect(suite.get(resource, 0, '/revision')).rejects.toThrow()
      expect(await inspect()).toEqual([expect.stringMatching(/^(filled|present)$/)])
    })
  })
}
