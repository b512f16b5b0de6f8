/**
 * Measures releases of the template `lucid` under a constant client, with placeholders for its services. After some, kubectl applies
 * the same objects to another namespace. `COMPONENTS` is a pattern that selects some components, and `STEPS` some of the later steps.
 */
import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { renderStack } from '../packages/render/src/render-stack.ts'
import { loadStack } from '../packages/stack/src/load/load-stack.ts'
import { phases, type Resource } from '../packages/target/src/resource.ts'
import { awaitServed, requestsDuring, traefikAddress } from './measure/constant-client.ts'
import { lucidText, stackName } from './measure/lucid-stack.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

/** This is the default. Given as `--observe`, it applies to a first deploy too. */
const observationSeconds = 20
const selectedSteps = new RegExp(process.env['STEPS'] ?? '')

/** How a release differs from the template and from the release before it. */
interface Variant {
  /** Leaves the databases and the services with a volume unchanged. */
  readonly isStateless?: boolean
  readonly testPod?: boolean
  readonly updateOrder?: string
  /** The service that answers 500. */
  readonly broken?: string
}

/** A rollback follows each update that is marked with `rollsBack`. */
const updates: Readonly<Record<string, Variant & { readonly rollsBack?: boolean }>> = {
  update: { rollsBack: true },
  'update without test pods': { testPod: false },
  'update in the order of needs': { updateOrder: 'needs' },
  'stateless update': { isStateless: true, rollsBack: true },
  'stateless update with a bad auth': { isStateless: true, broken: 'auth' },
  'stateless update with a bad gateway': { isStateless: true, broken: 'api-gateway' },
}

interface Release extends Variant {
  readonly version: number
  /** The version of the components with data. */
  readonly dataVersion: number
}

const kubectl = (...args: readonly string[]) => runProgram({ command: 'kubectl', args })

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const file = join(directory, 'windlass.yaml')
  const windlass = async (...words: readonly string[]) => {
    const args = [programOf(version, 'windlass'), ...words, '--file', file, '--env', 'test']
    return (await runProgram({ command: process.execPath, args, directory })).seconds
  }
  const context = (await kubectl('config', 'current-context')).stdout.trim()
  const namespace = `windlass-bench-${randomUUID().slice(0, 8)}`
  const scripted = `${namespace}-kubectl`
  const route = { url: `http://${await traefikAddress()}/sessions`, host: `${namespace}.example.com` }
  const figures: Record<string, number> = {}

  const script = async (release: Release, groups: (resources: readonly Resource[]) => readonly Resource[][]) =>
    applyInGroups(groups(await resourcesOf(file, await stackText(context, scripted, release))), scripted, directory)
  const timed = async (name: string, command: string, release: Release) => {
    await writeFile(file, await stackText(context, namespace, release))
    const ended = windlass(command, '--observe', String(observationSeconds))
    if (name === 'first deploy') return (await ended) - observationSeconds
    // Windlass exits with 3 after a rollback.
    const seen = await requestsDuring(release.broken ? ended.catch(() => 0) : ended, route)
    figures[`${name}, windlass, s`] = seen.s
    figures[`${name}, failed requests`] = seen['failed requests']
    await awaitServed(route, signal)
    return seen.s - observationSeconds
  }
  try {
    let running: Release = { version: 1, dataVersion: 1 }
    figures['first deploy, ratio'] = (await timed('first deploy', 'deploy', running)) / (await script(running, byPhase))
    await awaitServed(route, signal)
    const byPhaseSeconds = await script({ version: 2, dataVersion: 2 }, byPhase)
    figures['update, kubectl by phase, s'] = byPhaseSeconds
    figures['rollback, kubectl at once, ratio'] = (await script(running, (all) => [[...all]])) / byPhaseSeconds
    await kubectl('delete', 'namespace', scripted)

    for (const [index, [name, { rollsBack, ...variant }]] of Object.entries(updates).entries()) {
      if (!selectedSteps.test(name)) continue
      const next = {
        ...variant,
        version: index + 2,
        dataVersion: variant.isStateless ? running.dataVersion : index + 2,
      }
      const seconds = await timed(name, 'deploy', next)
      const rollback = `rollback of the ${name}`
      const isUndone = rollsBack && selectedSteps.test(rollback)
      const rollbackSeconds = isUndone ? await timed(rollback, 'rollback', running) : undefined
      if (!isUndone && !variant.broken) running = next
      if (variant.isStateless) continue
      figures[`${name}, ratio`] = seconds / byPhaseSeconds
      if (rollbackSeconds !== undefined) figures['rollback, ratio'] = rollbackSeconds / byPhaseSeconds
    }
    return { ...figures, 'health check, s': await windlass('health') }
  } finally {
    await kubectl('delete', 'namespace', namespace, scripted, '--ignore-not-found')
    await kubectl('delete', 'priorityclass', '--selector', `app.kubernetes.io/instance=${stackName}`)
  }
}

function stackText(context: string, namespace: string, { broken, ...release }: Release): Promise<string> {
  return lucidText(context, namespace, { ...release, env: broken ? { [broken]: { BROKEN: '1' } } : {} })
}

async function resourcesOf(path: string, text: string): Promise<readonly Resource[]> {
  const loaded = await loadStack({ path, readFile: async () => text, environment: 'test' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  return (await renderStack(loaded.stack)).resources
}

function byPhase(resources: readonly Resource[]): readonly Resource[][] {
  return phases.map((phase) => resources.filter((one) => one.phase === phase)).filter((group) => group.length > 0)
}

/** Applies each group at once and waits for its workloads, as a script would. Returns the time in seconds. */
async function applyInGroups(groups: readonly Resource[][], namespace: string, directory: string): Promise<number> {
  const file = join(directory, 'group.json')
  const startedMs = performance.now()
  for (const group of groups) {
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: group.map(({ body }) => body) }))
    await kubectl('apply', '--server-side', '--validate=false', '--filename', file)
    const workloads = group.flatMap(({ id }) => /^apps\/v1\/(.+)/.exec(id)?.[1] ?? [])
    if (workloads.length > 0)
      await kubectl('rollout', 'status', '--namespace', namespace, '--timeout=10m', ...workloads)
  }
  return (performance.now() - startedMs) / 1000
}
