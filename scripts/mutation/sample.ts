import { hash } from 'node:crypto'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'

type Mutants = readonly { readonly id: string }[]

/** Passes a sample of `MUTANTS` mutants, chosen by `SEED`. Stryker cannot sample, but it skips what a checker rejects. */
const checker = {
  init: () => undefined,
  group: (mutants: Mutants) => [mutants.map(({ id }) => id)],
  check(mutants: Mutants) {
    const size = Number(process.env['MUTANTS'])
    const shuffled = mutants
      .map(({ id }) => ({ id, key: hash('sha256', `${testSeed()} ${id}`) }))
      .toSorted((a, b) => a.key.localeCompare(b.key, 'en'))
    return Object.fromEntries(shuffled.map(({ id }, rank) => [id, { status: rank < size ? 'passed' : 'compileError' }]))
  },
}

export const strykerPlugins = [{ kind: 'Checker', name: 'sample', value: checker }]
