import { maskSecrets } from '../code/mask-secrets.ts'
import { type Home, supervisorLogOf } from '../files/home.ts'
import { filesOfRun, lastLines, lastLinesWithPanic } from '../logs/tail-log.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { readSetStatuses } from '../state/set-status.ts'
import { observeHome } from './observe.ts'

const logLines = 300

/** Everything in a home that explains the state of one component, with secret values masked. */
export async function evidenceOf(home: Home, component: string, signal: AbortSignal): Promise<Record<string, string>> {
  const observation = await observeHome(home, signal)
  const inComponent = <Item extends { readonly component: string }>(items: readonly Item[]) =>
    items.filter((item) => item.component === component)
  const statuses = inComponent(readSetStatuses(home))
  const files: Record<string, string> = {
    'observation.json': inJson({ ...observation, resources: inComponent(observation.resources) }),
    'desired.json': inJson(inComponent(readDesiredSets(home)).map(({ inherited: _, ...set }) => set)),
    'status.json': inJson(statuses),
    'supervisor.log': inLines(lastLines([supervisorLogOf(home)], logLines)),
  }
  for (const { name, run } of statuses.flatMap((status) => status.replicas)) {
    files[`${name}.log`] = inLines(endOfRun(home, name, run))
    const previous = lastLinesWithPanic(filesOfRun(home, name, run, true), logLines)
    if (previous.length > 0) files[`${name}.previous.log`] = inLines(previous)
  }
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [name, maskSecrets(home, text)]))
}

/** The restart after a crash renames the log, often while it is read here. Then it is read again. */
function endOfRun(home: Home, replica: string, run: number): readonly string[] {
  const files = filesOfRun(home, replica, run, false)
  const lines = lastLinesWithPanic(files, logLines)
  return filesOfRun(home, replica, run, false).join() === files.join() ? lines : endOfRun(home, replica, run)
}

function inJson(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`
}

function inLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('')
}
