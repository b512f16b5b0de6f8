import { hash } from 'node:crypto'
import { look, type Sight } from './auditor.ts'
import { type Machine, type Said, services } from './machine.ts'
import { nodeKey } from './programs.ts'

/** The supervisor has this long to notice what Docker has done. Only a disagreement that outlasts it counts. */
const noticeMs = 45_000
/** `health` must report an outage that the auditor had seen this long before the command began. */
const outageMs = 20_000
const lookMs = 250
/** Without a pause, `health` takes the CPU from the supervisor that it waits for. */
const askAgainMs = 1_000
const wholeStackCommands = ['up', 'deploy', 'verify', 'rollback']
/** A part that has died this often deserves an alarm, even if it runs again. */
const alarmingKills = 3
const usageExitCode = 64

/** The operator runs commands, remembers what it has asked for, and has the auditor check each claim of Windlass. */
export class Operator {
  readonly machine: Machine
  /** Each entry is a disagreement between Windlass and the auditor. */
  readonly findings: string[] = []
  /** The operator has stopped these parts with `windlass stop`. */
  readonly stopped = new Set<string>()
  /** Each entry names the part that a kill has hit. */
  readonly kills: string[] = []
  /** The last verdict has advised this command. */
  advice: readonly string[] | undefined
  /** Whether Windlass has a reason for an alarm that no client sees, because a change is unfinished. */
  isUnsettled = false
  readonly #log: (line: string) => void
  readonly #seed: number
  #draws = 0
  /** Whether `health` and the auditor have both found nothing at their last check. */
  #isHealthy = false
  /** The validator had signed this many blocks when it was stopped. */
  #signaturesAtStop: number | undefined

  constructor(machine: Machine, seed: number, log: (line: string) => void) {
    this.machine = machine
    this.#seed = seed
    this.#log = log
  }

  /** Whether everything serves, nothing is stopped or unfinished, and the files hold no fault or migration for the next deploy. */
  get isSound(): boolean {
    const { machine } = this
    const hasCleanFiles =
      !machine.files.hasSecureHost &&
      machine.read('node/key') === nodeKey &&
      Number(machine.read('store/schema')) === machine.files.store.SCHEMA
    return this.#isHealthy && !this.isUnsettled && this.stopped.size === 0 && hasCleanFiles
  }

  pick<Choice>(choices: readonly Choice[]): Choice {
    const drawn = hash('sha256', `${this.#seed} ${this.#draws++}`, 'buffer').readUInt32BE()
    return choices[drawn % choices.length] as Choice
  }

  look(): Promise<Sight> {
    return look(this.machine, this.stopped)
  }

  /** Waits until no more than the `earlier` problems are left, so that the next move does not depend on the speed of the machine. */
  awaitRecovery(earlier: readonly string[]): Promise<void> {
    return this.awaitThat(async () => (await this.look()).problems.every((problem) => earlier.includes(problem)))
  }

  /** Waits for a condition, at most for as long as the supervisor has to notice something. */
  async awaitThat(holds: () => boolean | Promise<boolean>): Promise<void> {
    const endMs = this.machine.nowMs() + noticeMs
    do await this.machine.pause(lookMs)
    while (this.machine.nowMs() < endMs && !(await holds()))
  }

  /** Notes that a part was stopped. From now on, a validator must not sign until it is started by name. */
  async noteStop(name: string): Promise<void> {
    if (name === 'validator') this.#signaturesAtStop = (await this.look()).signatures
  }

  noteStart(name: string): void {
    this.stopped.delete(name)
    if (name === 'validator') this.#signaturesAtStop = undefined
  }

  up(killedAfterLines?: number): Promise<Said> {
    return this.run(['up', '--detach', '--yes'], killedAfterLines)
  }

  async run(words: readonly string[], killedAfterLines?: number): Promise<Said> {
    const [command = '', name] = words
    const before = wholeStackCommands.includes(command) ? await this.look() : undefined
    const said = await this.machine.windlass(words, killedAfterLines)
    const { exitCode, outcome, verdict, unverified = [] } = said
    this.#log(`  ${words.join(' ')}: exit ${exitCode}, ${outcome ?? said.output.slice(-400).trim()}`)
    if (exitCode === usageExitCode) this.findings.push(`\`${words.join(' ')}\` is not understood`)
    if (command === 'start' && outcome !== undefined) this.#noteStarts(name, said)
    const advised = verdict?.next[0]?.command ?? verdict?.next[0]?.afterwards
    this.advice = advised ? [advised.name, ...advised.arguments] : unverified[0]?.command.split(' ').slice(1)
    // Windlass stops a node with a copied key by itself, and fails the change to say so.
    if (verdict?.cause?.kind === 'key-shared' && (await this.look()).problems.includes('node does not answer'))
      this.stopped.add('node')
    if (before === undefined) return said

    const isRolledBack = verdict?.left === 'rolled-back'
    if (exitCode === undefined || ['partial', 'migrating'].includes(verdict?.left ?? '')) this.isUnsettled = true
    else if (command === 'up' && exitCode === 0) this.isUnsettled = false
    if (exitCode !== 0 && !isRolledBack) return said
    const after = await this.look()
    if (exitCode === 0) this.#checkSuccess(command, said, after)
    const wasWell = before.problems.length === 0 && !this.isUnsettled
    if (isRolledBack && wasWell && JSON.stringify(before.versions) !== JSON.stringify(after.versions))
      this.findings.push(`\`${command}\` says rolled back, but ${JSON.stringify(after.versions)} answer`)
    return said
  }

  /** Asks `health` until it agrees with the auditor, and returns whether all is well. */
  async checkHealth(): Promise<boolean> {
    const endMs = this.machine.nowMs() + noticeMs
    let outageSinceMs: number | undefined
    for (;;) {
      const askedAtMs = this.machine.nowMs()
      const { state, reasons = [] } = await this.machine.windlass(['health'])
      const { problems, signatures } = await this.look()
      const isWell = problems.length === 0
      const hasOutage = problems.some((problem) => problem.endsWith('does not answer'))
      outageSinceMs = hasOutage ? (outageSinceMs ?? this.machine.nowMs()) : undefined
      const isLast = askedAtMs > endMs || askedAtMs - (outageSinceMs ?? askedAtMs) >= outageMs
      const keepsCrashing =
        state === 'degraded' &&
        reasons.every(({ component }) => this.kills.filter((name) => name === component).length >= alarmingKills)
      const agrees = state === 'healthy' ? isWell : !isWell || this.isUnsettled || keepsCrashing
      if (!agrees && !isLast) {
        await this.machine.pause(askAgainMs)
        continue
      }
      const said = `${state}${reasons.map(({ reason }) => ` (${reason.split('\n')[0]})`).join('')}`
      const line = `\`health\` says ${said}, and the auditor that ${problems.join(', ') || 'all is well'}`
      this.#log(`  ${line}`)
      if (!agrees) this.findings.push(line)
      if (signatures > (this.#signaturesAtStop ?? signatures))
        this.findings.push('the validator has signed, although nobody started it by name')
      this.#isHealthy = isWell && state === 'healthy'
      return isWell && !this.isUnsettled
    }
  }

  /** A `start` without a name that has failed may have left some parts stopped. */
  #noteStarts(name: string | undefined, { exitCode, unverified = [] }: Said): void {
    const isLeft = (part: string) =>
      part === 'validator' || unverified.some(({ command }) => command.includes(`start ${part}`))
    if (name !== undefined) this.noteStart(name.replace(/-\d+$/, ''))
    else if (exitCode !== 0) this.isUnsettled = true
    else for (const other of ['api', ...services].filter((one) => !isLeft(one))) this.noteStart(other)
  }

  /** A deploy that exits with 0 runs the versions of the files, even if it is not verified. */
  #checkSuccess(command: string, { outcome }: Said, { problems, versions }: Sight): void {
    const deployed = command === 'up' || command === 'deploy' ? (['api', 'store'] as const) : []
    const outdated = deployed
      .filter((name) => versions[name] !== undefined && versions[name] !== this.machine.files[name].VERSION)
      .map((name) => `version ${versions[name]} of ${name} answers`)
    const faults = outcome === 'verified' ? [...problems, ...outdated] : outdated
    if (faults.length > 0) this.findings.push(`\`${command}\` says ${outcome}, but ${faults.join(', ')}`)
  }
}
