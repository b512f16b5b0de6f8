import { CodedError } from '@windlass/errors/coded-error'
import type { Component } from '../component.ts'
import { valueAt } from '../path.ts'
import { unknownComponent } from '../problem.ts'
import { adoptedImageHint } from '../references.ts'
import { nodeKeyName, quorumOf } from '../replicas.ts'
import type { Stack } from '../stack.ts'
import { editOf, type StackChange } from './change.ts'
import { withComponents } from './with-components.ts'
import { withValue } from './write-change.ts'

/**
 * Applies one change to a stack and checks the result like a file. `description` is a stack, or the stored one of a
 * release.
 *
 * The path of a new program file is relative to `directory`; `exists` checks it. Throws `STACK_COMPONENT_UNKNOWN`,
 * `STACK_CONSENSUS_UNSCHEDULED` for a consensus key, `STACK_AUTOSCALED` or `STACK_QUORUM` for a number of replicas, and
 * `STACK_INVALID` if the changed stack is invalid.
 */
export function changeStack(options: {
  readonly description: Stack
  readonly change: StackChange
  readonly directory?: string
  readonly exists?: (path: string) => boolean
}): Stack {
  const { change, directory, exists } = options
  const stack = options.description
  const component = stack.components[change.component]
  if (component === undefined) throw unknownComponent(change.component, Object.keys(stack.components), 'release')
  if (component.kind === 'chart' || component.kind === 'manifests') refuseForAdopted(change)
  if (change.kind === 'replicas') checkReplicas(change.component, component, change.replicas)
  if (change.kind === 'replicas' && stack.target === 'local' && exists)
    checkSignerKeys(component, change.replicas, exists)
  const { operation, path, value } = editOf(change)
  const present = valueAt(component, path)
  const next = operation === 'put' ? value : [...(Array.isArray(present) ? present : []), value]
  const components = { ...stack.components, [change.component]: withValue(component, path, next) }
  return withComponents({ stack, components, directory, exists })
}

/** The files or values of charts and manifests decide what their workloads run, and in how many pods. */
function refuseForAdopted({ kind, component }: StackChange): void {
  if (kind !== 'image' && kind !== 'replicas') return
  const ofReplicas =
    'Write the number into the values or the manifest, and run `windlass deploy`. In a hurry, use `kubectl scale`, which a rollback keeps.'
  throw new CodedError('STACK_INVALID', `${component} has no \`${kind}\` of its own.`, {
    hint: kind === 'image' ? adoptedImageHint : ofReplicas,
  })
}

/**
 * Rejects a number of replicas that is invalid or would cost a chain its quorum. Throws `STACK_AUTOSCALED` if the
 * number, which is the minimum of an autoscaled component, is outside the limits of the autoscaler, and `STACK_QUORUM`
 * if less than a majority of a chain's nodes would remain.
 */
function checkReplicas(name: string, component: Component, replicas: number): void {
  if (replicas < 1) {
    const hasQuorum = component.kind === 'chain' && component.replicas > 1
    throw new CodedError('STACK_INVALID', `${name} cannot be scaled to ${replicas} replicas: it needs at least one.`, {
      hint: hasQuorum
        ? `To stop all nodes for a while, and lose their quorum, use \`windlass stop ${name} --accept-quorum-loss\`.`
        : `To run no replica for a while, use \`windlass stop ${name}\`.`,
    })
  }
  if ('autoscaling' in component && component.autoscaling !== undefined) {
    const { maxReplicas } = component.autoscaling
    if (replicas > maxReplicas) throw outOfBounds(name, replicas, maxReplicas)
  }
  // The release checks the quorum of a custom chain.
  if (component.kind !== 'chain' || component.facts !== undefined) return
  const quorum = quorumOf(component.replicas)
  if (replicas >= quorum) return
  // Every step replaces the remaining nodes, so a step to a size that can spare none is refused too.
  const hint =
    quorumOf(quorum) < quorum
      ? `Scale down in steps: to ${quorum} first.`
      : `So few nodes cannot spare one. To accept that, set \`replicas: ${replicas}\` in the stack file, and run \`windlass deploy --accept-quorum-loss\`.`
  throw new CodedError(
    'STACK_QUORUM',
    `${name} would shrink from ${component.replicas} to ${replicas} nodes at once, fewer than its quorum of ${quorum}.`,
    {
      hint,
      details: { component: name, replicas: component.replicas, quorum },
    },
  )
}

/** Rejects a new node whose signer key is missing, because it would crash. */
function checkSignerKeys(component: Component, replicas: number, exists: (path: string) => boolean): void {
  if (component.kind !== 'chain' || component.signers?.from !== 'file') return
  for (let ordinal = component.replicas; ordinal < replicas; ordinal++) {
    const path = `${component.signers.path}/${nodeKeyName(ordinal)}`
    if (!exists(path))
      throw new CodedError('STACK_INVALID', `The signer key of a new node is missing: ${path}.`, {
        hint: 'Write a private key of 64 hex digits into that file, for example with `openssl rand -hex 32`.',
      })
  }
}

function outOfBounds(name: string, replicas: number, maxReplicas: number): CodedError {
  return new CodedError(
    'STACK_AUTOSCALED',
    `An autoscaler scales ${name} up to ${maxReplicas} replicas, so the minimum cannot be ${replicas}.`,
    {
      hint: `Choose 1 to ${maxReplicas}, or change ${name}.autoscaling.maxReplicas in the stack file.`,
      details: { name, replicas, maxReplicas },
    },
  )
}
