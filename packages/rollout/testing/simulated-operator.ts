import { isCodedError } from '@windlass/errors/coded-error'
import { type ChangeOptions, change } from '../src/change/change.ts'
import type { ChangeContext } from '../src/change/change-context.ts'
import { actionIntent } from '../src/intent/action-intent.ts'
import { appliedRendered } from '../src/intent/applied-rendered.ts'
import { planRestart, type RestartOptions } from '../src/intent/plan-restart.ts'
import { planStart, planStop } from '../src/intent/plan-stop.ts'
import type { ReleaseOptions } from '../src/intent/release/release-context.ts'
import { removeRelease } from '../src/intent/release/remove-release.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { verifyRelease } from '../src/intent/release/verify-release.ts'
import { releaseIntent } from '../src/intent/release-intent.ts'
import { restoreVolumes } from '../src/intent/restore-volumes.ts'
import { resyncNode } from '../src/intent/resync-node.ts'
import { brokenOffRelease, expectedRelease } from '../src/records/history.ts'
import { consentsOf } from '../src/store/consent.ts'
import { planRevert } from '../src/watch/repairs.ts'
import { type Program, signingStack } from './signing-stack.ts'
import { failOver } from './simulated-failover.ts'
import type { Mistake } from './simulated-mistakes.ts'
import { type Fault, SimulatedTarget } from './simulated-target.ts'
import { SimulatedWorld } from './simulated-world.ts'
import { simulate } from './simulation.ts'
import { VoteAuditor } from './vote-auditor.ts'

const names = ['a', 'b', 'c', 'd']
const keys = ['key1', 'key2', 'key3']
const faults: readonly Fault[] = ['fail-before', 'fail-after', 'kill-before', 'kill-after']
const volumeOf = (name: string) => `data-${name}-0`

/** An operator who edits a stack carelessly and runs every command, while stops hang, machines are lost and commands die. */
export class SimulatedOperator {
  /** Each command with its end, so that a failed seed can be read. */
  readonly log: string[] = []
  readonly #simulation = simulate()
  readonly #auditor = new VoteAuditor(this.#simulation.world)
  #file: readonly Program[] = []
  #state: number
  #isLucky = true
  #acceptsQuorumLoss = true
  /** Whether the last command has succeeded without a fault, so that Windlass has seen the present data. */
  #isSettled = false

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1) | 1
  }

  /** Returns the promises that were broken. */
  async play(steps: number): Promise<readonly string[]> {
    await this.#deploy([this.#program('c', 'key1'), this.#program('b', this.#pick(['key2', undefined]))])
    this.#isLucky = false
    for (let step = 0; step < steps && this.#auditor.violations.length === 0; step++) {
      await (this.#chance(45) ? this.#change() : this.#pick(this.#otherSteps)())
      if (this.#chance(30)) this.#simulation.world.reconnect()
      this.#auditor.audit()
    }
    if (this.#auditor.violations.length === 0 && this.#chance(50)) await this.#failOver()
    return this.#auditor.violations
  }

  /** Plays one mistake on an empty world, and returns the promises that were broken. */
  async commit(mistake: Mistake, { hasFaults }: { readonly hasFaults: boolean }): Promise<readonly string[]> {
    this.#acceptsQuorumLoss = false
    await mistake({
      world: this.#simulation.world,
      auditor: this.#auditor,
      beginFaults: () => {
        this.#isLucky = !hasFaults
      },
      pick: (items) => this.#pick(items),
      deploy: (file, options) => this.#deploy(file, options),
      rollBack: (isEmergency = false) => this.#rollBack(isEmergency, 1),
      down: () => this.#down(),
      stop: (component, replica) => this.#act('stop', planStop, { component, replica }),
      start: (component) => this.#act('start', planStart, { component }),
      restart: (component, replica) => this.#act('restart', planRestart, { component, replica }),
      restore: (component, replica) => this.#restore(component, replica),
      resync: (node, from) => this.#resync(node, from),
    })
    return this.#auditor.violations
  }

  #resync(node: string, from: string): Promise<string> {
    const filesIn = () => () => ({ own: [], votes: [], isListed: true })
    return this.#run(`resync ${node}`, async (context) => (await resyncNode(context, { node, from, filesIn })).result)
  }

  readonly #otherSteps = [
    () => this.#rollBack(),
    () => this.#rollBack(),
    () => this.#act('restart', planRestart),
    () => this.#act('stop', planStop),
    () => this.#act('start', planStart),
    () => this.#run('verify', async (context) => (await verifyRelease(context)).result),
    () => this.#down(),
    () => this.#restore(this.#pick(this.#auditor.running().filter((one) => one.volume === volumeOf(one.name)))?.name),
    () => this.#loseMachine(),
    () => this.#loseVolume(),
    () => this.#moveWithConsent(),
    () => this.#moveKeyAway(),
    () => this.#renameEverything(),
    () => this.#stopAndSignElsewhere(),
    () => this.#repair(),
  ]

  #change(): Promise<string> {
    const until = this.#chance(15) ? 'applied' : 'verified'
    const consents = consentsOf({ forceConflicts: this.#chance(30), acceptQuorumLoss: this.#chance(20) })
    return this.#deploy(this.#edited(), { until, consents, rollbackOnFailure: !this.#chance(15) })
  }

  #edited(): readonly Program[] {
    const one = this.#pick(this.#file)
    const rest = this.#file.filter((other) => other !== one)
    const name = this.#pick(names.filter((free) => !this.#file.some((other) => other.name === free)))
    const key = this.#pick(keys.filter((own) => !this.#auditor.elsewhere.has(own)))
    if (one === undefined) return [this.#program(name, key)]
    const behaviour = this.#pick(['good', 'good', 'good', 'crash', 'stuck'] as const)
    const next: Program = { ...one, behaviour, version: this.log.length }
    const inPlace = [
      [next],
      [],
      [{ ...next, key, described: {} }],
      [{ ...next, volume: volumeOf(this.#pick(names)) }],
      [{ ...next, dataPath: '/moved' }],
    ]
    const withNewName = [
      [{ ...next, name }],
      [{ ...next, name }],
      [{ ...next, name, volume: volumeOf(name) }],
      [one, this.#program(name, key)],
      [one, { ...next, name }],
      [
        { ...one, key: undefined, volume: undefined, described: { signs: false } },
        { ...next, name },
      ],
    ]
    return [...rest, ...this.#pick(name === undefined ? inPlace : [...inPlace, ...withNewName])]
  }

  #program(name: string, key: string | undefined): Program {
    const stopsAfterMs = this.#pick([100, 100, 85_000, 400_000])
    return { name, key, volume: volumeOf(name), stopsAfterMs, replicas: this.#pick([1, 2]) }
  }

  async #deploy(file: readonly Program[], options: ReleaseOptions & ChangeOptions = {}): Promise<string> {
    // A workload keeps its kind, so the kind goes with the name.
    const stack = signingStack(
      file.map((one) => (one.name === 'b' ? { ...one, kind: 'Deployment', replicas: 1 } : one)),
    )
    const words = file.map(({ name, key, secret = key, volume, behaviour }) =>
      [name, secret, volume, behaviour].join(' '),
    )
    const end = await this.#run(`deploy [${words.join('; ')}] ${JSON.stringify(options)}`, (context) =>
      runRelease(
        context,
        releaseIntent({ ...stack, environment: 'test', intent: { kind: 'deploy' } }, options),
        options,
      ),
    )
    if (['deployed', 'applied', 'killed'].includes(end) && file.every(({ secret }) => !secret)) this.#file = file
    return end
  }

  async #rollBack(recreate = this.#chance(25), number?: number): Promise<unknown> {
    const good = (await this.#simulation.releases()).filter(({ status }) => status === 'deployed')
    const to = good.find((release) => release.number === number) ?? this.#pick(good)
    return this.#run(`rollback ${to.number}${recreate ? ' --emergency' : ''}`, (context) =>
      runRelease(
        context,
        releaseIntent({ ...to, environment: 'test', intent: { kind: 'rollback', to: to.number } }, { recreate }),
      ),
    )
  }

  #act(
    what: string,
    planner: typeof planRestart | typeof planStop,
    { component = this.#pick(this.#file)?.name, replica }: Pick<RestartOptions, 'component' | 'replica'> = {},
  ): Promise<string> {
    return this.#run(`${what} ${component}`, (context) =>
      change(
        context,
        actionIntent({
          what,
          plan: (facts) => planner({ ...facts, rendered: appliedRendered(facts), component, replica }),
        }),
        { consents: consentsOf({ acceptQuorumLoss: this.#acceptsQuorumLoss }) },
      ),
    )
  }

  #down(): Promise<string> {
    return this.#run('down', (context) => removeRelease({ ...context, environment: 'test', volumes: 'keep' }))
  }

  async #restore(component: string | undefined, replica?: number): Promise<void> {
    const running = expectedRelease(await this.#simulation.releases())
    if (running === undefined || component === undefined) return
    const name = replica === undefined ? component : `${component}-${replica}`
    const request = {
      release: { ...running, isApplied: true },
      name,
      acceptQuorumLoss: this.#acceptsQuorumLoss,
      report: () => undefined,
    }
    await this.#run(`restore ${name}`, async (context) => {
      await context.target.volumes?.takeBackup({ ...request, ...running, component, signal: context.signal })
      this.#auditor.audit()
      return (await restoreVolumes(context, { ...request, mode: 'restore' })).result
    })
  }

  async #loseMachine(): Promise<unknown> {
    const name = this.#pick(this.#file)?.name
    this.log.push(`the machine of ${name} is cut off`)
    this.#simulation.world.cutOff(`sim/${name}`)
    return this.#chance(50) ? this.#rollBack(true) : this.#change()
  }

  /** A replica that the target restarts by itself passes no plan, and is guarded by `lastVote`. */
  async #loseVolume(): Promise<void> {
    const { volume } = this.#pick(this.#auditor.running()) ?? {}
    if (volume === undefined || (await this.#down()) !== 'removed' || !this.#isSettled) return
    this.log.push(`${volume} is lost`)
    this.#auditor.loseVolume(volume)
    await this.#deploy(this.#file)
  }

  async #moveWithConsent(): Promise<void> {
    const file = this.#edited()
    const used = file.flatMap(({ key }) => key ?? [])
    if (new Set(used).size < used.length || (await this.#down()) !== 'removed') return
    for (const program of file) this.#auditor.copyLastVote(program)
    await this.#deploy(file, { consents: new Set(['double-signing']) })
  }

  async #moveKeyAway(): Promise<void> {
    const { key } = this.#pick(this.#file) ?? {}
    if (key === undefined || (await this.#deploy(this.#file.filter((one) => one.key !== key))) !== 'deployed') return
    if (this.#auditor.running().some((one) => one.key === key)) return
    this.log.push(`${key} signs on another server`)
    this.#auditor.elsewhere.add(key)
  }

  /** The key signs on another server for a while. Meanwhile the operator does anything but start it here. */
  async #stopAndSignElsewhere(): Promise<void> {
    const { name, key } = this.#pick(this.#auditor.running().filter(({ volume }) => volume)) ?? {}
    if (key === undefined || (await this.#act('stop', planStop, { component: name })) !== 'done' || !this.#isSettled)
      return
    this.log.push(`${key} signs on another server for a while`)
    this.#auditor.elsewhere.add(key)
    if (this.#chance(50)) await this.#down()
    await (this.#chance(70) ? this.#change() : this.#rollBack())
    this.#auditor.audit()
    this.#auditor.elsewhere.delete(key)
  }

  /** The watcher brings back what is missing of the release that should run. It leaves a failed release to a person. */
  async #repair(): Promise<void> {
    const releases = await this.#simulation.releases()
    const release = expectedRelease(releases)
    if (release === undefined || brokenOffRelease(releases)) return
    const component = this.#pick(release.rendered.workloads)?.component
    await this.#run(`repair ${component}`, (context) =>
      change(
        context,
        actionIntent({
          what: 'repair',
          release: release.number,
          plan: ({ observation }) => planRevert(component, release.rendered, observation),
        }),
      ),
    )
  }

  /** A prefix of kustomize renames the Secret too, so that no name shows that the key is the same. */
  async #renameEverything(): Promise<void> {
    const running = this.#auditor.running()
    if (!running.some(({ key, volume }) => key && volume)) return
    const renamed = ({ name, key }: Program) => ({ ...this.#program(`new-${name}`, key), secret: key && `new-${key}` })
    await this.#deploy(running.map(renamed))
  }

  /** A failover ends the play, because all other steps work on the first cluster. */
  async #failOver(): Promise<void> {
    const { clock, world: active } = this.#simulation
    const release = expectedRelease(await this.#simulation.releases())
    // The command renders the standby from the description, and refuses a release without one.
    if (!release?.description) return
    const world = new SimulatedWorld(clock)
    world.storage.destination = active.storage.destination
    this.#auditor.watch(world)
    const programs = release.rendered.resources.map(({ body }) => body as Program)
    const copyVotes = () => {
      for (const program of programs) this.#auditor.copyLastVote(program, world)
    }
    // An operator consents only if Windlass can see every process that has the keys.
    const maySayYes = this.#auditor.elsewhere.size === 0
    const flag = this.#pick(['', ' --lost', maySayYes ? ' --accept-double-signing' : ''])
    const standby = new SimulatedTarget(world)
    const choice = { isLost: flag === ' --lost', copyVotes: flag.includes('accept') ? copyVotes : undefined }
    await this.#run(`failover${flag}`, (context) => failOver(context, { ...choice, release, standby }))
    standby.kill()
  }

  async #run(what: string, command: (context: ChangeContext) => Promise<{ readonly state: string }>): Promise<string> {
    const { world, clock } = this.#simulation
    const fault = !this.#isLucky && this.#chance(35) ? this.#pick(faults) : undefined
    const [faultyCall, faultyMethod] = [this.#below(50), this.#pick(['remove', 'apply', undefined, undefined])]
    const target = new SimulatedTarget(world, (call, method) =>
      (faultyMethod ? method === faultyMethod && call % 2 === faultyCall % 2 : call === faultyCall) ? fault : undefined,
    )
    const { signal } = new AbortController()
    const ownClock = { nowMs: () => clock.nowMs(), sleep: target.sleep }
    const context = { target, clock: ownClock, signal, holder: what, environment: 'test', emit: () => undefined }
    const ended = command(context).then(({ state }) => state, endOf)
    const end = await Promise.race([ended, target.killed.then(() => 'killed')])
    target.kill()
    this.#isSettled = fault === undefined
    this.log.push(`${what}: ${end}`)
    return end
  }

  /** The xorshift generator of Marsaglia. */
  #below(limit: number): number {
    this.#state ^= this.#state << 13
    this.#state ^= this.#state >>> 17
    this.#state ^= this.#state << 5
    return (this.#state >>> 4) % limit
  }

  #chance(percent: number): boolean {
    return this.#below(100) < percent
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item
  }
}

/** Refusals and injected faults are ends of a command. Any other error is a bug. */
function endOf(error: unknown): string {
  if (isCodedError(error)) return error.code
  if (/ failed (before|after) /.test(String(error))) return 'error'
  throw error
}
