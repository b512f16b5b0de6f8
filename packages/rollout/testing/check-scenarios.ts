import type { Unverified, UnverifiedKind } from '@windlass/facts/gate-state'
import type { IngressRoute } from '@windlass/target/ingress-route'
import { change } from '../src/change/change.ts'
import { actionIntent } from '../src/intent/action-intent.ts'
import { appliedRendered } from '../src/intent/applied-rendered.ts'
import { planRestart } from '../src/intent/plan-restart.ts'
import { keptProgramCheck } from '../src/intent/release/roll-back.ts'
import { bystanderTrouble } from '../src/plan/release/bystanders.ts'
import type { Verdict } from '../src/records/verdict-schema.ts'
import type { CheckedStack } from './checked-stack.ts'
import { requestsWithValidators, SimulatedCosmos } from './simulated-cosmos.ts'
import { chainGate } from './simulated-release.ts'

/** Does the part of the advice that is no command, such as installing a program. */
type Repair = () => unknown

export interface CheckScenario {
  /** Opens the check on a stack that runs `app` and `other`. */
  open(stack: CheckedStack): Promise<Repair | undefined>
  /** A further command that the text of the check advises. */
  readonly secondCommand?: string
  /** The commands that judge the check again, and so are not unrelated. */
  readonly judgedBy?: readonly ('verify' | 'release' | 'unchanged deploy')[]
}

/** Opens a check as the finding of a restart, for a kind whose cause the simulation does not have. */
export async function reportCheck(stack: CheckedStack, check: Unverified): Promise<Verdict> {
  const intent = actionIntent({
    what: 'restart other',
    plan: (facts) =>
      planRestart({ rendered: appliedRendered(facts), observation: facts.observation, component: 'other' }),
    unverifiedChecks: async () => [check],
  })
  return (await change(stack.context, intent)).verdict
}

function checkOf(kind: UnverifiedKind, fields: Partial<Unverified> = {}): Unverified {
  return { kind, what: `something of the kind ${kind} was not seen`, command: 'windlass verify', ...fields }
}

function reported(check: Unverified, ...judgedBy: NonNullable<CheckScenario['judgedBy']>): CheckScenario {
  return { open: async (stack) => void (await reportCheck(stack, check)), judgedBy }
}

const job = { workload: { rolling: { kind: 'once', withinMs: 60_000 } }, needs: ['sim/app'] } as const
const adopted = 'apps/v1/Deployment/api'
const contractAddress = `0x${'ab'.repeat(20)}`

/** Deploys a chain and a job that writes an address. The result holds what the chain responds about that address. */
export async function deployContract(stack: CheckedStack, code = '0x60') {
  const chain: { code: string | undefined; syncing: object | false } = { code, syncing: false }
  const { call } = stack.simulation.target
  stack.extendTarget({
    readOutputs: async () => `address=${contractAddress}`,
    async call(options) {
      if (!options.request.body?.includes('eth_getCode')) return call(options)
      return { status: 200, body: JSON.stringify([chain.code, chain.syncing].map((result, id) => ({ id, result }))) }
    },
  })
  stack.edit('sim/node', {
    body: { node: {} },
    workload: { gates: [{ kind: 'replicas-ready' }, { ...chainGate, minPeers: 0, quorum: 1 }] },
    settings: { kind: 'chain', image: 'node' },
  })
  stack.edit('sim/contracts', {
    needs: ['sim/node'],
    workload: { ...job.workload, gates: [{ kind: 'job-outputs', names: ['address'] }] },
    settings: {
      kind: 'job',
      image: 'process:deploy',
      run: ['deploy'],
      prepare: [],
      shared: ['journal'],
      needs: ['node'],
      outputs: ['address'],
    },
  })
  await stack.deploy()
  return chain
}

async function deployValidator(stack: CheckedStack, cosmos = new SimulatedCosmos()): Promise<void> {
  await cosmos.simulation.pause()
  await cosmos.up({ requests: requestsWithValidators })
  await stack.continueWith(cosmos.simulation)
  await stack.edit('sim/other').deploy()
}

/** One way to open each kind of check. Remarks need none, and the generated test fails for any other row without one. */
export const checkScenarios: Partial<Record<UnverifiedKind, CheckScenario>> = {
  attestation: reported(checkOf('attestation', { subject: 'app' }), 'verify'),
  bystander: reported(bystanderTrouble('app', 'no response'), 'verify', 'release'),
  chain: reported(checkOf('chain', { subject: 'app' }), 'verify'),
  detector: reported(checkOf('detector', { subject: 'app' }), 'verify'),
  'external-nodes': reported(checkOf('external-nodes'), 'verify', 'release'),
  'first-start': reported(checkOf('first-start'), 'verify', 'release'),
  follower: reported(checkOf('follower', { subject: 'app' }), 'verify', 'release'),
  'other-database': reported(checkOf('other-database', { subject: 'app', command: 'windlass verify --checked app' })),
  'undone-migration': reported(checkOf('undone-migration', { subject: 'app', command: 'windlass restart app' })),
  unknown: reported(checkOf('unknown'), 'verify', 'release'),
  unserved: reported(checkOf('unserved', { subject: 'app' }), 'verify', 'release'),
  'unread-settings': reported(
    checkOf('unread-settings', { subject: 'app', pods: ['app-0'], command: 'windlass restart app' }),
  ),
  'build-output': {
    async open(stack) {
      const inPlace = { body: { kind: 'processes' }, settings: { kind: 'service', image: 'app' } }
      stack.extendTarget({ machine: { inPlaceChanges: async () => ({ hasEdits: true, outputs: ['dist'] }) } })
      await stack.edit('sim/app', inPlace).deploy()
      await stack.edit('sim/app', inPlace).deploy()
      await stack.run('rollback')
      return () => stack.edit('sim/app', { body: { kind: 'processes', prepare: [] } })
    },
  },
  'changed-files': {
    async open(stack) {
      const { clock, world } = stack.simulation
      const changedAtMs = clock.nowMs()
      const check = {
        kind: 'changed-files',
        what: 'a secret file has changed',
        command: 'windlass restart app',
      } as const
      const isOutdated = () =>
        world.processes().some(({ name, startedAtMs }) => name === 'app-0' && startedAtMs < changedAtMs)
      stack.extendTarget({ machine: { unverifiedFiles: async () => (isOutdated() ? [check] : []) } })
    },
  },
  crashing: {
    async open(stack) {
      const lastEnd = { atMs: stack.simulation.clock.nowMs(), detail: 'exited with code 1' }
      return stack.overrideReplicas('app', { restarts: 3, lastRunMs: 600_000, lastEnd })
    },
  },
  'double-vote': {
    async open(stack) {
      const cosmos = new SimulatedCosmos()
      await deployValidator(stack, cosmos)
      cosmos.hasEvidence = true
      return () => {
        cosmos.hasEvidence = false
      }
    },
  },
  'held-pods': {
    async open(stack) {
      await stack.edit(adopted).deploy()
      return stack.overrideReplicas('api', { digest: 'earlier' })
    },
  },
  'job-without-service': {
    async open(stack) {
      await stack.run('stop app')
      await stack.edit('sim/smoke', { ...job, settings: { kind: 'job', image: 'smoke', migrates: false } }).deploy()
      return () => stack.run('start app')
    },
  },
  'kept-files': {
    judgedBy: ['verify', 'release'],
    async open(stack) {
      const check = {
        kind: 'kept-files',
        subject: 'app',
        what: 'the packages stay',
        command: 'windlass verify',
      } as const
      stack.extendTarget({
        machine: {
          unverifiedFiles: async ({ rollbackSinceMs }) => (rollbackSinceMs === undefined ? [] : [check]),
        },
      })
      await stack.edit('sim/app').deploy()
      await stack.run('rollback')
    },
  },
  'client-errors': {
    async open(stack) {
      await reportCheck(stack, checkOf('client-errors', { subject: 'app', command: 'windlass deploy' }))
      return () => stack.edit('sim/app')
    },
  },
  'frequent-errors': {
    async open(stack) {
      await reportCheck(stack, checkOf('frequent-errors', { subject: 'app', command: 'windlass deploy' }))
      return () => stack.edit('sim/app')
    },
  },
  'kept-program': {
    async open(stack) {
      await reportCheck(stack, keptProgramCheck('app'))
      return () => stack.edit('sim/app')
    },
  },
  'load-balancer': reported(checkOf('load-balancer', { subject: 'app' }), 'verify', 'release'),
  'lost-contract': {
    async open(stack) {
      const chain = await deployContract(stack)
      chain.code = '0x'
      return () =>
        stack.simulation.world.changes.once('change', () => {
          chain.code = '0x60'
        })
    },
  },
  'lost-setup': {
    async open(stack) {
      await stack.edit('sim/seed', job).deploy()
      const { clock, world } = stack.simulation
      const loss = { job: 'sim/seed', store: 'sim/app', atMs: clock.nowMs(), isUnmounted: true }
      const isLost = () =>
        world.processes().some(({ name, startedAtMs }) => name === 'seed-0' && startedAtMs < loss.atMs)
      stack.extendTarget({
        jobRuns: {
          lostSetups: async () => (isLost() ? [loss] : []),
          forgetLostSetups: () => {
            loss.atMs = 0
          },
        },
      })
    },
  },
  'missing-setting': {
    async open(stack) {
      await reportCheck(
        stack,
        checkOf('missing-setting', { subject: 'app', resource: 'sim/app', command: 'windlass deploy' }),
      )
      return () => stack.edit('sim/app')
    },
  },
  'no-backups': {
    async open(stack) {
      stack.extendTarget({ machine: { whyNoBackups: () => 'restic is not installed' } })
      await stack.edit('sim/app', { body: { hasBackups: true } }).deploy()
      return () => stack.extendTarget({ machine: { whyNoBackups: () => undefined } })
    },
  },
  'outside-change': {
    async open(stack) {
      stack.simulation.world.keepStopped('sim/app', [0])
      stack.override('app', ({ stopped }) => ({ stopped: stopped?.map((one) => ({ ...one, isStoppedOutside: true })) }))
    },
  },
  probe: {
    async open(stack) {
      stack.extendTarget({ probeReplica: async () => ({ state: 'fail', detail: 'no response' }) })
      await stack.edit('sim/app').deploy({ observe: { defaultMs: 1_000 } })
      return () => stack.extendTarget({ probeReplica: async () => ({ state: 'pass' }) })
    },
  },
  route: {
    async open(stack) {
      const resource = 'networking.k8s.io/v1/Ingress/entry'
      const route: IngressRoute = {
        resource,
        host: 'shop.test',
        path: '/',
        isSecure: true,
        backends: ['app'],
        address: undefined,
        isLocal: false,
        resemblesOwnError: () => false,
        askReplicas: async () => [{ status: 200, body: '' }],
        issuerError: async () => undefined,
      }
      stack.extendTarget({
        routes: {
          ingressRoutes: async () => [route],
          callRoute: async () => ({ kind: 'answer', status: 200, body: '' }),
        },
      })
      await stack.edit(resource, { body: { replicas: undefined } }).deploy()
      return () =>
        stack.extendTarget({
          routes: { ingressRoutes: async () => [{ ...route, address: { host: '192.0.2.1', port: 443 } }] },
        })
    },
  },
  service: {
    async open(stack) {
      stack.extendTarget({ services: { probeService: async () => ({ state: 'fail', detail: 'no pod' }) } })
      await stack
        .edit(adopted)
        .edit('v1/Service/api', { body: { replicas: undefined } })
        .deploy({ observe: { defaultMs: 1_000 } })
      return () => stack.extendTarget({ services: { probeService: async () => ({ state: 'pass' }) } })
    },
  },
  'still-failing': {
    async open(stack) {
      await stack.edit(adopted, { body: { spec: { replicas: 1 } } }).deploy()
      return stack.override('api', () => ({ desiredReplicas: 0, replicas: [] }))
    },
  },
  'stopped-replica': {
    async open(stack) {
      await stack.run('stop app')
      await stack.edit('sim/app').deploy()
    },
  },
  'unchecked-key': {
    secondCommand: 'start a',
    async open(stack) {
      const cosmos = new SimulatedCosmos()
      await cosmos.simulation.pause()
      await cosmos.up()
      await cosmos.down()
      Object.assign(cosmos.faults, { first: 'refuses', second: 'refuses' })
      await deployValidator(stack, cosmos)
      for (const witness of ['first', 'second']) delete cosmos.faults[witness]
      await stack.run('verify')
    },
  },
  'unfinished-change': {
    judgedBy: ['release', 'unchanged deploy'],
    async open({ simulation: { world } }) {
      const open = { what: 'restart app', by: 'a killed command', startedAtMs: 0, afterRelease: 1, isIndivisible: true }
      world.records.set('open-change', { version: 1, ...open })
      // An indivisible change deletes its record when it completes, which the restart that stands in for it does not.
      return () => world.records.delete('open-change')
    },
  },
  'unfinished-version': reported(checkOf('unfinished-version', { subject: 'app', resource: 'sim/app' }), 'verify'),
  unobserved: {
    judgedBy: ['verify', 'release'],
    open: async (stack) =>
      void (await stack.edit('sim/app').deploy({ observe: { defaultMs: 1_000, urgent: 'a failover' } })),
  },
  'unread-signers': {
    async open(stack) {
      await deployValidator(stack)
      await stack.run('stop a')
      stack.simulation.world.records.set('signers', 'damaged')
      await stack.run('start a')
    },
  },
  'untested-version': {
    async open(stack) {
      await reportCheck(stack, checkOf('untested-version', { subject: 'app', command: 'windlass deploy' }))
      return () => stack.edit('sim/app')
    },
  },
  'unused-change': {
    async open(stack) {
      await stack.edit(adopted, { body: { replicas: 0 } }).deploy()
      await reportCheck(stack, checkOf('unused-change', { subject: 'api', resource: adopted }))
      return () => stack.edit(adopted).deploy()
    },
  },
}
