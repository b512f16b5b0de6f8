import { isCodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn, knownStack } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import { type Rendered, type Resource, secretSourcesAnnotation } from '@windlass/target/resource'
import type { ChangeContext } from '../src/change/change-context.ts'
import { inTurn, queueDeploy } from '../src/change/component-lock.ts'
import { withOnlyDeployed } from '../src/intent/redescribe.ts'
import type { DeployResult, WantedRelease } from '../src/intent/release/release-context.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent } from '../src/intent/release-intent.ts'
import { rollbackScope } from '../src/intent/rollback-scope.ts'
import { rollbackState } from '../src/intent/rollback-state.ts'
import { readPresentRelease, withSettingsOf } from '../src/records/present-release.ts'
import { rollbackDestination } from '../src/records/rollback-destination.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { stackOf, workload } from './simulated-release.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { simulate } from './simulation.ts'

export const serviceNames = ['auth', 'api', 'web'] as const
export type ServiceName = (typeof serviceNames)[number]

/** A service as the files describe it, or as it runs. A negative version crashes. */
export interface ServiceState {
  readonly version: number
  readonly replicas: number
  readonly secret: number
}

export type TypedCommand =
  | { readonly name: 'deploy'; readonly component?: ServiceName | undefined }
  | { readonly name: 'rollback'; readonly component?: ServiceName | undefined; readonly keepsSecrets?: boolean }
  | { readonly name: 'scale'; readonly component: ServiceName; readonly replicas: number }

interface ServiceBody extends SimulatedBody {
  readonly secretName: string
}

/** Three services with a secret each, and a quota that follows their replicas. Each service has a pipeline of its own. */
export class SimulatedPipelines {
  readonly simulation = simulate()
  readonly files: Record<ServiceName, ServiceState> = {
    auth: { version: 1, replicas: 2, secret: 1 },
    api: { version: 1, replicas: 2, secret: 1 },
    web: { version: 1, replicas: 2, secret: 1 },
  }
  #commands = 0

  edit(name: ServiceName, change: Partial<ServiceState>): void {
    this.files[name] = { ...this.files[name], ...change }
  }

  /** Returns what was last applied for a service. */
  applied(name: ServiceName): ServiceState {
    const { version, replicas = 0, secretName } = this.#bodyOf(`sim/${name}`) as ServiceBody
    return { version, replicas, secret: Number(secretName.slice(-10)) }
  }

  /** Returns all that a user could see of a service: the objects that it uses, and its processes with their start times. */
  traceOf(name: ServiceName): unknown {
    const { world } = this.simulation
    const { secretName } = this.#bodyOf(`sim/${name}`) as ServiceBody
    // Any later release removes an unused Secret that a killed one has left.
    const used = [`sim/${name}`, `v1/Secret/${secretName}`]
    return {
      objects: world.applied().flatMap(({ id, digest }) => (used.includes(id) ? `${id} ${digest}` : [])),
      processes: world.processes().filter((one) => one.name.startsWith(`${name}-`)),
    }
  }

  /** Runs a command, and kills it after that many writes. Returns the state of its release, or the code of its refusal. */
  async type(command: TypedCommand, killedAfter?: number): Promise<string> {
    const { world, clock } = this.simulation
    const writes = ['records.write', 'apply', 'replaceReplica', 'remove']
    let steps = 0
    const target = new SimulatedTarget(world, (_, method) =>
      writes.includes(method) && steps++ === killedAfter ? 'kill-after' : undefined,
    )
    const ended = new AbortController()
    const context: ChangeContext = {
      target,
      clock: {
        nowMs: () => clock.nowMs(),
        sleep: (wait) => clock.sleep({ ...wait, signal: AbortSignal.any([wait.signal, ended.signal]) }),
      },
      signal: new AbortController().signal,
      emit() {},
      holder: `command ${++this.#commands}`,
      watcherWaitMs: 600_000,
    }
    try {
      const performed = this.#perform(context, command).then(({ state }) => state)
      return await Promise.race([performed, target.killed.then(() => 'killed')])
    } catch (error) {
      if (isCodedError(error)) return error.code
      throw error
    } finally {
      target.kill()
      ended.abort()
    }
  }

  async #perform(context: ChangeContext, command: TypedCommand): Promise<DeployResult> {
    const { component } = command
    const only = component && [component]
    const file = describe(this.files)
    const secrets = (name: ServiceName) => this.files[name].secret
    if (command.name === 'rollback') {
      const asked = { releases: await this.simulation.releases(), only, keepsSecrets: command.keepsSecrets }
      const destination = rollbackDestination(asked)
      const names = only ?? rollbackScope(asked.releases, destination)?.only
      const choice = { ...asked, only: names, present: names && (await readPresentRelease(context, names)) }
      const { wanted } = await rollbackState(choice, destination, {
        render: async (description) => render(description),
        isValid: () => true,
        withSecretsOf: async (later, earlier) => (later.id.startsWith('v1/Secret/') ? later : earlier),
      })
      return runRelease(context, releaseIntent(wanted))
    }
    if (only === undefined) return runRelease(context, releaseIntent(deployOf(file, render(file, secrets))))

    const deploy = async (held: ChangeContext) => {
      const present = await readPresentRelease(held, only)
      if (present === undefined) throw new Error('Nothing runs.')
      const [name] = only as [ServiceName]
      const isScaling = command.name === 'scale'
      const source = isScaling ? describe({ [name]: { ...this.applied(name), replicas: command.replicas } }) : file
      const description = withSettingsOf(source, knownStack(present.description), only)
      // The files of a pipeline may have other secrets for the other services too.
      const prepared = {
        description,
        rendered: render(description, isScaling ? () => this.applied(name).secret : secrets),
      }
      const rendered = await withOnlyDeployed({ present, prepared, names: only }, async (one) => render(one))
      return runRelease(held, releaseIntent({ ...deployOf(description, rendered), only }))
    }
    if (command.name === 'scale') return deploy(context)
    return inTurn(context, { ...(await queueDeploy(context, only)), what: 'deploy' }, (hold) =>
      deploy({ ...context, hold }),
    )
  }

  #bodyOf(id: string): unknown {
    return this.simulation.world.applied().find((one) => one.id === id)?.body
  }
}

function describe(services: Partial<Record<ServiceName, ServiceState>>): Stack {
  const components = Object.entries(services).map(([name, { version, replicas }]) => [
    name,
    { kind: 'service', image: 'app', replicas, env: { VERSION: String(version) } },
  ])
  return stackOf(Object.fromEntries(components))
}

function deployOf(description: Stack, rendered: Rendered): WantedRelease {
  return { rendered, description, environment: 'test', intent: { kind: 'deploy' } }
}

/** Renders a description. With the values of the secrets, each Secret is named after its value, as in a cluster. */
function render(description: Stack | undefined, secretOf?: (name: ServiceName) => number): Rendered {
  const components = componentsIn(description)
  const services = serviceNames.map((name, index) => {
    const { replicas = 1, env = {} } = components[name] ?? {}
    const version = Number(env['VERSION'])
    const secretName = `${name}-secrets${secretOf ? `-${String(secretOf(name)).padStart(10, '0')}` : ''}`
    const metadata = { name: secretName, annotations: { [secretSourcesAnnotation]: '{"token":"env TOKEN"}' } }
    const secret = resourceOf(`v1/Secret/${secretName}`, name, { ...goodBody, kind: 'Secret', metadata })
    const body = { ...goodBody, version, replicas, secretName, behaviour: version < 0 ? 'crash' : 'good' } as const
    const called = serviceNames.slice(index - 1, index).map((other) => `sim/${other}`)
    return { secret, replicas, program: { ...resourceOf(`sim/${name}`, name, body), needs: [secret.id, ...called] } }
  })
  const pods = services.reduce((sum, { replicas }) => sum + replicas, 0)
  return {
    resources: [
      { ...resourceOf('sim/quota', 'quota', { ...goodBody, version: pods }), phase: 'infrastructure' },
      ...services.flatMap(({ secret, program }) => [secret, program]),
    ],
    workloads: services.map(({ program, replicas }) => ({
      ...workload(program, replicas),
      gates: [{ kind: 'replicas-ready' }],
    })),
  }
}

function resourceOf<Body extends SimulatedBody>(id: string, component: string, body: Body): Resource {
  return { ...simulatedResource({ id, body }), component, digest: digestOf(body) }
}
