import { isDeepStrictEqual } from 'node:util'
import { CodedError, refusalOf } from '@windlass/errors/coded-error'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import { mayUpgrade, undoesUpgrade } from '@windlass/stack/upgrades'
import { ignoreDamage } from '@windlass/target/record-definition'
import type { Target } from '@windlass/target/target'
import { haltHeightIn } from '../../plan/chain-gate.ts'
import { readHistory } from '../../records/history.ts'
import {
  baseRelease,
  fitsRelease,
  hasBegun,
  type PreparedUpgrade,
  readPreparedUpgrade,
} from '../../records/prepared-upgrade.ts'
import type { Release } from '../../records/release.ts'
import { busyError } from '../../records/with-lock.ts'
import { openRestores } from '../../store/restore-record.ts'
import type { ReleaseRule, StackRule } from './release-facts.ts'

/**
 * The first upgrade at a halt height that came after the release `number`. Such a release is recorded only once its
 * chain has halted, so that it counts however it ended.
 */
export function haltAfter(
  number: number,
  releases: readonly (Pick<Release, 'number' | 'rendered'> & Partial<Release>)[],
  /** The components that stay as they are. */
  kept: readonly string[] = [],
) {
  const { intent } = releases.find((release) => release.number === number) ?? {}
  // A release may have dropped `upgrade` after the height. One that a rollback has made has the program of its destination.
  const origin = intent?.kind === 'rollback' ? intent.to : number
  const passed = releases.filter((release) => release.number <= origin || release.number === number)
  const halts = releases
    .filter((release) => release.number > number)
    .flatMap(({ number: release, rendered }) =>
      rendered.workloads.flatMap(({ component }) => {
        const height = haltHeightIn(rendered, component)
        const isNew = height !== undefined && passed.every((one) => height !== haltHeightIn(one.rendered, component))
        return isNew && !kept.includes(component) ? [{ component, height, release }] : []
      }),
    )
  return halts[0]
}

/** No release returns to a program that the chain has left at a halt height. */
export const haltsAreFinal: ReleaseRule = {
  consent: 'consensus-risk',
  async riskOf({ plan: { intent }, releases: known, changeContext: { target, signal } }) {
    if (intent.kind !== 'rollback') return undefined
    const { releases } = await readHistory({ records: target.records, signal, known })
    const passed = haltAfter(intent.to, releases, intent.kept)
    return (
      passed &&
      haltRefusal(
        `Release ${passed.release} upgraded ${passed.component} at height ${passed.height}, and the earlier program cannot follow the chain beyond it`,
        'Deploy a corrected program instead. If the whole network skips the upgrade, pass --accept-consensus-risk.',
      )
    )
  },
}

export function haltRefusal(message: string, hint: string): CodedError {
  return new CodedError('ROLLOUT_HALT_HEIGHT', `${message}.`, { hint: `Nothing was changed. ${hint}` })
}

/** Refuses a description that returns to the program from before an upgrade. */
export const upgradedProgramRule: StackRule = {
  // `haltsAreFinal` judges a rollback. At a halt, the other chains keep the programs that a person has accepted.
  exempts: ['rollback', 'halt'],
  consent: 'consensus-risk',
  riskOf({ stack, releases }) {
    for (const [name, wanted] of Object.entries(stack.components)) {
      if (wanted.kind !== 'chain' || wanted.facts === undefined) continue
      for (const { description, number } of releases) {
        const chain = description?.components[name]
        if (chain?.kind !== 'chain' || chain.upgrade === undefined) continue
        if (!undoesUpgrade(wanted, chain)) continue
        const message = `${name} would return to the program that release ${number} replaced at height ${chain.upgrade.height}.`
        return new CodedError('WINDLASS_OLD_PROGRAM', message, {
          hint: 'Nothing was changed. Keep `upgrade`, or move its program to the component. If the chain has not passed the height, pass --accept-consensus-risk.',
        })
      }
    }
    return undefined
  },
}

/** Refuses an upgrade whose program is missing or not executable, long before the chain halts. Throws `WINDLASS_NEW_PROGRAM`. */
export function checkNewPrograms({ components }: Stack, target: Pick<Target, 'machine'>): void {
  for (const [name, chain] of Object.entries(components)) {
    const why =
      chain.kind === 'chain' ? (whyHaltsAgain(chain) ?? target.machine?.whyUpgradeCannotStart(chain)) : undefined
    if (why === undefined) continue
    throw new CodedError('WINDLASS_NEW_PROGRAM', `The new program of ${name} could not be started: ${why}.`, {
      hint: 'Nothing was changed. Install the program, or correct `upgrade.run`.',
    })
  }
}

function whyHaltsAgain({ run = [], args = [], upgrade }: ComponentOf<'chain'>): string | undefined {
  const command = [...(upgrade?.run ?? run), ...(upgrade?.args ?? args)].join(' ')
  if (upgrade && new RegExp(`--halt-height[ =]${upgrade.height}\\b`).test(command))
    return `it gets --halt-height ${upgrade.height} too, and would stop there; leave that out in \`upgrade.args\``
  return undefined
}

export const newProgramRule: StackRule = {
  // At the halt the target has stored the program, and the watcher has another PATH.
  exempts: ['rollback', 'halt'],
  riskOf: ({ stack, changeContext }) => refusalOf(() => checkNewPrograms(stack, changeContext.target)),
}

/** Refuses a rollback after which the watcher could not perform the prepared upgrade. */
export const keepsPreparedUpgrade: ReleaseRule = {
  consent: 'cancel-upgrade',
  async riskOf({ plan: { intent }, rendered, description, releases, changeContext: { target, signal } }) {
    if (intent.kind !== 'rollback') return undefined
    const prepared = await readPreparedUpgrade({ records: target.records, signal }).catch(ignoreDamage)
    if (prepared === undefined || hasBegun(prepared, releases)) return undefined
    if (fitsRelease(prepared, rendered) && mayUpgrade(knownStack(description), Object.keys(prepared.settings)))
      return undefined
    return wouldCancel(
      prepared,
      `release ${intent.to} differs in these nodes or their watcher`,
      'Deploy the earlier settings from the stack file',
    )
  },
}

export function wouldCancel({ settings, height }: PreparedUpgrade, why: string, remedy: string): CodedError {
  const message = `An upgrade of ${Object.keys(settings).join(', ')} is prepared for height ${height}, but ${why}.`
  return new CodedError('WINDLASS_UPGRADE_PREPARED', message, {
    hint: `Nothing was changed. ${remedy}, or pass --cancel-upgrade.`,
  })
}

/** Refuses the watcher's upgrade if a command has come in between, which is certain only under the lock. */
export const upgradeIsStillDue: ReleaseRule = {
  async riskOf({ dueUpgrade, releases, changeContext: { target, signal } }) {
    if (dueUpgrade === undefined) return undefined
    const prepared = await readPreparedUpgrade({ records: target.records, signal })
    if (baseRelease(releases)?.number !== dueUpgrade.base || !isDeepStrictEqual(prepared, dueUpgrade.prepared))
      return busyError('A command has just changed the release.', 'Try again.')
    if ((await openRestores(target, signal)).length === 0) return undefined
    return busyError('A restore is unfinished, and must be completed or undone first.', 'Run it again.')
  },
}
