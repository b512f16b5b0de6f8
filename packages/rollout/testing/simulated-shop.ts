import type { Clock } from '@windlass/facts/clock'
import type { ObservedResource } from '@windlass/target/observation'
import type { Resource, Workload } from '@windlass/target/resource'
import { change } from '../src/change/change.ts'
import type { ChangeContext } from '../src/change/change-context.ts'
import type { ActionResult } from '../src/intent/action-intent.ts'
import { backupFirst } from '../src/intent/backup-first.ts'
import type { DeployResult, WantedRelease } from '../src/intent/release/release-context.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent, returnTo } from '../src/intent/release-intent.ts'
import { restartIntent, stopIntent } from '../src/intent/replica-intents.ts'
import { restoreVolumes } from '../src/intent/restore-volumes.ts'
import { rollBackWithData } from '../src/intent/roll-back-data.ts'
import { rollbackDestination } from '../src/records/rollback-destination.ts'
import { type Verdict, verified } from '../src/records/verdict-schema.ts'
import type { Command } from '../src/store/command.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { stackOf, workload } from './simulated-release.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { simulate } from './simulation.ts'

const stores = ['accounts', 'orders']

/** A stack file of the shop. The job `migrate` brings both databases to the schema of its version, which the API needs. */
export interface ShopFile {
  readonly version: number
  readonly broken?: 'api' | 'migrate' | undefined
}

function releaseOf({ version, broken }: ShopFile): WantedRelease {
  const bodyOf = (name: string): SimulatedBody => ({
    ...goodBody,
    replicas: 1,
    version,
    behaviour: broken === name ? 'crash' : 'good',
  })
  const databases = stores.map((name) =>
    simulatedResource({ id: `sim/${name}`, body: { ...goodBody, replicas: 1, hasBackups: true } }),
  )
  const needs = databases.map(({ id }) => id)
  const job = simulatedResource({ id: 'sim/migrate', body: bodyOf('migrate'), needs })
  const api = simulatedResource({ id: 'sim/api', body: bodyOf('api'), needs: [...needs, job.id] })
  const workloads: Workload[] = [
    ...[...databases, api].map((one) => workload(one, 1)),
    { ...workload(job, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] },
  ]
  const components = {
    ...Object.fromEntries(stores.map((name) => [name, { kind: 'database', image: 'store', ports: { sql: 5432 } }])),
    migrate: { kind: 'job', image: 'shop', needs: stores, before: ['api'] },
    api: { kind: 'service', image: 'shop', needs: stores, args: [`${version}`, broken ?? 'good'] },
  }
  return {
    rendered: { resources: [...databases, job, api], workloads },
    description: stackOf(components),
    environment: 'test',
    intent: { kind: 'deploy' },
  }
}

/** Two databases, a migration and an API, with an operator who types commands and an auditor who watches the data. */
export class SimulatedShop {
  readonly simulation = simulate()
  file: ShopFile = { version: 1 }
  /** The auditor adds a sentence for each harm. */
  readonly harms = new Set<string>()
  #commands = 0
  /** The volumes that the databases had when the API started. */
  #volumesOfApi: string | undefined

  constructor() {
    this.simulation.world.changes.on('change', () => {
      if (this.schemas.some((schema) => schema < (this.apiVersion ?? 0)))
        this.harms.add('A later API ran on earlier data.')
      const volumes = stores.map((name) => this.simulation.world.storage.claims.get(`data-${name}-0`)).join()
      this.#volumesOfApi = this.apiVersion === undefined ? undefined : (this.#volumesOfApi ?? volumes)
      if ((this.#volumesOfApi ?? volumes) !== volumes) this.harms.add('The data was exchanged under the API.')
    })
  }

  /** The rows of a database are the schemas that it has had. */
  get schemas(): readonly number[] {
    const { volumes, claims } = this.simulation.world.storage
    return stores.map((name) => Math.max(0, ...(volumes.get(claims.get(`data-${name}-0`) ?? '') ?? [])))
  }

  get apiVersion(): number | undefined {
    return this.simulation.world.processes().find(({ name }) => name === 'api-0')?.body.version
  }

  /** Runs a command, which is killed at its call number `killAt`. */
  async type(command: Command, killAt?: number): Promise<Verdict | 'killed'> {
    const { world, clock: shared } = this.simulation
    await this.simulation.pause()
    const target = new SimulatedTarget(world, (call) => (call === killAt ? 'kill-after' : undefined))
    const apply = target.apply.bind(target)
    let migration: Resource | undefined
    target.apply = (request) => {
      if (request.resource.id === 'sim/migrate') {
        migration = request.hasRun ? undefined : request.resource
        if (migration) this.#migrate(migration)
      }
      const isDone = ({ id, digest, readiness }: ObservedResource) =>
        id === migration?.id && digest === migration.digest && readiness.state === 'ready'
      if (request.resource.id === 'sim/api' && migration && !world.observe().resources.some(isDone))
        this.harms.add('The API did not wait for its migration.')
      return apply(request)
    }
    const ended = new AbortController()
    const clock: Clock = {
      nowMs: () => shared.nowMs(),
      sleep: (wait) => shared.sleep({ ...wait, signal: AbortSignal.any([wait.signal, ended.signal]) }),
    }
    const changeContext = {
      target,
      clock,
      signal: new AbortController().signal,
      emit() {},
      holder: `command ${++this.#commands}`,
    }
    try {
      return await Promise.race([this.#perform(changeContext, command), target.killed.then(() => 'killed' as const)])
    } finally {
      target.kill()
      ended.abort()
    }
  }

  #migrate({ body }: Resource): void {
    const { version } = body as SimulatedBody
    if (this.schemas.some((schema) => schema > version)) this.harms.add('An earlier migration ran on later data.')
    const { storage } = this.simulation.world
    for (const claim of stores.map((name) => `data-${name}-0`))
      storage.volumes.set(storage.volumeOf(claim), [...storage.rowsOf(claim), version])
  }

  async #perform(changeContext: ChangeContext, command: Command): Promise<Verdict> {
    const consents = new Set(command.consents)
    const [subject, flag] = command.arguments
    if (command.name === 'deploy') {
      const wanted = releaseOf(this.file)
      const options = { command, precautions: [backupFirst], backsUp: true }
      return (await runRelease(changeContext, releaseIntent(wanted, options), { consents })).verdict
    }
    if (command.name === 'restart')
      return (
        await change(
          changeContext,
          restartIntent(command.arguments, (component) => ({ component })),
          { consents },
        )
      ).verdict
    if (command.name === 'stop')
      return (
        await change(
          changeContext,
          stopIntent(command.arguments, (component) => ({ component })),
        )
      ).verdict
    if (command.name === 'backup') {
      const { rendered } = releaseOf(this.file)
      for (const component of stores)
        await changeContext.target.volumes?.takeBackup({ ...changeContext, rendered, component, report() {} })
      return verified
    }
    if (command.name === 'restore') {
      const release = { ...releaseOf(this.file), isApplied: true }
      const { result } = await restoreVolumes(changeContext, {
        release,
        mode: subject === '--undo' ? 'undo' : 'restore',
        report() {},
      })
      return verdictIn(result)
    }
    const to = rollbackDestination({ releases: await this.simulation.releases(), number: Number(subject) })
    const programs = (restored?: readonly string[]) => releaseIntent(returnTo(to), { command, restored })
    if (flag !== '--restore') return (await runRelease(changeContext, programs(), { consents })).verdict
    const ended = await rollBackWithData(
      changeContext,
      { to: to.number, destination: to.rendered, programs, report() {} },
      { consents },
    )
    return verdictIn(ended.programs ?? ended.data)
  }
}

function verdictIn(result: ActionResult | DeployResult): Verdict {
  if (result.state === 'planned') throw new Error('The operator makes no dry runs.')
  return result.verdict
}
