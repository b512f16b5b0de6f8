/**
 * Measures a deploy, an update and a rollback of the template `lucid`, with placeholders for its services. After each, kubectl
 * applies the same objects to another namespace, phase by phase. `COMPONENTS` is a pattern that selects some components.
 */
import { randomUUID } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parse } from 'yaml'
import { renderStack } from '../packages/render/src/render-stack.ts'
import { loadStack } from '../packages/stack/src/load/load-stack.ts'
import { phases, type Resource } from '../packages/target/src/resource.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

/** This is the default. Given as `--observe`, it applies to a first deploy too. */
const observationSeconds = 20
const stackName = 'lucid-bench'
const selected = new RegExp(process.env['COMPONENTS'] ?? '')
const steps = [
  { name: 'first deploy', command: 'deploy', release: '1' },
  { name: 'update', command: 'deploy', release: '2' },
  { name: 'rollback', command: 'rollback', release: '1' },
]

const kubectl = (...args: readonly string[]) => runProgram({ command: 'kubectl', args })

export const measure: Benchmark = async ({ version, directory }) => {
  const file = join(directory, 'windlass.yaml')
  const windlass = async (...words: readonly string[]) => {
    const args = [programOf(version, 'windlass'), ...words, '--file', file, '--env', 'test']
    return (await runProgram({ command: process.execPath, args, directory })).seconds
  }
  const context = (await kubectl('config', 'current-context')).stdout.trim()
  const namespace = `windlass-bench-${randomUUID().slice(0, 8)}`
  const scripted = `${namespace}-kubectl`
  const figures: Record<string, number> = {}
  try {
    for (const { name, command, release } of steps) {
      await writeFile(file, await stackText(context, namespace, release))
      const resources = await resourcesOf(file, await stackText(context, scripted, release))
      const seconds = await windlass(command, '--observe', String(observationSeconds))
      const scriptSeconds = await applyByPhase(resources, scripted, directory)
      figures[`${name}, windlass, s`] = seconds
      figures[`${name}, kubectl, s`] = scriptSeconds
      figures[`${name}, ratio without the observation period`] = (seconds - observationSeconds) / scriptSeconds
    }
    return { ...figures, 'health check, s': await windlass('health') }
  } finally {
    await kubectl('delete', 'namespace', namespace, scripted, '--ignore-not-found')
    await kubectl('delete', 'priorityclass', '--selector', `app.kubernetes.io/instance=${stackName}`)
  }
}

/** Returns the template without the watcher and the backups, whose images would have to be built. */
async function stackText(context: string, namespace: string, release: string): Promise<string> {
  const template = await readFile(new URL('../stacks/lucid.yaml', import.meta.url), 'utf8')
  const { components, environments } = parse(template, { merge: true })
  const { test } = environments
  const { kinds, components: overrides } = test.overrides
  test.target.kubernetes = { context, namespace }
  for (const kind of ['service', 'database']) kinds[kind].env = { VERSION: release }
  components.entry.controller = { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' } }
  overrides.entry = { host: `${namespace}.example.com`, tls: null }
  for (const name of Object.keys(components)) {
    delete components[name].backup
    overrides[name] = { ...overrides[name], enabled: name !== 'watcher' && selected.test(name) }
  }
  return JSON.stringify({ name: stackName, components, environments: { test } })
}

async function resourcesOf(path: string, text: string): Promise<readonly Resource[]> {
  const loaded = await loadStack({ path, readFile: async () => text, environment: 'test' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  return (await renderStack(loaded.stack)).resources
}

/** Applies each phase at once and waits for its workloads, as a script would. Returns the time in seconds. */
async function applyByPhase(resources: readonly Resource[], namespace: string, directory: string): Promise<number> {
  const file = join(directory, 'phase.json')
  const startedMs = performance.now()
  for (const phase of phases) {
    const ofPhase = resources.filter((resource) => resource.phase === phase)
    if (ofPhase.length === 0) continue
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: ofPhase.map(({ body }) => body) }))
    await kubectl('apply', '--server-side', '--validate=false', '--filename', file)
    const workloads = ofPhase.flatMap(({ id }) => /^apps\/v1\/(.+)/.exec(id)?.[1] ?? [])
    if (workloads.length > 0)
      await kubectl('rollout', 'status', '--namespace', namespace, '--timeout=10m', ...workloads)
  }
  return (performance.now() - startedMs) / 1000
}
