import { describeClaimsConformance } from '@windlass/target/conformance-claims'
import { statefulSet } from '../../testing/signing-stack.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { simulate } from '../../testing/simulation.ts'
import { VoteAuditor } from '../../testing/vote-auditor.ts'

describeClaimsConformance({
  name: 'the simulated target',
  async makePlace() {
    const { world, target } = simulate()
    // The auditor lets the programs write to their volumes.
    new VoteAuditor(world)
    return { target, another: () => new SimulatedTarget(world), [Symbol.asyncDispose]: async () => undefined }
  },
  makeResource: async ({ component }) => statefulSet({ name: component, volume: 'data', stopsAfterMs: 85_000 }),
  patienceMs: 60_000,
})
