import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { Resource, Workload } from '@windlass/target/resource'
import { change } from '../src/change/change.ts'
import { verifyRelease } from '../src/intent/release/verify-release.ts'
import { restartIntent, startIntent, stopIntent } from '../src/intent/replica-intents.ts'
import { expectedRelease } from '../src/records/history.ts'
import type { Verdict } from '../src/records/verdict-schema.ts'
import { extendTarget, type TargetExtension } from './extend-target.ts'
import { goodBody, simulatedResource } from './simulated-body.ts'
import { type RollOutArguments, stackOf } from './simulated-release.ts'
import { type Simulation, simulate } from './simulation.ts'

interface Edit {
  /** Fields of the body, beside those of one good replica. */
  readonly body?: object
  readonly needs?: readonly string[]
  readonly workload?: Partial<Workload>
  /** The component in the stack file. */
  readonly settings?: object
}

/** A simulated stack that a test edits and operates with command lines, as a user does. */
export class CheckedStack {
  simulation: Simulation = simulate()
  readonly #resources = new Map<string, Resource>()
  readonly #workloads = new Map<string, Workload>()
  #description = stackOf({})
  #version = 0

  /** Continues with the running release of another simulation. */
  async continueWith(simulation: Simulation): Promise<void> {
    this.simulation = simulation
    await this.#load(expectedRelease(await simulation.releases())?.number)
  }

  /** Gives a component a new version. An id other than `sim/NAME` makes an adopted object. */
  edit(id: string, { body, needs = [], workload, settings }: Edit = {}): this {
    const component = id.replace(/.*\//, '')
    const version = ++this.#version
    const resource = simulatedResource({ id, body: { ...goodBody, replicas: 1, version, ...body }, needs })
    this.#resources.set(id, { ...resource, component })
    if (id.startsWith('sim/'))
      this.#workloads.set(id, {
        component,
        resource: id,
        replicas: 1,
        rolling: { kind: 'together' },
        gates: [{ kind: 'replicas-ready' }],
        ...workload,
      })
    if (settings) this.#description = stackOf({ ...this.#description.components, [component]: settings })
    return this
  }

  /** Adds optional queries to the target. */
  extendTarget(queries: TargetExtension): void {
    extendTarget(this.simulation.target, queries)
  }

  /** Changes what is observed of a component, and returns the function that ends this. */
  override(component: string, fields: (observed: ObservedResource) => Partial<ObservedResource>): () => void {
    const { world } = this.simulation
    const observe = world.observe.bind(world)
    world.observe = () => {
      const plain = observe()
      return {
        ...plain,
        resources: plain.resources.map((one) => (one.component === component ? { ...one, ...fields(one) } : one)),
      }
    }
    return () => {
      world.observe = observe
    }
  }

  overrideReplicas(component: string, fields: Partial<ObservedReplica>): () => void {
    return this.override(component, ({ replicas }) => ({ replicas: replicas.map((one) => ({ ...one, ...fields })) }))
  }

  get context() {
    const { target, clock } = this.simulation
    return { target, clock, signal: new AbortController().signal, holder: 'a test', emit: () => undefined }
  }

  async deploy(options: Partial<RollOutArguments> = {}): Promise<Verdict> {
    const rendered = { resources: [...this.#resources.values()], workloads: [...this.#workloads.values()] }
    const result = await this.simulation.deploy(rendered, { description: this.#description, ...options })
    if (result.state === 'planned') throw new Error('A dry run has no verdict.')
    return result.verdict
  }

  /** Runs a command line. Commands that only read do nothing here. */
  async run(line: string): Promise<Verdict | undefined> {
    const [command = '', ...words] = line.replace(/^windlass /, '').split(' ')
    switch (command) {
      case 'deploy':
        return this.deploy()
      case 'rollback': {
        const to = (await this.simulation.releases()).length - 1
        await this.#load(to)
        return this.deploy({ intent: { kind: 'rollback', to } })
      }
      case 'verify':
        return (await verifyRelease({ ...this.context, checked: words.slice(1) })).verdict
      case 'restart':
      case 'start':
      case 'stop': {
        const intentOf = { restart: restartIntent, start: startIntent, stop: stopIntent }[command]
        const intent = intentOf(words, (name) => ({ component: name?.replace(/-\d+$/, '') }))
        return (await change(this.context, intent, { consents: new Set(['quorum-loss']) })).verdict
      }
      case 'diagnose':
      case 'health':
      case 'preflight':
        return undefined
      default:
        throw new Error(`The simulation cannot run \`${line}\`.`)
    }
  }

  async #load(number: number | undefined): Promise<void> {
    const release = (await this.simulation.releases()).find((one) => one.number === number)
    this.#description = release?.description ?? stackOf({})
    this.#resources.clear()
    this.#workloads.clear()
    for (const resource of release?.rendered.resources ?? []) this.#resources.set(resource.id, resource)
    for (const workload of release?.rendered.workloads ?? []) this.#workloads.set(workload.resource, workload)
  }
}
