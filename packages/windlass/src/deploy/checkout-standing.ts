import type { CommandWords } from '@windlass/rollout/advice'
import { readHistory } from '@windlass/rollout/history'
import { runsJob } from '@windlass/rollout/job-runs'
import { migratorsOf } from '@windlass/rollout/may-migrate'
import type { Precaution, PrecautionFacts } from '@windlass/rollout/release-context'
import { type Commit, commitText } from '@windlass/rollout/release-details'
import type { CommandContext } from '../command.ts'
import { type CommitRelation, relationOfCommit } from '../load/git-commit.ts'
import type { Running } from '../load/running-release.ts'
import { confirmRisk } from './confirm-risk.ts'

/** Says where the commit of the running release lies, seen from this checkout. */
export interface CheckoutStanding {
  readonly running: Commit
  readonly relation: CommitRelation
}

/** Compares the checkout around a file with the running release. Returns `undefined` if either has no commit. */
export async function checkoutStanding(
  file: string | undefined,
  { release }: Running,
  context: CommandContext,
): Promise<CheckoutStanding | undefined> {
  if (file === undefined || release === undefined) return undefined
  const running = release.details?.commit
  if (running === undefined) return undefined
  const relation = await relationOfCommit(running.hash, file, context)
  return relation && { running, relation }
}

const relationsInWords = {
  ahead: 'is ahead of this checkout',
  diverged: 'is not in the history of this checkout',
  unknown: 'is unknown to this checkout',
} as const

/** Says that a checkout lacks the running commit, or returns `undefined` if it has it. */
export function lackingCommitText({ running, relation }: CheckoutStanding): string | undefined {
  if (relation === 'included') return undefined
  return `The running ${commitText({ ...running, hasEdits: false })} (${running.subject}) ${relationsInWords[relation]}.`
}

/** Asks before a checkout that is provably older undoes the commits that it lacks. Throws `WINDLASS_DECLINED`. */
export function confirmOlderCheckout(
  standing: CheckoutStanding,
  deploy: { readonly commit: Commit | undefined; readonly yes: boolean; readonly words: CommandWords },
  context: CommandContext,
): Precaution {
  return async (facts) => {
    const { plan, releases, isDryRun, say } = facts
    const lacking = lackingCommitText(standing)
    if (lacking === undefined || plan.operations.every(({ kind }) => kind === 'gate')) return
    if (standing.relation !== 'ahead' && !(await undoesRelease(facts, deploy.commit))) return
    const migrations = [...migratorsOf(facts).values()]
      .filter(({ kind, resource }) => kind === 'job' && runsJob(plan, resource.component, releases))
      .map(({ resource }) => resource.component)
    const effect = migrations.length > 0 ? `, and runs this checkout's ${migrations.join(', ')} on the newer data` : ''
    const warning = `${lacking} This deploy undoes its changes${effect}. Run \`git pull\` first. To go back on purpose, use \`${deploy.words.windlass('rollback')}\`, which repeats no migration.`
    if (isDryRun) return say(warning)
    const remedy = 'Run `git pull`, and deploy again.'
    await confirmRisk({ warning, question: 'Deploy this checkout anyway?', remedy }, deploy.yes, context)
  }
}

/** A shallow clone knows no earlier commit, and an amended one has left the history. So only the releases can show a step back. */
async function undoesRelease(facts: PrecautionFacts, commit: Commit | undefined): Promise<boolean> {
  const { changeContext, current: running } = facts
  if (running === undefined) return false
  const stored = { records: changeContext.target.records, signal: changeContext.signal }
  const { releases } = await readHistory({ ...stored, known: facts.releases })
  const firstWith = (hash: string | undefined) => releases.findIndex((one) => one.details?.commit?.hash === hash)
  const [own, ofRunning] = [firstWith(commit?.hash), firstWith(running.details?.commit?.hash)]
  return own >= 0 && own < ofRunning
}
