import { parse } from 'yaml'
import { pinnedImage } from '../../cluster/harness/registry-image.ts'
import { backupTools } from '../../cluster/harness/stacks/copies-server.ts'
import { merge } from '../../support/harness/place.ts'

/** Where the stand-ins for the services outside a production cluster run. */
interface OutsideServices {
  /** The name of the secret store, and the start of the names of the storage classes. */
  readonly name: string
  readonly copies: string
  readonly brokers: readonly string[]
}

type Settings = Record<string, unknown>

/** The settings that `production` takes from `test`. It keeps its own replicas, secrets, receivers, copies and rollouts. */
const sizeSettings = ['args', 'config', 'pod', 'resources']

/** Rewrites a template so that `production` has the sizes and placeholder programs of `test`, and uses only local services. */
export async function smallProduction(template: string, outside: OutsideServices): Promise<string> {
  const text = template
    .replaceAll('store: vault', `store: ${outside.name}`)
    .replaceAll('class: fast', `class: ${outside.name}-fast`)
    .replaceAll(/s3:https:\S+/g, outside.copies)
    .replaceAll(/bootstrap: \[.*\]/g, `bootstrap: [${outside.brokers}]`)
  const { ci: _, environments, ...stack } = parse(text, { merge: true })
  const { production, test } = environments
  const { kafka: _ownBroker, ...components } = test.overrides.components
  const images = Object.keys(production.images).map(async (image) => [image, await pinnedImage(localImage(image))])
  const small = {
    preflight: test.preflight,
    images: Object.fromEntries(await Promise.all(images)),
    overrides: {
      kinds: sizesOf(test.overrides.kinds ?? {}),
      // The address of PagerDuty is a setting of Alertmanager, which a test must not change.
      components: {
        ...sizesOf(components),
        entry: { host: `${outside.name}.invalid`, loadTest: true },
        monitoring: { alerts: { pagerduty: null } },
      },
    },
  }
  return JSON.stringify({ ...stack, environments: { production: merge(production, small) } })
}

function sizesOf(overrides: Record<string, Settings>): Record<string, Settings> {
  const sizes = Object.entries(overrides).map(([name, settings]) => {
    const kept = Object.entries(settings).filter(([key]) => sizeSettings.includes(key))
    return [name, Object.fromEntries('storage' in settings ? [...kept, ['storage', { size: '1Gi' }]] : kept)]
  })
  return Object.fromEntries(sizes)
}

function localImage(image: string): string {
  if (image.startsWith('registry.example.com/')) return 'node:24-bookworm-slim'
  if (image.startsWith('restic/')) return backupTools
  return image.startsWith('redis:') ? 'redis:7' : image
}
