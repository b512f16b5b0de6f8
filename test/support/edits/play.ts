import type { TestContext } from 'vitest'
import { merge, type Overrides } from '../harness/place.ts'
import type { CommandEnd } from '../harness/running-command.ts'
import { Client } from './client.ts'
import { editedSystem, expectedResponses, type Site, systemAt } from './system.ts'
import { type Edit, editsAt } from './table.ts'

/** A project in which the system is deployed. */
export interface Project extends Site, AsyncDisposable {
  readonly origin: string
  write(components: Overrides): void
  run(...words: string[]): Promise<CommandEnd>
  /** Only a project in a cluster has these. */
  readonly others?: {
    /** Runs a kubectl command, and waits until the pods have followed it. */
    kubectl(command: string): Promise<void>
    killDeployAfter(deployment: string): Promise<void>
  }
}

/** Without any observation, two versions would hardly ever serve together. */
export const environment = { WINDLASS_OBSERVE_SECONDS: '3' }

/** A route is requested this often to reach each of its replicas. */
const versionRequests = 6

/**
 * Deploys the system, and then deploys and rolls back each chosen edit while a client watches. The variable EDITS narrows the choice
 * with a regular expression.
 */
export async function playEdits(
  { expect }: TestContext,
  project: Project,
  isChosen: (edit: Edit, index: number, edits: readonly Edit[]) => boolean,
): Promise<void> {
  const client = new Client(project.origin, project.host, { keepAlive: project.target === 'cluster' })
  const system = systemAt(project)
  const edits = editsAt(project)
    .filter(({ name, targets }) => targets.includes(project.target) && name.match(process.env['EDITS'] ?? ''))
    .filter(isChosen)
  expect(edits).not.toEqual([])
  project.write(system)
  const first = await project.run(...(project.target === 'cluster' ? ['deploy'] : ['up', '--detach']))
  expect(first.exitCode, first.stdout + first.stderr).toBe(0)
  await expect.poll(() => wrongVersions(client, system)).toEqual([])
  for (const edit of edits) {
    const faults = await Array.fromAsync(faultsOf(edit, project, client))
    process.stderr.write(`${project.target}: ${edit.name}: ${faults.join('\n') || 'passed'}\n`)
    expect.soft(faults, edit.name).toEqual([])
  }
}

async function* faultsOf(edit: Edit, project: Project, client: Client): AsyncIterable<string> {
  const system = systemAt(project)
  const edited = editedSystem(project, edit.change)
  const paths = Object.keys(expectedResponses(system)).filter((path) => path in expectedResponses(edited))

  async function* faultsOfCommand(command: string, serving: Overrides, isFailing = false) {
    const label = isFailing ? 'crashing deploy' : command
    const plan = await project.run(command, '--dry-run')
    const announced = /Requests to (.*) may fail/.exec(plan.stdout + plan.stderr)?.[1]?.split(', ') ?? []
    if (announced.length > 0 && !edit.outages?.includes(project.target)) yield `${label}: an outage is announced`
    const { result, failures } = await client.during(paths, async () => {
      const end = await project.run(command, '--json')
      return { end, wrong: await wrongVersions(client, serving) }
    })
    const { verdict } = JSON.parse(result.end.stdout)
    if (isFailing ? verdict?.left !== 'rolled-back' : verdict?.outcome !== 'verified')
      yield `${label}: ${verdict ? JSON.stringify(verdict) : result.end.stdout}`
    const notice = command === 'deploy' ? edit.byOthers?.notice : undefined
    if (notice && !result.end.stderr.includes(notice)) yield `${label}: it does not say "${notice}"`
    const mayReset = (plan.stdout + plan.stderr).includes('may reset a connection')
    const unannounced = failures.filter(({ path }) => !announced.includes(project.host + path))
    for (const [text, same] of Map.groupBy(unannounced, ({ path, what }) => `${path}: ${what}`))
      if (!(mayReset && same.length === 1 && /: 0 .*(ECONNRESET|socket hang up)/.test(text)))
        yield `${label}: ${same.length} requests failed at ${text}`
    for (const text of result.wrong) yield `${label}: ${text}`
    return result.end.exitCode === 0
  }

  project.write(edited)
  if (edit.byOthers) await project.others?.kubectl(edit.byOthers.before)
  if (edit.killedAfter) await project.others?.killDeployAfter(edit.killedAfter)
  if ((yield* faultsOfCommand('deploy', edited)) && edit.scales !== 'only') yield* faultsOfCommand('rollback', system)
  if (edit.scales) {
    project.write(system)
    yield* faultsOfCommand('deploy', system)
  }
  for (const command of edit.byOthers?.undo ?? []) await project.others?.kubectl(command)
  if (edit.crashing === undefined) return
  project.write(merge(edited, { [edit.crashing]: { env: { CRASHES: 'yes' } } }))
  yield* faultsOfCommand('deploy', system, true)
}

async function wrongVersions(client: Client, components: Overrides): Promise<readonly string[]> {
  const wrong = new Set<string>()
  for (const [path, expected] of Object.entries(expectedResponses(components)))
    for (let count = 0; count < versionRequests; count++) {
      const { body } = await client.send(path)
      if (body !== expected) wrong.add(`${path} serves "${body}" instead of "${expected}"`)
    }
  return [...wrong]
}
