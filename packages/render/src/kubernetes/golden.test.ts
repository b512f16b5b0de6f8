import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { describe, expect, test } from 'vitest'
import { renderDashboards } from '../dashboards/render-dashboards.ts'
import { describeDashboards } from '../dashboards/testing/every-dashboard.ts'
import { namespaceOf } from '../object/context.ts'
import type { KubernetesObject, OwnedObject } from '../object/object.ts'
import { toYamlDocuments } from '../object/yaml.ts'
import { goLiveChecks } from './go-live.ts'
import { renderObjects } from './render-kubernetes.ts'
import { environmentDifferences, objectDifferences, titleOf, withStableNames } from './testing/differences.ts'

const directory = join(import.meta.dirname, '../../../../stacks')
const golden = (...path: readonly string[]) => join(directory, 'golden', ...path)

async function environmentsOf(name: string): Promise<readonly Stack[]> {
  const loaded = await loadEveryStack({
    path: join(directory, `${name}.yaml`),
    readFile: (path) => readFile(path, 'utf8'),
  })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stacks.filter(({ target }) => target !== 'local')
}

/** All objects except dashboards, which have a golden file of their panels. */
function objectsOf(stack: Stack): readonly OwnedObject[] {
  return renderObjects({ stack }).filter(({ object }) => object.metadata.labels?.['grafana_dashboard'] === undefined)
}

/** A service and a database as examples of a platform's components; the others are stored as differences from them. */
const examples = ['auth', 'mongodb']
const wholeComponents = [...examples, 'namespace', 'entry']

describe.each(['xai', 'anomaly', 'lucid'])('the golden files of %s', async (name) => {
  const environments = await environmentsOf(name)
  const [production, ...others] = environments
  if (production === undefined) throw new Error(`${name} has no environment`)
  const objects = objectsOf(production)
  const named = withStableNames(objects)

  test(name === 'lucid' ? 'contain some components as they are' : 'contain every object of production', async () => {
    const shown = objects.filter(({ component }) => name !== 'lucid' || wholeComponents.includes(component))
    await expect(toYamlDocuments(shown.map(({ object }) => object))).toMatchFileSnapshot(
      golden(name, 'production.yaml'),
    )
  })

  if (name === 'lucid')
    test('contain the other components as differences from these', async () => {
      const shown = named.filter(({ component }) => examples.includes(component))
      const lines = named
        .filter(({ component }) => !wholeComponents.includes(component))
        .flatMap((owned) => [titleOf(owned), ...differencesFromExample(owned, shown).map((line) => `    ${line}`)])
      await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(golden(name, 'production-others.txt'))
    })

  test.each(others)('contain the differences of $environment', async (stack) => {
    const lines = environmentDifferences(objects, objectsOf(stack))
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(golden(name, `${stack.environment}.txt`))
  })

  test('contain the go-live checks', async () => {
    const lines = goLiveChecks(production).map(({ id, title }) => `${id}: ${title}`)
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(golden(name, 'go-live.txt'))
  })

  test('contain the panels of its dashboards', async () => {
    const dashboards = renderDashboards(production, namespaceOf(production))
    await expect(`${describeDashboards(dashboards).join('\n')}\n`).toMatchFileSnapshot(golden(name, 'dashboards.txt'))
  })
})

function differencesFromExample(owned: OwnedObject, shown: readonly OwnedObject[]): readonly string[] {
  const { component, object } = owned
  const candidates = shown
    .map((example) => rename(example, component))
    .filter(({ kind, metadata }) => kind === object.kind && metadata.name === object.metadata.name)
    .map((renamed) => objectDifferences(renamed, object))
  return candidates.toSorted((a, b) => a.length - b.length)[0] ?? textOf(object)
}

/** The object as if its component had another name. */
function rename({ component, object }: OwnedObject, name: string): KubernetesObject {
  const text = JSON.stringify(object)
    .replaceAll(`lucid-${component}`, `lucid-${name}`)
    .replaceAll(`"${component}"`, `"${name}"`)
    .replaceAll(`"${component}-backup"`, `"${name}-backup"`)
  return JSON.parse(text) as KubernetesObject
}

/** The whole object, if no example is similar. */
function textOf(object: KubernetesObject): readonly string[] {
  return toYamlDocuments([object]).trimEnd().split('\n')
}
