import { CodedError } from '@windlass/errors/coded-error'
import { nameIn, namesIn } from '@windlass/stack/former-name'
import { isKind, objectName } from '@windlass/target/resource-id'
import type { StackRule } from './release-facts.ts'

/** Refuses to delete a load balancer for peers unless the file says so. Its address cannot be had again, and others may dial it. */
export const peerBalancerRule: StackRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ stack, current, observation }) {
    const running = namesIn(current?.description)
    for (const [name, chain] of Object.entries(stack.components)) {
      if (chain.kind !== 'chain' || chain.loadBalancers.p2p !== undefined) continue
      const names = [name, nameIn(running, stack, name)]
      const service = observation.resources.find(
        ({ id, component }) => names.includes(component) && isKind(id, 'Service') && id.endsWith('-p2p'),
      )
      if (service === undefined) continue
      const message = `${name} has the public load balancer ${objectName(service.id)}, but the stack file does not ask for it.`
      return new CodedError('ROLLOUT_BALANCER_UNDECIDED', message, {
        hint: `Set components.${name}.loadBalancers.p2p to true if peers outside the cluster dial it, or to false to delete it and give up its address.`,
        details: { component: name },
      })
    }
    return undefined
  },
}
