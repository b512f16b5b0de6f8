import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import { canonicalJson } from '@windlass/target/canonical-json'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { kustomizeTree } from './kustomize-tree.ts'
import { build } from './testing/build.ts'
import { environments } from './testing/environments.ts'

it('Overlays of any environments build what each environment renders', () => {
  fc.assert(
    fc.property(environments, (rendered) => {
      const tree = kustomizeTree(rendered)
      for (const { environment, objects } of rendered) {
        const built = build(tree, `overlays/${environment}`)
        expect(built.map(canonicalJson).toSorted()).toEqual(
          objects.map(({ object }) => canonicalJson(object)).toSorted(),
        )
      }
    }),
    { numRuns: generatedInputs(50) },
  )
})
