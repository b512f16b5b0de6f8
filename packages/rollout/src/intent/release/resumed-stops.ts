import type { Rendered } from '@windlass/target/resource'
import { haltUpgradeOf } from '../../plan/chain-gate.ts'
import { outsideStops } from '../../plan/resource/outside-stops.ts'
import type { Situation } from '../../safety/situation.ts'
import { unnamedStarts } from '../../safety/unnamed-starts.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** Returns the names of the replicas whose stop through Docker a release ends, and says why the others stay stopped. */
export async function resumedStops(
  context: TargetContext,
  situation: Situation,
  { wanted, running }: { readonly wanted: Rendered; readonly running: Rendered | undefined },
): Promise<{ readonly names: ReadonlySet<string>; readonly warnings: readonly string[] }> {
  const { free, held } = await unnamedStarts(context, situation)
  // A node that stands below a halt height must not get the new program.
  const stops = outsideStops(situation.observation.resources).filter(({ resource }) =>
    wanted.workloads.some((one) => one.resource === resource && haltUpgradeOf(one, running) === undefined),
  )
  const names = stops.map(({ name }) => name)
  return {
    names: new Set(names.filter((name) => free.has(name))),
    warnings: names.filter((name) => held.has(name)).map((name) => `${name} stays stopped, because ${held.get(name)}.`),
  }
}
