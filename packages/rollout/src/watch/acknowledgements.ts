import type { Alarm, WatchEvent } from '@windlass/interfaces/watcher-report'
import { type IncidentChange, type IncidentLook, presentTitle } from './incidents.ts'
import type { WatchState } from './watch-state.ts'

type Incident = IncidentChange['incident']

/** How long a reminder stays open after its task last saw the cause. */
const remindedMs = 2 * 60_000
const repeatMs = 24 * 3_600_000

/** Suppresses messages about acknowledged alarms until the acknowledgement expires or the alarm gets worse. */
export class Acknowledgements {
  readonly #state: WatchState
  /** Holds when the reason of each reminder was last seen, by its title. */
  readonly #reminders = new Map<string, number>()

  constructor(state: WatchState) {
    this.#state = state
  }

  /** Lists the incidents and the reminders that are not over. */
  alarms(nowMs: number): readonly Alarm[] {
    const { events, incidents, acknowledged } = this.#state
    const reminders = [...this.#reminders]
      .filter(([, seenAtMs]) => nowMs - seenAtMs < remindedMs)
      .flatMap(([title]) => events.findLast((event) => event.title === title) ?? [])
    return [...incidents.open, ...reminders].map((alarm) => ({
      id: alarm.id,
      title: presentTitle(alarm),
      acknowledgedUntilMs: acknowledged.find(({ id }) => id === alarm.id)?.untilMs,
    }))
  }

  /** Acknowledges an open alarm, or changes the time of its acknowledgement. */
  add(id: string, untilMs: number): void {
    const { acknowledged, incidents } = this.#state
    const known = acknowledged.find((one) => one.id === id)
    const incident = incidents.open.find((one) => one.id === id)
    if (known) known.untilMs = untilMs
    else acknowledged.push({ id, untilMs, signs: incident && signsOf(incident) })
  }

  /** Says whether a reminder is to be sent: once a day, with a new severity, and at the end of its acknowledgement. */
  isReminderDue({ title, severity }: Pick<WatchEvent, 'title' | 'severity'>, nowMs: number): boolean {
    const { events, acknowledged } = this.#state
    this.#reminders.set(title, nowMs)
    const last = events.findLast((event) => event.title === title && event.severity === severity)
    if (last === undefined) return true
    return nowMs > (acknowledged.find(({ id }) => id === last.id)?.untilMs ?? last.atMs + repeatMs)
  }

  /** Returns the incident changes from one poll that need a notification, plus incidents whose acknowledgement has expired. */
  unacknowledged(
    changes: readonly IncidentChange[],
    look: Pick<IncidentLook, 'atMs' | 'troubles'>,
  ): readonly IncidentChange[] {
    const state = this.#state
    const due = changes.flatMap((change) => this.#sift(change, look.atMs) ?? [])
    for (const { id, untilMs, isUntold } of state.acknowledged.filter((one) => one.untilMs <= look.atMs)) {
      const incident = state.incidents.open.find((one) => one.id === id)
      const troubles = look.troubles.filter(({ key }) => incident?.members.some((member) => member.key === key))
      if (incident && troubles.length > 0) {
        incident.repeatedAtMs = look.atMs
        due.push({ type: isUntold ? 'problem' : 'lasts', incident, troubles })
        this.#end(id)
      } else if (!incident && look.atMs - untilMs > repeatMs) this.#end(id)
    }
    return due
  }

  #sift(change: IncidentChange, nowMs: number): IncidentChange | undefined {
    const { type, incident } = change
    const { acknowledged, incidents } = this.#state
    if (type === 'problem') {
      const ofEarlier = acknowledged
        .filter(({ id, untilMs }) => untilMs > nowMs && !incidents.open.some((one) => one.id === id))
        .find(({ signs }) => signsOf(incident).every((sign) => signs?.includes(sign)))
      if (ofEarlier === undefined) return change
      Object.assign(ofEarlier, { id: incident.id, isUntold: true })
      return undefined
    }
    const own = acknowledged.find(({ id }) => id === incident.id)
    if (own === undefined) return change
    if (type === 'lasts' || type === 'remains') return undefined
    if (type === 'over') return own.isUntold ? undefined : change
    this.#end(own.id)
    return own.isUntold ? { ...change, type: 'problem' } : change
  }

  #end(id: string): void {
    this.#state.acknowledged = this.#state.acknowledged.filter((one) => one.id !== id)
  }
}

/**
 * Returns the symptoms that identify an incident. A recurrence with no new symptoms is the same alarm. Member keys include the
 * severity.
 */
function signsOf({ members, faults }: Incident): string[] {
  return [...members.map(({ key }) => key), ...faults.map(({ replica, kind }) => `${replica} ${kind}`)]
}
