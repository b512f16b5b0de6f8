import { evidenceLines } from '@windlass/interfaces/alert-text'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { Watch } from '@windlass/rollout/watch'
import type { FollowedAlert } from '@windlass/rollout/watch-state'
import type { ListedAlert } from './alert-messages.ts'

/** The limit applies separately to the alerts with and without an open condition, so that a flood displaces no low balance. */
const maxFollowed = 200
/** A block that is older counts as final. */
const finalAfterMs = 2 * 3_600_000

/** Follows the sent alerts of one detector, and announces their end: a recovery, or a reorganisation of the chain. */
export class FollowedAlerts {
  readonly #watch: Watch
  readonly #component: string

  constructor(watch: Watch, component: string) {
    this.#watch = watch
    this.#component = component
  }

  get #all(): FollowedAlert[] {
    return this.#watch.state.followedAlerts[this.#component] ?? []
  }

  set #all(alerts: FollowedAlert[]) {
    this.#watch.state.followedAlerts[this.#component] = alerts
  }

  get awaitsRecovery(): boolean {
    return this.#all.some(hasOpenCondition)
  }

  /** Starts to follow the alerts that a message stands for. */
  add({ id, atMs, severity, title, alert }: WatchEvent, alerts: readonly ListedAlert[]): void {
    const isOnlyConditions = alerts.every(
      ({ detector, conditions = [], matches = [] }) => detector === 'monitor' && matches.length <= conditions.length,
    )
    const added = alerts.flatMap(({ hash, source, blockHash, blockNumber, timestamp, summary, conditions = [] }) => {
      if (!blockHash) return []
      return {
        message: { id, atMs, severity, title, alert },
        hash,
        source,
        blockHash,
        height: summary?.blocks?.to ?? Number(blockNumber),
        blockTimeSeconds: timestamp,
        conditions: Object.fromEntries(conditions.map((condition) => [condition, null])),
        isOnlyConditions,
        isAlone: alert?.matches === 1,
      }
    })
    const groups = Map.groupBy([...this.#all, ...added], hasOpenCondition)
    this.#all = [...groups.values()].flatMap((group) => group.slice(-maxFollowed))
  }

  /** Returns the recent blocks that may have left the chain: those of recoveries, and of alerts that are no longer listed. */
  doubtfulBlocks(listed: readonly ListedAlert[], nowMs: number): string[] {
    const present = new Set(listed.map(({ blockHash }) => blockHash))
    const recent = this.#all
      .flatMap(({ blockHash, message: { atMs }, conditions }) => [{ blockHash, atMs }, ...Object.values(conditions)])
      .flatMap((block) => (block !== null && nowMs - block.atMs < finalAfterMs ? block.blockHash : []))
    return [...new Set(recent)].filter((hash) => !present.has(hash))
  }

  /** Returns the blocks whose transactions are now listed in another one. A restarted detector no longer knows these. */
  replacedBlocks(listed: readonly ListedAlert[]): string[] {
    const blocks = new Map(listed.map(({ hash, source, blockHash }) => [`${source} ${hash}`, blockHash]))
    const moved = this.#all.filter(
      ({ hash, source, blockHash }) => (blocks.get(`${source} ${hash}`) ?? blockHash) !== blockHash,
    )
    return moved.map(({ blockHash }) => blockHash)
  }

  /** Announces the alerts and recoveries whose blocks have left the chain, and returns the hashes of these alerts. */
  withdraw(undoneBlocks: ReadonlySet<string>): string[] {
    const undone = this.#all.filter(({ blockHash }) => undoneBlocks.has(blockHash))
    this.#all = this.#all.filter((followed) => !undone.includes(followed))
    for (const alerts of byMessage(undone)) {
      const [{ message, isAlone }] = alerts
      const title = `${isAlone ? 'Undone' : 'Partly undone'} by a reorganisation: ${message.title}`
      const hashes = alerts.map(({ hash }) => hash).join(', ')
      const text = `A transaction that is mined again raises a new alert. No longer in its block: ${hashes}`
      this.#announceEnd(message, { title, text, isResolved: isAlone })
    }
    for (const followed of this.#all) this.#reopen(followed, undoneBlocks)
    return undone.map(({ hash }) => hash)
  }

  #reopen(followed: FollowedAlert, undoneBlocks: ReadonlySet<string>): void {
    const reopened = Object.entries(followed.conditions).filter(
      ([, block]) => block && undoneBlocks.has(block.blockHash),
    )
    if (reopened.length === 0) return
    for (const [condition] of reopened) followed.conditions[condition] = null
    const { id: incident, severity, title, alert } = followed.message
    const text = 'A reorganisation has undone the recovery.'
    this.#watch.announce({ type: 'alert', severity, title, text, alert, incident })
  }

  /** Announces the recoveries among the entries of a detector's list, for the alerts before them. */
  recover(listed: readonly ListedAlert[], nowMs: number): void {
    for (const entry of listed) {
      const { recovery, blockHash, explanation } = entry
      if (recovery === undefined || !blockHash) continue
      const ended = this.#all.filter(
        (alert) =>
          alert.conditions[recovery.condition] === null && alert.source === entry.source && isBefore(alert, entry),
      )
      for (const { conditions } of ended) conditions[recovery.condition] = { blockHash, atMs: nowMs }
      for (const [{ message, isOnlyConditions }] of byMessage(ended)) {
        const isOpen = this.#all.some((other) => other.message.id === message.id && hasOpenCondition(other))
        const text = [`The alert was: ${message.title}`, ...evidenceLines(entry)].join('\n')
        this.#announceEnd(message, {
          title: `${this.#component}: ${explanation}`,
          text,
          isResolved: isOnlyConditions && !isOpen,
        })
      }
    }
  }

  /** Sends the end to the receivers of a message. A pager's incident stays open while other parts of the message still hold. */
  #announceEnd(
    { id, alert }: FollowedAlert['message'],
    { title, text, isResolved }: { readonly title: string; readonly text: string; readonly isResolved: boolean },
  ): void {
    const incident = isResolved ? id : undefined
    this.#watch.announce({
      type: 'over',
      severity: 'info',
      title,
      text,
      incident,
      alert: alert && { ...alert, matches: 0 },
    })
  }
}

/** Compares two blocks by height and by time, because heights start again when a chain is reset. */
function isBefore(alert: FollowedAlert, { timestamp, blockNumber }: ListedAlert): boolean {
  const { height, blockTimeSeconds = timestamp } = alert
  return height < Number(blockNumber) && blockTimeSeconds <= timestamp
}

function hasOpenCondition({ conditions }: FollowedAlert): boolean {
  return Object.values(conditions).includes(null)
}

function byMessage(alerts: readonly FollowedAlert[]): [FollowedAlert, ...FollowedAlert[]][] {
  return [...Map.groupBy(alerts, ({ message }) => message.id).values()] as [FollowedAlert, ...FollowedAlert[]][]
}
