import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import type { Rendered } from '@windlass/target/resource'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'
import { haltHeightIn } from '../plan/chain-gate.ts'
import { renderedSchema } from '../plan/rendered-schema.ts'
import { currentPreparedUpgrade } from './conversions/resource-facts.ts'
import { brokenOffRelease, expectedRelease } from './history.ts'
import type { Release } from './release.ts'

/**
 * A prepared upgrade holds only the upgraded components, so that it cannot revert later releases of other components.
 */
const preparedUpgradeSchema = z.object({
  version: z.literal(2),
  height: z.int(),
  /** Whether the chain's governance had planned an upgrade at this height. */
  wasPlanned: z.boolean(),
  backsUp: z.boolean(),
  /** The command that prepared it. */
  by: z.string(),
  /** The setting `upgrade` of each component. */
  settings: z.record(z.string(), z.unknown()),
  /** The upgraded components as they run from the halt height on. */
  rendered: renderedSchema,
  /** The digest of the same components before the upgrade. */
  replaces: z.string(),
})

/** A person has deployed this upgrade, and the watcher performs it at a halt height. */
export type PreparedUpgrade = z.infer<typeof preparedUpgradeSchema>

const record = defineRecord({
  name: 'prepared-upgrade',
  schema: preparedUpgradeSchema,
  convert: currentPreparedUpgrade,
  onDamage: 'refuse',
  loss: 'The watcher will not perform the upgrade.',
  remedy: 'Prepare the upgrade again with `windlass deploy --cancel-upgrade --at-halt`.',
})

/** Throws `ROLLOUT_RECORD_INVALID`. */
export async function readPreparedUpgrade(stored: StoredRecords): Promise<PreparedUpgrade | undefined> {
  return record.read(stored)
}

export function writePreparedUpgrade(stored: StoredRecords, value: PreparedUpgrade): Promise<void> {
  return record.write(stored, value)
}

export function removePreparedUpgrade(stored: StoredRecords): Promise<void> {
  return record.write(stored, undefined)
}

/** The resources and workloads of some components. */
export function partOf({ resources, workloads }: Rendered, components: readonly string[]): Rendered {
  return {
    resources: resources.filter(({ component }) => components.includes(component)),
    workloads: workloads.filter(({ component }) => components.includes(component)),
  }
}

/** Digests some components. The facts that follow from a body are left out, because an upgrade of Windlass adds them to stored releases. */
export function digestOfPart(rendered: Rendered, components: readonly string[]): string {
  const { resources, workloads } = partOf(rendered, components)
  return digestOf({ resources: resources.map(({ backupMethod: _, passesSignal: __, ...rest }) => rest), workloads })
}

/** Whether a release has the upgraded components as they were when the upgrade was prepared. */
export function fitsRelease({ settings, replaces }: PreparedUpgrade, rendered: Rendered): boolean {
  return digestOfPart(rendered, Object.keys(settings)) === replaces
}

/** Whether one of these releases is the upgrade. A release is recorded only once its chain has halted. */
export function hasBegun({ settings, height }: PreparedUpgrade, releases: readonly Release[]): boolean {
  return releases.some(({ rendered }) => Object.keys(settings).some((one) => haltHeightIn(rendered, one) === height))
}

/** The release on which an upgrade builds: what a person has asked for last, even if it is unfinished. */
export function baseRelease(releases: readonly Release[]): Release | undefined {
  const unfinished = brokenOffRelease(releases)
  return unfinished && !unfinished.rollback && unfinished.intent.kind !== 'remove'
    ? unfinished
    : expectedRelease(releases)
}

/** A description in which each of these components has the given `upgrade`, or none if that is undefined. */
export function withUpgrades(description: Stack, settings: PreparedUpgrade['settings']): Stack {
  const components = Object.entries(description.components).map(([name, component]) => [
    name,
    Object.hasOwn(settings, name) ? { ...component, upgrade: settings[name] } : component,
  ])
  return { ...description, components: Object.fromEntries(components) }
}

/** The release `base` with the upgraded components in the place of its own. */
export function upgradedRelease({ settings, rendered }: PreparedUpgrade, base: Release) {
  const isKept = ({ component }: { readonly component: string }) => !Object.hasOwn(settings, component)
  return {
    description: base.description && withUpgrades(base.description, settings),
    rendered: {
      resources: [...base.rendered.resources.filter(isKept), ...rendered.resources],
      workloads: base.rendered.workloads.map(
        (old) => rendered.workloads.find(({ component }) => component === old.component) ?? old,
      ),
    },
  }
}
