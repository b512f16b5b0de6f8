import { existsSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import type { Answers } from '@windlass/dashboard/answers'
import type { AskDetector } from '@windlass/dashboard/detector-reader'
import { releaseSource } from '@windlass/dashboard/release-source'
import { startDashboard } from '@windlass/dashboard/start-dashboard'
import { isCodedError } from '@windlass/errors/coded-error'
import { findPortHolder } from '@windlass/local/port-holder'
import { writeDecision } from '@windlass/rollout/traffic-decision'
import type { Stack } from '@windlass/stack/stack'
import { isGoodDrill } from '@windlass/target/drill'
import { drillText, readDrills } from '../../backups/drills.ts'
import type { CommandContext } from '../../command.ts'
import { commandWords } from '../../load/command-words.ts'
import { pageRecord } from '../../load/page-record.ts'
import { stackFileHere } from '../../load/stack-file.ts'
import { runningStack } from '../../load/wanted-stack.ts'
import { callDetector } from '../../operate/call-detector.ts'
import { watchReport } from '../../operate/call-watcher.ts'
import { nextSteps } from '../../operate/next-steps.ts'
import { currentUser } from '../../operate/procedure.ts'
import type { OpenedTarget } from '../../target/opened-target.ts'
import { CommandActions, type PageFlags } from './command-actions.ts'

export type ClusterRows = Answers['clusters']['answer']

/** The page at its address, until it is disposed of. */
export interface ServedPage extends AsyncDisposable {
  readonly url: string
}

/** Serves the page about the release of `target`. */
export async function servePage(options: {
  readonly target: OpenedTarget
  /** The stack file that selected the release, if there is one. */
  readonly stack?: Stack | undefined
  readonly flags: PageFlags
  /** The state of all clusters, if the environment spans several. */
  readonly clusters?: ((signal: AbortSignal) => Promise<ClusterRows>) | undefined
  /** The header with the key for the detectors, if they require one. It never reaches the browser. */
  readonly authorization: Readonly<Record<string, string>>
  /** The port to listen on; 0 selects a free port. */
  readonly port: number
  readonly context: CommandContext
}): Promise<ServedPage> {
  const { target, stack, flags, authorization, port, context } = options
  const signal = context.interruption.drain
  const isLocal = target.place === undefined
  const words = (command: string, file?: string) => {
    const isAboutFile = command === 'plan' || command === 'deploy'
    const own = isAboutFile ? flags.described : flags.running
    // A colleague's file is on another machine.
    const selected = file !== undefined && existsSync(file) ? { ...own, file: relative(context.directory, file) } : own
    return commandWords(selected, undefined, context).windlass(command)
  }
  const actions = new CommandActions({ flags, context, words, records: target.records })
  const askDetector: AskDetector = ({ component, ordinal, name }, request, ended) => {
    const headers = { ...authorization, 'content-type': 'application/json' }
    const sent = { ...request, headers, needsReaderKey: true }
    return callDetector({ target, component, ordinal, name, signal: ended, request: sent })
  }
  const source = releaseSource({
    target,
    described: stack,
    projectDirectories: [
      context.directory,
      dirname(resolve(context.directory, flags.described.file ?? stackFileHere(context) ?? 'windlass.yaml')),
    ],
    allowsChanges: flags.allowChanges,
    task: async () => actions.task,
    askDetector,
    refuseUnlessAllowed: () => actions.refuseUnlessAllowed(),
    answers: {
      plan: (action) => actions.plan(action),
      run: ({ action, plan }) => actions.start(action, plan),
      // A decision is not run as an action: only one action runs at a time, and the deploy that awaits the decision may
      // be one.
      async decide(decision, ended) {
        actions.refuseUnlessAllowed()
        await writeDecision({ records: target.records, signal: ended }, { ...decision, by: currentUser() })
      },
      async access(_, ended) {
        const running = isLocal ? await runningStack(target.records, ended) : undefined
        if (running === undefined) return []
        return (await nextSteps(running, (await target.observe({ signal: ended })).resources, ended)).chains
      },
      events: ({ hours }) =>
        watchReport(target, hours, context).catch((error: unknown) => {
          if (isCodedError(error, 'WINDLASS_NO_WATCHER')) return null
          throw error
        }),
      edits: async () => {
        const { undeployedEdits } = await import('../../deploy/undeployed-edits.ts')
        return (await undeployedEdits(flags.described, target, context)).files
      },
      clusters: async (_, ended) => (await options.clusters?.(ended)) ?? [],
      drills: async (_, ended) =>
        (await readDrills(target.records, ended)).map((one) => ({
          ...one,
          isGood: isGoodDrill(one),
          text: drillText(one),
        })),
    },
    words,
    signal,
  })
  // The address stays, for bookmarks and open tabs. What a cluster records can be read by others.
  const kept = isLocal ? URL.parse((await pageRecord.read({ records: target.records, signal })) ?? '') : null
  const isFree = kept && port === 0 && (await findPortHolder(Number(kept.port))) === undefined
  const token = kept?.searchParams.get('token') ?? undefined
  const page = await startDashboard({ source, port: isFree ? Number(kept.port) : port, token, signal })
  if (isLocal && kept === null) await pageRecord.write({ records: target.records, signal }, page.url)
  return {
    url: page.url,
    async [Symbol.asyncDispose]() {
      await actions[Symbol.asyncDispose]()
      await page[Symbol.asyncDispose]()
    },
  }
}
