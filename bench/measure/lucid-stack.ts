import { readFile } from 'node:fs/promises'
import { parse } from 'yaml'

export const stackName = 'lucid-bench'
const selected = new RegExp(process.env['COMPONENTS'] ?? '')

/** How a release differs from the template. */
export interface LucidRelease {
  readonly version: number
  /** The version of the components with data. */
  readonly dataVersion: number
  readonly testPod?: boolean
  readonly updateOrder?: string
  /** Maps services to further variables of their placeholders. */
  readonly env?: Readonly<Record<string, Readonly<Record<string, string>>>>
}

/** Returns the template `lucid` without the watcher and the backups, whose images would have to be built. */
export async function lucidText(context: string, namespace: string, release: LucidRelease): Promise<string> {
  const template = await readFile(new URL('../../stacks/lucid.yaml', import.meta.url), 'utf8')
  // Only the benchmarks let a gateway call another endpoint.
  const text = template.replace("AUTH: '/token'", "AUTH: env.TOKEN_PATH ?? '/token'")
  const { components, environments, updateOrder: ofTemplate } = parse(text, { merge: true })
  const { version, dataVersion, testPod, updateOrder = ofTemplate } = release
  const { test } = environments
  const { components: overrides } = test.overrides
  test.target.kubernetes = { context, namespace }
  components.entry.controller = { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' } }
  overrides.entry = { host: `${namespace}.example.com`, tls: null }
  for (const name of Object.keys(components)) {
    const { kind, storage } = components[name]
    const env = { VERSION: String(storage ? dataVersion : version), ...release.env?.[name] }
    const own = kind === 'service' ? { env, testPod } : kind === 'database' ? { env } : {}
    delete components[name].backup
    overrides[name] = { ...overrides[name], ...own, enabled: name !== 'watcher' && selected.test(name) }
  }
  return JSON.stringify({ name: stackName, updateOrder, components, environments: { test } })
}
