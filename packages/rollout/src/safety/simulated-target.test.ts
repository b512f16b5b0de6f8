import { setTimeout } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { describeTargetConformance } from '@windlass/target/conformance'
import { describeClaimsConformance } from '@windlass/target/conformance-claims'
import { statefulSet } from '../../testing/signing-stack.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import { VoteAuditor } from '../../testing/vote-auditor.ts'

/** The contract lets leases expire by the time of day. */
class WallClock extends SimulatedClock {
  override nowMs = Date.now
  override sleep: SimulatedClock['sleep'] = ({ ms, signal }) =>
    setTimeout(Math.max(ms, 0), undefined, { signal }).catch(() => signal.throwIfAborted())
}

/** The replicas of this world answer as the program of the contract does. */
class WorldOfContract extends SimulatedWorld {
  override call: SimulatedWorld['call'] = ({ component, replica: ordinal, request: { path, body = '' } }) => {
    const replica = this.processes().find(({ name }) => name === `${component}-${ordinal}`)
    if (replica === undefined) throw new CodedError('REFUSED', 'The replica does not run.', { hint: 'Start it.' })
    const claim = `data-${replica.name}`
    if (path === '/exit') this.crashOnce(`sim/${component}`, replica.ordinal)
    if (path === '/store') for (const byte of Buffer.from(body)) this.storage.write(claim, byte)
    const answers: Record<string, string> = {
      '/revision': replica.body.version.toString(36),
      '/instance': String(replica.startedAtMs),
      '/stored': Buffer.from(this.storage.rowsOf(claim)).toString(),
    }
    return { status: 200, body: answers[path] ?? '' }
  }
}

function placeOf(world: SimulatedWorld) {
  const another = () => new SimulatedTarget(world)
  return { target: another(), another, [Symbol.asyncDispose]: async () => undefined }
}

const programs = {
  serves: {},
  'never-ready': { behaviour: 'stuck', says: 'peers: 0 connected, 1 needed' },
  crashes: { behaviour: 'crash', says: 'exited with code 3: cannot go on' },
  'ends-late': { stopsAfterMs: 5_000 },
} as const

describeTargetConformance({
  name: 'the simulation',
  isSimulated: true,
  makePlace: async () => placeOf(new WorldOfContract(new WallClock())),
  makeResource: async ({ component: name, replicas, revision, behaviour }) =>
    statefulSet({ name, replicas, version: Number.parseInt(revision, 36), readyAfterMs: 0, ...programs[behaviour] }),
  patienceMs: 60_000,
})

describeClaimsConformance({
  name: 'the simulated target',
  async makePlace() {
    const world = new SimulatedWorld(new SimulatedClock())
    // The auditor lets the programs write to their volumes.
    new VoteAuditor(world)
    return placeOf(world)
  },
  makeResource: async ({ component }) => statefulSet({ name: component, volume: 'data', stopsAfterMs: 85_000 }),
  patienceMs: 60_000,
})
