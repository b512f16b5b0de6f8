import { resolve } from 'node:path'
import { backupsIn, copiesIn } from '../backups.ts'
import type { System } from '../checks/system.ts'
import { type Component, type ComponentOf, componentSchemas } from '../component.ts'
import { isBundledSample } from '../components/detector.ts'
import { checkSecretsOf } from '../derived/checked-workloads.ts'
import type { Draft } from '../draft.ts'
import { isProgramFile } from '../program.ts'
import { referencesOf, secretsOf } from '../references.ts'

/** The system around a component, and how to make one of its paths absolute. */
interface Place extends Pick<System, 'exists' | 'target'> {
  readonly absolute: (path: string) => string
}

type WithImage = Extract<Component, { image: unknown }>

/** Settings that only this machine knows. A cluster's objects must not depend on them. */
const localSettings = ['files', 'prepare', 'rerunOn', 'shared', 'replace', 'stopSignal']

/** Finalises a valid component: adds the needs implied by other keys, and makes file paths absolute. */
export function settle(name: string, draft: Draft, { disabled, exists, target }: System, directory: string): Component {
  const absolute = (path: string) => resolve(directory, path)
  const settled = structuredClone(draft)
  for (const { source } of secretsOf(settled))
    if (source.from === 'file') Object.assign(source, { path: absolute(source.path) })
  const isEnabled = (other: string) => !disabled.has(other)
  const needs = referencesOf(name, draft).flatMap((reference) => (reference.waits === 'it' ? [reference.name] : []))
  const callees = 'talksTo' in draft ? { talksTo: (draft.talksTo ?? []).filter(isEnabled) } : {}
  const component: Component = componentSchemas[draft.kind].parse({
    ...settled,
    needs: [...new Set(needs)].filter(isEnabled),
    ...callees,
  })
  const ofCopies = backupsIn(component)
    .flatMap(({ backup }) => copiesIn(backup) ?? [])
    .flatMap(({ password, secrets }) => [password, ...Object.values(secrets)])
  for (const source of [...checkSecretsOf(component), ...ofCopies])
    if (source.from === 'file') source.path = absolute(source.path)

  const place = { absolute, exists, target }
  const located = withPathsOfKind(component, place)
  return 'image' in located ? withProgram(located, place) : located
}

/** Makes the paths absolute that only one kind of component has. */
function withPathsOfKind(component: Component, place: Place): Component {
  const { absolute, exists } = place
  switch (component.kind) {
    case 'manifests':
      return component.path === undefined ? component : { ...component, path: [component.path].flat().map(absolute) }
    case 'chart':
      return withChartPaths(component, place)
    case 'compose': {
      const { files, envFiles, directory } = component
      return {
        ...component,
        files: files.map(absolute),
        envFiles: envFiles.map(absolute),
        directory: absolute(directory),
      }
    }
    case 'ingress':
      if (component.tls !== undefined && 'acme' in component.tls)
        component.tls.acme.roots &&= absolute(component.tls.acme.roots)
      return component
    case 'detector': {
      const sources = component.sources.map((source) =>
        source.kind === 'blocks' && !isBundledSample(source.path, exists)
          ? { ...source, path: absolute(source.path) }
          : source,
      )
      return { ...component, sources }
    }
    default:
      return component
  }
}

function withChartPaths(component: ComponentOf<'chart'>, { absolute, exists }: Place): Component {
  component.valuesFiles &&= component.valuesFiles.map(absolute)
  const { chart, repository } = component
  // Helm, too, prefers a directory to a repository of that name, but looks for it where the command was called.
  const isFile = /^\.{0,2}\//.test(chart) || (repository === undefined && exists(`${chart}/Chart.yaml`))
  return isFile ? { ...component, chart: absolute(chart) } : component
}

/** Makes the paths of a component's program absolute, and drops the settings that its target does not use. */
function withProgram(component: WithImage, place: Place): Component {
  const { absolute, target } = place
  for (const mount of Object.values(('mounts' in component && component.mounts) || {}))
    mount.directory &&= absolute(mount.directory)
  const image = isProgramFile(component.image) ? absolute(component.image) : component.image
  if (target !== 'local')
    for (const key of localSettings) if (key in component) Object.assign(component, { [key]: undefined })
  if ('run' in component) return { ...component, image, ...localForm(component, place) }
  if (target === 'local' && 'directory' in component && isProgramFile(image))
    component.directory &&= absolute(component.directory)
  return { ...component, image }
}

/** Where a program of this machine runs; nothing on a cluster, whose objects must not depend on it. */
function localForm(
  { run, build, directory = '.' }: Pick<ComponentOf<'service'>, 'run' | 'build' | 'directory'>,
  { absolute, target }: Place,
) {
  if (target !== 'local') return { run: undefined, directory: undefined, build: undefined }
  const built = typeof build === 'object' ? { ...build, context: absolute(build.context) } : build && absolute(build)
  return { directory: run && absolute(directory), build: built }
}
