import { forkChanges, passedForks } from '@windlass/chain/schemas/fork-changes'
import { genesisConfigOf } from '@windlass/chain/schemas/genesis'
import type { Stack } from '../stack.ts'
import { componentsIn } from '../stored-stack.ts'

export type ForkChanges = ReturnType<typeof forkChanges>

/** Lists the forks and transitions that differ between two descriptions of a chain of Windlass's own node; `undefined` for any other chain. */
export function ownForkChanges(
  component: string,
  before: Stack | undefined,
  after: Stack | undefined,
): ForkChanges | undefined {
  const [old, wanted] = [before, after].map((description) => {
    const { genesis } = componentsIn(description)[component] ?? {}
    return genesis && genesisConfigOf(genesis)
  })
  return old && wanted && forkChanges(old, wanted)
}

/** Finds the first block that the changes contradict, as the node itself would. */
export async function firstContradictedHeight(
  changes: ForkChanges,
  head: { readonly number: bigint; readonly timestamp: bigint },
  timestampAt: (height: bigint) => Promise<bigint>,
): Promise<number | undefined> {
  const [fork] = await passedForks(changes, head, timestampAt)
  return fork && Math.max(1, Number(fork.height))
}
