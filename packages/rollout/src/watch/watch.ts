import { firstLine } from '@windlass/interfaces/log-text'
import {
  type Acknowledgement,
  type Alarm,
  keptHours,
  type WatchEvent,
  type WatchReport,
} from '@windlass/interfaces/watcher-report'
import type { CommandWords } from '../findings/advice.ts'
import { findProblems, unseenParts } from '../findings/find-problems.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import type { Action } from '../records/action-history.ts'
import type { Release } from '../records/release.ts'
import { absenceCause, isReboot } from './absence.ts'
import { Acknowledgements } from './acknowledgements.ts'
import { addFigures, figuresBetween } from './figures.ts'
import { failedForeignUpgrades, followForeignUpgrades } from './foreign-upgrades.ts'
import { followIncidents, type IncidentChange, presentTitle } from './incidents.ts'
import { keyChanges } from './key-changes.ts'
import { LastingMisses } from './lasting-misses.ts'
import { hasFailed, releaseEvent } from './release-event.ts'
import { withRemembered } from './remembered.ts'
import { SyncProgress } from './sync-progress.ts'
import {
  componentsUnderChange,
  deadNode,
  dependsOn,
  engineOutage,
  hiddenTroubles,
  servingText,
  type Trouble,
  troublesIn,
} from './troubles.ts'
import type { FigureRows, WatchState } from './watch-state.ts'

export type NewEvent = Omit<WatchEvent, 'id' | 'atMs'>

export interface WatchOptions {
  readonly state: WatchState
  readonly figures: FigureRows
  readonly words: CommandWords
  /** The components that each one needs or calls. */
  readonly uses: Readonly<Record<string, readonly string[]>>
  /** How long a problem must last before it is reported. */
  readonly afterMs: number
  readonly nowMs: () => number
  /** The machine's boot time. Set only for a stack on one machine. */
  readonly machineBootedAtMs?: number | undefined
  /** Called with each event that needs a notification. */
  readonly send: (message: WatchEvent) => void
}

const minuteMs = 60_000
const mostEvents = 1_000
export const longestTitle = 300
const longestText = 2_600
const namedTroubles = 4
/** A watcher that was away for longer has missed a heartbeat. */
const missedMs = minuteMs
/** Time for everything to start after a reboot. */
const bootMs = 3 * minuteMs

/** Turns release snapshots into events, messages and metrics. Its only side effects are updating its own state and calling `send`. */
export class Watch {
  readonly state: WatchState
  readonly figures: FigureRows
  /** The polling interval. */
  readonly everyMs: number
  readonly #options: WatchOptions
  readonly #found = new Map<string, { readonly troubles: readonly Trouble[]; readonly notes: readonly string[] }>()
  readonly #acknowledgements: Acknowledgements
  readonly #syncs = new SyncProgress()
  readonly #misses = new LastingMisses()
  #restarts = new Map<string, { readonly restarts: number; readonly endedAtMs: number | undefined }>()
  /** The ids of the open incidents whose cause has ended, or is in the hands of a command that may have repaired it. */
  #unseen: ReadonlySet<string> = new Set()
  #latest: ReleaseSnapshot | undefined
  #actions: readonly Action[] = []
  #bootedByMs = 0

  constructor(options: WatchOptions) {
    this.#options = options
    this.state = options.state
    this.#acknowledgements = new Acknowledgements(options.state)
    this.figures = options.figures
    this.everyMs = Math.min(15_000, options.afterMs / 2)
  }

  /** The last snapshot. */
  get latest(): ReleaseSnapshot | undefined {
    return this.#latest
  }

  /**
   * Replaces the results of one periodic task of the watcher. `troubles` count like the findings of `health`, and
   * `notes` say what the task could not observe.
   */
  setFound(task: string, troubles: readonly Trouble[], notes: readonly string[] = []): void {
    this.#found.set(task, { troubles, notes })
  }

  /** Keeps an event without sending it. */
  record({ title, text, ...rest }: NewEvent): WatchEvent {
    const atMs = this.#options.nowMs()
    const event = { id: this.#newId(), atMs, ...rest, title: cut(title, longestTitle), text: cut(text, longestText) }
    const { events } = this.state
    // Decoded matches can be large, and the detector keeps them.
    events.push(event.matches === undefined ? event : { ...event, matches: undefined })
    // Events from a crash loop must not evict all other events.
    if (events.length > mostEvents)
      events.splice(
        Math.max(
          0,
          events.slice(0, -100).findIndex(({ type }) => type === 'restart'),
        ),
        1,
      )
    return event
  }

  /** Keeps an event and sends it. */
  announce(event: NewEvent): WatchEvent {
    const message = this.record(event)
    this.#options.send(message)
    return message
  }

  /** Sends a reminder about an ongoing problem, unless it was sent within the last day or is acknowledged. */
  remind(event: NewEvent): void {
    const stored = { ...event, title: cut(event.title, longestTitle) }
    if (this.#acknowledgements.isReminderDue(stored, this.#options.nowMs())) this.announce(event)
  }

  /** Holds back the messages about one alarm, and returns it; `undefined` if it is not open. */
  acknowledge({ id, forMs, by }: Acknowledgement): Alarm | undefined {
    const nowMs = this.#options.nowMs()
    const alarm = this.#acknowledgements.alarms(nowMs).find((one) => one.id === id)
    if (alarm === undefined) return undefined
    const untilMs = nowMs + forMs
    this.#acknowledgements.add(id, untilMs)
    const title = `Acknowledged until ${timeText(untilMs)}: ${alarm.title}`
    this.announce({ type: 'watcher', severity: 'info', title, text: `By ${by}. It returns earlier if it gets worse.` })
    return { ...alarm, acknowledgedUntilMs: untilMs }
  }

  look(taken: ReleaseSnapshot): void {
    const snapshot = withRemembered(this.state, this.#syncs.follow(taken))
    const { uses, afterMs, words } = this.#options
    const { atMs, gaps } = snapshot
    if (this.#latest === undefined) this.#noteStart(snapshot)
    this.#latest = snapshot
    this.state.aliveAtMs = atMs
    this.state.wasShutDown = undefined
    addFigures(this.figures, snapshot)
    this.#noteRelease(snapshot)
    for (const message of keyChanges(this.state.keys, snapshot.validators?.keys ?? [], words)) this.announce(message)
    const seen = [...this.#noteRestarts(snapshot), ...troublesIn(snapshot, words)]
    if (seen.length === 0) this.#bootedByMs = 0
    else seen.unshift(...engineOutage(snapshot, afterMs, words))
    const isCommanded = atMs < this.#bootedByMs ? () => true : componentsUnderChange(snapshot, this.#actions, uses)
    const upgrading = followForeignUpgrades(this.state.foreignUpgrades, snapshot)
    const isChanged = (component: string | undefined) =>
      isCommanded(component) || upgrading.some((chain) => dependsOn(uses, component ?? '', chain))
    const failed = failedForeignUpgrades(this.state.foreignUpgrades, snapshot)
    const escalated = (trouble: Trouble): Trouble =>
      trouble.fault?.kind === 'down' && failed.includes(trouble.component ?? '')
        ? { ...trouble, isCritical: true, urgency: 'urgent' }
        : trouble
    const others = [...this.#found.values()].flatMap(({ troubles }) => troubles)
    const unexcused = [...seen.map(escalated), ...others].filter(
      ({ component, urgency }) => urgency === 'urgent' || !isChanged(component),
    )
    const troubles = [...unexcused, ...this.#misses.follow(snapshot, words)]
    const hidden = hiddenTroubles(snapshot, troubles)
    const changes = followIncidents(this.state.incidents, {
      atMs,
      troubles,
      hidden,
      isSuppressed: (component) => gaps.length > 0 || isChanged(component),
      uses,
      afterMs,
      everyMs: this.everyMs,
      newId: () => this.#newId(),
    })
    const unseen = this.state.incidents.open.filter(
      ({ members }) => !members.some(({ key }) => hidden.has(key) || troubles.some((one) => one.key === key)),
    )
    if (gaps.length === 0) this.#unseen = new Set(unseen.map(({ id }) => id))
    const due = this.#acknowledgements.unacknowledged(changes, { atMs, troubles })
    const held = changes.filter((change) => !due.some(({ incident }) => incident === change.incident))
    for (const change of held) this.record(messageOf(change, snapshot))
    for (const change of due) this.announce(messageOf(change, snapshot))
  }

  /** Records newly finished actions, such as restarts and restores. `actions` must be sorted oldest first. */
  noteActions(actions: readonly Action[]): void {
    this.#actions = actions
    const ended = actions.filter(({ finishedAtMs = 0 }) => finishedAtMs >= this.state.sinceMs)
    const idOf = ({ number, createdAtMs }: Action) => `${number} ${createdAtMs}`
    for (const action of ended.slice(ended.findIndex((one) => idOf(one) === this.state.action) + 1)) {
      const { number, what, status, by } = action
      const severity = status === 'done' ? 'info' : 'warning'
      this.record({ type: 'action', severity, title: `Action ${number} is ${status}: ${what}.`, text: `By ${by}.` })
      this.state.action = idOf(action)
    }
  }

  report(hours: number): WatchReport {
    const snapshot = this.#latest
    const unasked = (snapshot ? findProblems(snapshot) : []).filter(({ cause }) => cause === 'not-seen')
    const notes = [
      ...(snapshot ? unseenParts(snapshot, 'the watcher') : []),
      ...unasked.map(({ facts }) => `not seen: ${facts}`),
      ...[...this.#found.values()].flatMap((found) => found.notes),
    ]
    const nowMs = this.#options.nowMs()
    const open = this.state.incidents.open.filter(({ id }) => !this.#unseen.has(id)).map(presentTitle)
    return { ...reportOf(this, nowMs, hours), open, alarms: [...this.#acknowledgements.alarms(nowMs)], notes }
  }

  /**
   * Returns a new id. It includes the time of the first run, so that a watcher that has lost its state repeats no id.
   */
  #newId(): string {
    return `${this.state.sinceMs.toString(36)}-${++this.state.lastId}`
  }

  /** Records a clean shutdown. The next start reports the downtime, unless a Windlass command caused it. */
  noteStop(by: 'command' | 'system'): void {
    const { atMs } = this.record({ type: 'watcher', severity: 'info', title: 'The watcher was stopped.', text: '' })
    // Before the first poll, earlier downtime has not been reported yet, so do not overwrite it.
    if (this.#latest === undefined) return
    this.state.aliveAtMs = by === 'system' ? atMs : undefined
    this.state.wasShutDown = true
  }

  #noteStart(snapshot: ReleaseSnapshot): void {
    const { atMs } = snapshot
    const { aliveAtMs, wasShutDown } = this.state
    const hasRebooted = isReboot(this.state, snapshot, this.#options.machineBootedAtMs)
    if (hasRebooted) this.#bootedByMs = atMs + bootMs
    if (aliveAtMs === undefined) {
      this.record({ type: 'watcher', severity: 'info', title: 'The watcher has started.', text: '' })
      return
    }
    const away = `from ${timeText(aliveAtMs)} to ${timeText(atMs)}`
    const event = {
      type: 'watcher',
      severity: 'warning',
      title: hasRebooted ? `Everything was down ${away}, and is starting again.` : `The watcher was down ${away}.`,
      text: [absenceCause(this.state, hasRebooted), `Next: ${this.#options.words.windlass('health')}`].join('\n'),
    } as const
    if (hasRebooted || atMs - aliveAtMs > missedMs + (wasShutDown ? 0 : this.everyMs)) this.announce(event)
    else this.record(event)
  }

  /** The number of the newest release that the watcher has seen end; `NaN` if there is none. */
  get lastRelease(): number {
    return Number.parseInt(this.state.release ?? '', 10)
  }

  /** Announces releases that failed and were superseded between two polls, and therefore opened no incident. */
  noteMissedReleases(releases: readonly Release[]): void {
    const missed = releases
      .filter(({ number, status }) => number > this.lastRelease && status !== 'running')
      .slice(0, -1)
    for (const release of missed.filter(hasFailed)) this.announce(releaseEvent(release, this.#options.words))
  }

  #noteRelease({ releases = [], atMs, verdict }: ReleaseSnapshot): void {
    const idOf = ({ number, createdAtMs }: (typeof releases)[number]) => `${number} ${createdAtMs}`
    const newest = releases.findLast(({ status }) => status !== 'running')
    if (newest === undefined || idOf(newest) === this.state.release) return
    this.state.release = idOf(newest)
    if ((newest.finishedAtMs ?? 0) < this.state.sinceMs) return
    const event = releaseEvent(newest, this.#options.words, verdict)
    // The message about a power loss already covers the release that resumes after it.
    const isBoot =
      atMs < this.#bootedByMs && this.state.events.findLast(({ type }) => type === 'watcher')?.severity === 'warning'
    // A watcher that `down` has stopped learns of that only when the stack starts again.
    const isOutdated = newest.status === 'removed' && newest !== releases.at(-1)
    // A failure may be mended before it has lasted long enough for an incident.
    if (hasFailed(newest) || (event.severity === 'info' && !isBoot && !isOutdated)) this.announce(event)
    else this.record(event)
  }

  /** Records an event for each restarted replica, and returns the restarts of chain nodes as problems. */
  #noteRestarts({ observation, chains = [] }: ReleaseSnapshot): readonly Trouble[] {
    if (observation === undefined) return []
    const all = observation.resources.flatMap(({ component, replicas }) =>
      replicas.map((replica) => ({ component, replica })),
    )
    const restarted = all.filter(({ replica: { name, restarts, lastEnd } }) => {
      const before = this.#restarts.get(name)
      // A restart by a command does not change `lastEnd`, and is therefore not reported.
      return before !== undefined && restarts > before.restarts && lastEnd?.atMs !== before.endedAtMs
    })
    this.#restarts = new Map(
      all.map(({ replica: { name, restarts, lastEnd } }) => [name, { restarts, endedAtMs: lastEnd?.atMs }]),
    )
    return restarted.flatMap(({ component, replica }) => {
      const text = replica.lastEnd ? `It ${firstLine(replica.lastEnd.detail)}` : ''
      this.record({ type: 'restart', severity: 'warning', title: `${replica.name} was started again.`, text })
      return chains.some((chain) => chain.component === component)
        ? deadNode(component, replica, this.#options.words)
        : []
    })
  }
}

/** Returns what a watcher has stored about the last hours. */
export function reportOf(
  { state, figures }: Pick<Watch, 'state' | 'figures'>,
  toMs: number,
  hours: number,
): WatchReport {
  const fromMs = toMs - hours * 60 * minuteMs
  return {
    fromMs,
    toMs,
    events: state.events.filter(({ atMs }) => atMs >= fromMs),
    ...figuresBetween(figures, Math.max(fromMs, toMs - keptHours * 60 * minuteMs), toMs),
    open: state.incidents.open.map(presentTitle),
    notes: [],
  }
}

const prefixes = {
  problem: '',
  worse: 'Worse: ',
  further: 'Another fault: ',
  remains: 'The cause is gone, but not this: ',
  lasts: 'Still not over: ',
}

function messageOf({ type, incident, troubles }: IncidentChange, snapshot: ReleaseSnapshot): NewEvent {
  const { id, title, isCritical, sinceMs, quietSinceMs = snapshot.atMs, returns, repairs } = incident
  if (type === 'over') {
    const again = returns > 0 ? [`It came back ${returns === 1 ? 'once' : `${returns} times`}.`] : []
    const text = [
      `From ${timeText(sinceMs)} to ${timeText(quietSinceMs)}.`,
      ...again,
      ...repairs,
      servingText(snapshot),
    ]
    return { type, severity: 'info', title: `Over: ${title}`, text: text.join('\n'), incident: id }
  }
  const lead =
    (type === 'worse' || type === 'lasts' ? troubles.find((trouble) => trouble.isCritical) : undefined) ?? troubles[0]
  const listed = troubles.filter((trouble) => trouble !== lead && (!trouble.isEffect || trouble.isCritical))
  const others = [...new Set(listed.map(({ facts }) => facts))].filter((facts) => facts !== lead?.facts)
  const text = [
    `Likely cause: ${lead?.likely}`,
    servingText(snapshot),
    `Next: ${lead?.next}`,
    `Since ${timeText(sinceMs)}.${returns > 0 ? ' It has happened before within the hour.' : ''}`,
    ...others.slice(0, namedTroubles).map((facts) => `Also: ${cut(facts, longestTitle)}`),
    ...(others.length > namedTroubles ? [`And ${others.length - namedTroubles} more.`] : []),
  ]
  return {
    type: type === 'problem' ? type : 'worse',
    severity: isCritical ? 'critical' : 'warning',
    title: `${prefixes[type]}${lead?.facts ?? title}`,
    text: text.join('\n'),
    incident: id,
  }
}

/** `2026-03-01 13:21 UTC` */
export function timeText(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/** Truncates text to `length` UTF-16 code units without splitting a surrogate pair. */
export function cut(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1).replace(/[\ud800-\udbff]$/, '')}…`
}
