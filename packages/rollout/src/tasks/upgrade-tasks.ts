import { isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { firstLine } from '@windlass/interfaces/log-text'
import { outlookOf } from '../findings/subjects/upgrade-findings.ts'
import { HaltWatch } from '../intent/release/halt-watch.ts'
import { baseRelease, fitsRelease, hasBegun, type PreparedUpgrade } from '../records/prepared-upgrade.ts'
import { firstVotes, voteInWords } from '../watch/first-votes.ts'
import { actionContext } from './repair-tasks.ts'
import type { WatcherTask, Watching } from './watcher-task.ts'

const hourMs = 3_600_000

/** Warns of upgrades that need a person: every day, and as critical in the last three hours. */
export function upgradeWarnings(watching: Watching): WatcherTask {
  const { watch, clock, config } = watching
  let seenSinceMs = new Map<string, number>()
  return {
    name: 'upgrade warnings',
    everyMs: watch.everyMs,
    async run() {
      // The command at work may be a deploy that waits for the halt.
      if (watch.latest?.holder !== 'free') return seenSinceMs.clear()
      const { atMs, upgrades } = watch.latest
      const notices = upgrades?.notices ?? []
      seenSinceMs = new Map(notices.map(({ facts }) => [facts, seenSinceMs.get(facts) ?? atMs]))
      for (const notice of notices) {
        // `deploy --at-halt` leaves the lock free between its release, which may start the watcher, and the preparation.
        const hasLasted = atMs - (seenSinceMs.get(notice.facts) ?? atMs) >= config.afterSeconds * 1_000
        if (notice.remedy === undefined || !hasLasted) continue
        const isClose = notice.dueAtMs !== undefined && notice.dueAtMs - clock.nowMs() < 3 * hourMs
        const text = outlookOf(notice).join('\n')
        watch.remind({
          type: 'release',
          severity: isClose ? 'critical' : 'warning',
          title: `${notice.facts}.`,
          text,
        })
      }
    },
  }
}

/** Reports upgrades performed by other tools: first the planned height, then the first votes after it. */
export function foreignUpgrades({ watch, target, clock }: Watching): WatcherTask {
  return {
    name: 'upgrades by other tools',
    everyMs: watch.everyMs,
    async run(signal) {
      for (const chain of watch.latest?.chains ?? []) {
        const { component, spec, facts } = chain
        const [upgrade, tool] = [
          watch.state.foreignUpgrades[component],
          spec.custom?.upgradedBy ?? (spec.external && 'Its operator'),
        ]
        if (upgrade === undefined || tool === undefined) continue
        const { height, dueAtMs } = upgrade
        const title = `${tool} is to upgrade ${component} at height ${height}.`
        if (!watch.state.events.some((event) => event.title === title))
          watch.announce({
            type: 'release',
            severity: 'info',
            title,
            text: outlookOf({ facts: title, dueAtMs }).join(),
          })
        if (!facts.nodes.every((node) => node.state === 'answers' && node.status.height > height)) continue
        const votes = await firstVotes({ target, clock, signal }, [chain], height)
        delete watch.state.foreignUpgrades[component]
        watch.announce({
          type: 'release',
          severity: votes.every((vote) => vote.height !== undefined) ? 'info' : 'critical',
          title: `${component} has passed the upgrade at height ${height}.`,
          text: votes.map(voteInWords).join('\n'),
        })
      }
    },
  }
}

/** Performs the prepared upgrade when the chain halts, or resumes an interrupted one. */
export function preparedUpgrades(watching: Watching): WatcherTask {
  const { watch, words } = watching
  let followed: { readonly key: string; readonly halt: HaltWatch } | undefined
  return {
    name: 'prepared upgrade',
    everyMs: 2_000,
    async run(signal) {
      const prepared = watch.latest?.upgrades?.prepared
      if (prepared === undefined) return
      const { height, rendered } = prepared
      const key = JSON.stringify(prepared)
      // Nodes that exit at the halt cannot be asked again, so a second attempt must remember their height.
      if (followed?.key !== key) followed = { key, halt: new HaltWatch({ height, workloads: rendered.workloads }) }
      // The deploy code is loaded late because most watchers never need it, but before the halt so that the chain does
      // not wait.
      const { performUpgrade } = await import('./perform-upgrade.ts')
      if (!(await untilHalt(watching, { prepared, halt: followed.halt }, signal))) return
      try {
        await performUpgrade(watching, prepared, signal)
      } catch (error) {
        signal.throwIfAborted()
        const isLocked = isCodedError(error, 'ROLLOUT_LOCKED')
        // The lock of a killed watcher expires by itself.
        const lease = watch.latest?.holder
        if (isLocked && lease !== 'free' && lease?.holder === actionContext(watching, signal).holder) return
        watch.remind({
          type: 'release',
          severity: 'critical',
          title: `The upgrade at height ${height} ${isLocked ? 'has to wait' : 'cannot be performed'}.`,
          text: `${firstLine(describeError(error).message)}\nThe watcher keeps trying.\nNext: ${words.windlass('deploy')}`,
        })
      }
    },
  }
}

/** Waits for the halt. Returns false if the upgrade is changed, cancelled or impossible; `upgradeWarnings` reports the reason. */
async function untilHalt(
  { watch, target, clock }: Watching,
  { prepared, halt }: { readonly prepared: PreparedUpgrade; readonly halt: HaltWatch },
  signal: AbortSignal,
): Promise<boolean> {
  const key = JSON.stringify(prepared)
  // The loop is bounded, because an AbortSignal retains every signal derived from it and would grow for days.
  for (let looks = 0; looks < 1_000; looks++) {
    const { upgrades, releases = [], observation } = watch.latest ?? {}
    if (observation === undefined || JSON.stringify(upgrades?.prepared) !== key) return false
    if (hasBegun(prepared, releases)) return true
    const base = baseRelease(releases)
    if (base === undefined || !fitsRelease(prepared, base.rendered)) return false
    if ((await halt.look({ target, clock, signal }, observation)).state === 'pass') return true
    await clock.sleep({ ms: halt.pauseMs, signal })
  }
  return false
}
