import type { rules } from '../src/safety/rules.ts'
import type { stopRules } from '../src/safety/stop-rules.ts'
import type { Program } from './signing-stack.ts'
import { SimulatedVoters } from './simulated-voters.ts'
import type { Simulation } from './simulation.ts'
import type { VoteAuditor } from './vote-auditor.ts'

/** An operator has these means. No command has a consent, and each returns how it has ended. */
interface Means extends Pick<Simulation, 'world'> {
  readonly auditor: VoteAuditor
  /** The commands after this call may fail or be killed. */
  beginFaults(): void
  pick<Item>(items: readonly Item[]): Item
  deploy(file: readonly Program[], options?: { readonly rollbackOnFailure: boolean }): Promise<string>
  /** Returns to the first release. */
  rollBack(isEmergency?: boolean): Promise<unknown>
  down(): Promise<string>
  stop(component: string, replica?: number): Promise<string>
  start(component: string): Promise<string>
  restart(component: string, replica?: number): Promise<string>
  restore(component: string, replica?: number): Promise<unknown>
  resync(node: string, from: string): Promise<string>
}

export type Mistake = (means: Means) => Promise<unknown>
export type RiskKind = keyof typeof rules | keyof typeof stopRules

const signer: Program = { name: 'a', key: 'key1', volume: 'data-a-0' }
const second: Program = { ...signer, name: 'c', volume: 'data-c-0' }
const ofEthereum = { kind: 'validator', client: 'lodestar', publicKeys: [`0x${'ab'.repeat(48)}`] }
const validator: Program = { ...signer, secret: '', described: ofEthereum }
const findsItsKey = { secret: '', described: { run: ['sign'] } }

/** The operator deploys these files one after another. */
function edits(...files: readonly (readonly Program[])[]): Mistake {
  return async ({ deploy, beginFaults }) => {
    for (const file of files) {
      await deploy(file)
      beginFaults()
    }
  }
}

/** The operator takes the key from a signer, uses it on another server, and rolls back. */
function movesKeyAway(first: Program, next: Program): Mistake {
  return async ({ deploy, auditor, beginFaults, rollBack }) => {
    await deploy([first])
    await deploy([next])
    auditor.elsewhere.add('key1')
    beginFaults()
    await rollBack()
  }
}

function restores(file: readonly Program[], component: string): Mistake {
  return async ({ deploy, beginFaults, restore }) => {
    await deploy(file)
    beginFaults()
    await restore(component)
  }
}

/** Every kind of risk has a mistake that does damage unless its rule refuses it. */
export const mistakes: Readonly<Record<RiskKind, Mistake>> = {
  'still-running': edits(
    [{ ...signer, name: 'c', replicas: 2 }],
    [signer, { name: 'c', replicas: 2, described: { signs: false } }],
  ),
  'shared-key': edits([signer], [signer, second]),
  'more-replicas': edits([{ ...signer, sharesKey: true }], [{ ...signer, sharesKey: true, replicas: 2 }]),
  'same-program': edits(
    [{ ...signer, ...findsItsKey }],
    [signer, second].map((one) => ({ ...one, ...findsItsKey })),
  ),
  overlap: edits([{ ...signer, kind: 'Deployment' }], [{ ...signer, kind: 'Deployment', version: 2 }]),
  'moved-mount': edits([signer], [{ ...signer, dataPath: '/moved' }]),
  'votes-elsewhere': edits([signer], [], [second]),
  'data-left': edits([signer], [{ ...second, secret: 'renamed-key1' }]),
  'older-votes': restores([signer], 'a'),
  'shared-votes': restores(
    [
      { ...signer, volume: 'data-c-0' },
      { name: 'c', volume: 'data-c-0' },
    ],
    'c',
  ),
  'removed-key': movesKeyAway(signer, { ...signer, key: 'key2' }),
  'retired-key': movesKeyAway(validator, {
    ...validator,
    key: undefined,
    described: { ...ofEthereum, signing: false },
  }),

  async 'foreign-signer'({ world, auditor, beginFaults, deploy }) {
    world.strangers.push({ name: 'a validator of another stack', keys: ofEthereum.publicKeys })
    auditor.elsewhere.add('key1')
    beginFaults()
    await deploy([validator])
  },

  async outsider({ world, auditor, beginFaults, deploy }) {
    world.pods.push({ name: 'old-0', resource: 'apps/v1/StatefulSet/old', inputs: [{ kind: 'secret', name: 'key1' }] })
    auditor.elsewhere.add('key1')
    beginFaults()
    await deploy([signer])
  },

  async 'copied-state'({ world, auditor, beginFaults, deploy }) {
    await deploy([signer])
    // A copy has the records and the data, while the process belongs to the original.
    world.remove('sim/a')
    world.original = '/srv/original'
    auditor.elsewhere.add('key1')
    beginFaults()
    await deploy([signer])
  },

  async 'stopped-key'({ auditor, beginFaults, deploy, stop, down }) {
    await deploy([signer])
    await stop('a')
    auditor.elsewhere.add('key1')
    beginFaults()
    await down()
    await deploy([signer])
    await deploy([{ ...signer, name: 'b' }])
  },

  async 'lost-votes'({ auditor, beginFaults, deploy, down }) {
    await deploy([signer])
    await down()
    auditor.loseVolume('data-a-0')
    beginFaults()
    await deploy([signer])
  },

  /** The runner starts no successor for a signer that was not seen to end, so the damage is a deletion without a replacement. */
  async 'lost-machine'({ world, auditor, beginFaults, deploy, rollBack }) {
    await deploy([signer])
    world.cutOff('sim/a')
    const exists = () => world.applied().some(({ id }) => id === 'sim/a')
    world.changes.on('change', () => exists() || auditor.violations.push('a is deleted, and cannot be replaced'))
    beginFaults()
    await rollBack(true)
  },

  async 'abandoned-migration'({ beginFaults, pick, deploy, rollBack, restart }) {
    const described = pick([{ kind: 'database' }, { kind: 'chart' }, { migrates: true }])
    const store: Program = { name: 'a', volume: 'data-a-0', image: 'old', described }
    await deploy([store])
    beginFaults()
    await deploy([{ ...store, image: 'new', converts: true, readyAfterMs: 86_400_000 }])
    await pick([() => rollBack(), () => restart('a'), () => deploy([{ ...store, image: 'newer' }])])()
  },

  async 'lost-quorum'({ world, auditor, beginFaults, pick, deploy, stop, start, restart, restore, resync }) {
    const voters = new SimulatedVoters(
      world,
      pick([
        [40, 20, 20, 20],
        [30, 30, 30, 10],
        [5, 35, 35, 25],
      ]),
    )
    const nodes: Program = { name: 'a', replicas: 4, votes: true }
    await deploy([nodes])
    world.changes.on('change', () => voters.makesBlocks() || auditor.violations.push('the chain has halted'))
    beginFaults()
    for (let version = 2; version < 8 && auditor.violations.length === 0; version++) {
      const node = pick([0, 1, 2, 3])
      await pick<() => unknown>([
        () => stop('a', node),
        () => start('a'),
        () => restart('a', node),
        () => restore('a', node),
        () => resync(`a-${node}`, `a-${(node + 1) % 4}`),
        () => deploy([{ ...nodes, version }], { rollbackOnFailure: false }),
        () => voters.makesBlocks(node) && world.breakReplica('sim/a', node),
      ])()
    }
  },
}
