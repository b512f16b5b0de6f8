import { isDeepStrictEqual } from 'node:util'
import type { ComponentOf } from '../component.ts'
import type { Stack } from '../stack.ts'

/** Whether a stack has a watcher that may upgrade these components. */
export function mayUpgrade({ components, target }: Stack, names: readonly string[]): boolean {
  const watcher = Object.values(components).find((component) => component.kind === 'watcher')
  return watcher !== undefined && (target === 'local' || names.every((name) => watcher.upgrades?.includes(name)))
}

type Chain = ComponentOf<'chain'>

/** Whether `wanted` runs the program that the upgrade of `earlier` has replaced by another. */
export function undoesUpgrade(wanted: Chain, earlier: Chain): boolean {
  const runsOld = (chain: Chain) => isDeepStrictEqual(programOf(earlier), programOf(chain, chain.upgrade))
  return !runsOld(earlier) && runsOld(wanted)
}

function programOf({ image, run, args }: Chain, upgrade?: Chain['upgrade']) {
  return [upgrade?.run ?? run ?? upgrade?.image ?? image, upgrade?.args ?? args]
}
