import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { Draft } from '../draft.ts'
import type { Path } from '../path.ts'
import { bytes } from '../quantity.ts'
import { eachComponent, type Findings, type System } from './system.ts'

type WatcherDraft = Extract<Draft, { kind: 'watcher' }>

/** Reports a second watcher, alerts that it could not read, and repairs that it must not or cannot make. */
export const checkWatcher = eachComponent(({ draft, name, system }) => {
  if (draft.kind !== 'watcher') return []
  const [first] = [...system.drafts].filter(([, { kind }]) => kind === 'watcher').map(([other]) => other)
  if (first !== name)
    return { path: ['kind'], message: `\`${first}\` already watches this stack`, hint: 'Add the receivers to it.' }
  return [
    checkAlerts(draft, system),
    checkRepairs(draft, system),
    checkUpgrades(draft, system),
    checkReachOfKeys(draft, system),
    checkWithdrawals(draft, system),
  ]
})

function checkWithdrawals({ withdraw = [] }: WatcherDraft, system: System): Findings {
  return withdraw.map((name, index) =>
    named(system, ['withdraw', index], name, ({ kind }) =>
      kind === 'chain' ? undefined : ['is not a chain', 'Other programs leave their Service by their ready probe.'],
    ),
  )
}

function checkAlerts({ alerts = [] }: WatcherDraft, system: System): Findings {
  return alerts.map(({ component }, index) =>
    named(system, ['alerts', index, 'component'], component, (detector) =>
      detector.kind === 'detector' && detector.role !== 'consumer'
        ? undefined
        : ['is no detector that serves an API', 'Name a detector with the role all or api.'],
    ),
  )
}

function checkUpgrades({ upgrades = [] }: WatcherDraft, system: System): Findings {
  return upgrades.map((name, index) =>
    named(system, ['upgrades', index], name, (other) =>
      other.kind === 'chain' && other.facts ? undefined : ['has no halt height', 'Name a chain with `facts`.'],
    ),
  )
}

/** Kubernetes cannot limit rights to the Secrets of the history, and whoever may change or create pods reaches their volumes. */
function checkReachOfKeys({ upgrades = [] }: WatcherDraft, { target, drafts }: System): Findings {
  if (target === 'local' || !upgrades.some((name) => drafts.has(name))) return []
  const signers = [...drafts].filter(([, one]) => maySign(signingOf(one))).map(([name]) => `\`${name}\``)
  if (signers.length === 0) return []
  return {
    path: ['upgrades'],
    severity: 'warning',
    message: `lets the watcher read and delete every Secret of the namespace and change pods, so it can reach the keys of ${signers.join(', ')}`,
    hint: 'Keep keys in a remote signer or another namespace, or upgrade with `windlass deploy`. Give nodes without a key `signs: false`.',
  }
}

const neverRepaired: Refusal = ['signs, and is never repaired automatically', 'Remove it from `repairs`.']

function checkRepairs({ repairs, volumeUsage }: WatcherDraft, system: System): Findings {
  const { restart = [], revert = [], grow = {} } = repairs ?? {}
  const repaired = (path: Path, name: string, refuse: (other: Draft) => Refusal | undefined) =>
    named(system, ['repairs', ...path], name, (other) => (maySign(signingOf(other)) ? neverRepaired : refuse(other)))
  return [
    restart.map((name, index) =>
      repaired(['restart', index], name, ({ kind }) =>
        kind === 'chain' ? undefined : ['is not a chain', 'Other programs are restarted by their live probe.'],
      ),
    ),
    revert.map((name, index) => repaired(['revert', index], name, () => undefined)),
    Object.entries(system.target === 'local' ? {} : grow).map(([name, limit]) =>
      repaired(['grow', name], name, (other) => {
        const size = 'storage' in other ? other.storage?.size : undefined
        if (size === undefined) return ['has no volume', 'Name a component with `storage`.']
        if (bytes(limit) <= bytes(size)) return [`already has ${size}`, 'Set a larger limit.']
        if (volumeUsage !== 'none') return undefined
        return ['has volumes whose usage the watcher cannot see', 'Set `volumeUsage` of the watcher.']
      }),
    ),
  ]
}

/** The fault of a component, as words that follow its name, and the hint. */
type Refusal = readonly [message: string, hint: string]

/** Checks a component that the watcher names. `checkReferences` handles one that is unknown, disabled or the watcher itself. */
function named(system: System, path: Path, name: string, refuse: (other: Draft) => Refusal | undefined): Findings {
  const other = system.drafts.get(name)
  const refusal = other && other.kind !== 'watcher' && refuse(other)
  return refusal ? { path, message: `\`${name}\` ${refusal[0]}`, hint: refusal[1] } : []
}
