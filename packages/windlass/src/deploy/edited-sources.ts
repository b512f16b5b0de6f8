import { readdirSync, statSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import type { Component } from '@windlass/stack/component'
import { valueAt } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import { secretFilesOf } from '@windlass/target/object-traits'
import type { Rendered } from '@windlass/target/resource'
import type { CommandContext } from '../command.ts'
import { sourceReader } from '../images/image-recipe.ts'

interface Compared {
  readonly wanted: Stack
  readonly running: Stack
}

/** Lists the build contexts whose hash is not in the tag of the running image. An image from `--image` has no such tag. */
export async function editedContexts(
  { wanted: { builds }, running }: Compared,
  context: CommandContext,
): Promise<readonly string[]> {
  if (builds === undefined) return []
  const read = sourceReader(builds, context)
  const edited: string[] = []
  for (const image of builds.images) {
    const reference = String(valueAt(running.components, [image.component, ...image.path]))
    if (image.build === undefined || !reference.includes(':src-')) continue
    if (!reference.includes(`:${(await read(image)).version}-`)) edited.push(image.build.context)
  }
  return edited
}

/** Lists the charts, values and manifests that give other objects than those that run. `render` is called only if a file `isTouched`. */
export async function editedObjects(
  { wanted, running }: Compared,
  isTouched: (path: string) => boolean,
  render: (stack: Stack) => Promise<Stack>,
): Promise<readonly string[]> {
  const touched = Object.entries(wanted.components).flatMap(([name, component]) =>
    sourcesOf(component)
      .filter((path) => withContents(path).some(isTouched))
      .map((path) => ({ name, path })),
  )
  if (touched.length === 0) return []
  const rendered = await render(wanted)
  const objectsOf = ({ components }: Stack, name: string) =>
    canonicalJson(valueAt(components, [name, 'objects']) ?? null)
  return touched.filter(({ name }) => objectsOf(rendered, name) !== objectsOf(running, name)).map(({ path }) => path)
}

/** Lists the secret files that give other Secrets than those that run. `render` is called only if a file `isTouched`. */
export async function editedSecrets(
  running: Rendered,
  isTouched: (path: string) => boolean,
  render: () => Promise<Rendered>,
): Promise<readonly string[]> {
  const touched = running.resources.flatMap(({ id, body }) =>
    secretFilesOf(body)
      .filter(isTouched)
      .map((path) => ({ id, path })),
  )
  if (touched.length === 0) return []
  // A Secret is named after its values.
  const desiredIds = new Set((await render()).resources.map(({ id }) => id))
  return touched.filter(({ id }) => !desiredIds.has(id)).map(({ path }) => path)
}

function sourcesOf(component: Component): readonly string[] {
  if (component.kind === 'manifests') return [component.path ?? []].flat()
  return component.kind === 'chart' ? [component.chart, ...(component.valuesFiles ?? [])].filter(isAbsolute) : []
}

function withContents(path: string): readonly string[] {
  const names = statSync(path).isDirectory() ? readdirSync(path, { recursive: true, encoding: 'utf8' }) : []
  return [path, ...names.map((name) => join(path, name))]
}
