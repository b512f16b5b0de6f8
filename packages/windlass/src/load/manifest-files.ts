import { existsSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import { runProgram } from '@windlass/local/run-program'
import type { SourceDocument } from '@windlass/render/source-objects'
import { locatedKubernetesYaml, parseKubernetesYaml } from '@windlass/stack/kubernetes-yaml'
import { isRecord, recordAt } from '@windlass/stack/path'
import type { Problem } from '@windlass/stack/problem'
import { stackFiles } from './text-file.ts'

export interface SourceFiles {
  readonly documents: readonly SourceDocument[]
  readonly problems: readonly Problem[]
}

const kustomizationNames = ['kustomization.yaml', 'kustomization.yml', 'Kustomization']

/** The file that makes a folder a kustomize tree. */
function kustomizationIn(folder: string): string | undefined {
  return kustomizationNames.map((name) => join(folder, name)).find((file) => existsSync(file))
}

/** A path as messages show it. */
function shownPath(path: string): string {
  const near = relative('', path) || '.'
  return near.length < path.length ? near : path
}

/** Reads files, folders with all below them, and kustomize trees, which `kubectl kustomize` builds. */
export async function readManifestFiles(paths: readonly string[], signal: AbortSignal): Promise<SourceFiles> {
  return joined(await Promise.all(paths.map((path) => readPath(path, signal))))
}

function joined(parts: readonly SourceFiles[]): SourceFiles {
  return { documents: parts.flatMap((one) => one.documents), problems: parts.flatMap((one) => one.problems) }
}

function failure(path: string, message: string, hint: string, line?: number): SourceFiles {
  return { documents: [], problems: [{ severity: 'error', file: shownPath(path), line, path: '', message, hint }] }
}

async function readPath(path: string, signal: AbortSignal): Promise<SourceFiles> {
  try {
    if (!(await stat(path)).isDirectory())
      return await (kustomizationNames.includes(basename(path))
        ? buildTree(dirname(path), signal)
        : readOne(path, signal))
    if (kustomizationIn(path) !== undefined) return await buildTree(path, signal)
    const found = await readFolder(path, signal)
    if (found.documents.length + found.problems.length > 0) return found
    return failure(path, 'has no Kubernetes objects', 'Name a folder with .yaml, .yml or .json files.')
  } catch (error) {
    signal.throwIfAborted()
    const { message, hint } = describeError(error)
    return failure(path, withoutValues(message).replace(/\.$/, ''), hint ?? 'Correct `path`.')
  }
}

/** Kustomize quotes the values of a generator that it cannot read. */
function withoutValues(message: string): string {
  return message
    .replace(/literal sources \[.*/s, 'an entry of `literals` is not KEY=VALUE')
    .replace(/(env source files: \[.*?\]: )(?!evalsymlink|open |security;).*/s, '$1a line is not KEY=VALUE in UTF-8')
}

async function readFolder(folder: string, signal: AbortSignal): Promise<SourceFiles> {
  // Its files are input of another program, and may be patches or the same objects once more.
  if (kustomizationIn(folder) !== undefined)
    return failure(folder, 'is a kustomize tree inside a folder of manifests', 'List the tree or the other files.')
  if (existsSync(join(folder, 'Chart.yaml')))
    return failure(folder, 'is a Helm chart', 'Use a component with `kind: chart` for it, and list the other files.')
  const names = (await readdir(folder)).filter((name) => !/^(\.|windlass\.|node_modules$)/.test(name)).toSorted()
  const parts: SourceFiles[] = []
  for (const name of names) {
    const path = join(folder, name)
    if ((await stat(path)).isDirectory()) parts.push(await readFolder(path, signal))
    else if (/\.(ya?ml|json)$/i.test(name)) parts.push(await readOne(path, signal))
  }
  return joined(parts)
}

async function readOne(path: string, signal: AbortSignal): Promise<SourceFiles> {
  const { documents, error } = locatedKubernetesYaml(await stackFiles.readFile(path, { signal }))
  if (error) return failure(path, `invalid YAML: ${error.reason}`, 'Correct the syntax.', error.line)
  const file = shownPath(path)
  return { documents: documents.map((document) => ({ ...document, file })), problems: [] }
}

async function buildTree(folder: string, signal: AbortSignal): Promise<SourceFiles> {
  const refused = await refusedParts(folder, new Set(), signal)
  if (refused.problems.length > 0) return refused
  const args = ['kustomize', folder]
  const text = await runProgram({ program: 'kubectl', args, purpose: 'build this tree', input: '', signal })
  const file = shownPath(folder)
  return { documents: parseKubernetesYaml(text).map((value) => ({ value, file })), problems: [] }
}

const remote = /^([a-z+]+:\/\/|git@|git::|github\.com[/:]|gitlab\.com\/|bitbucket\.org\/)/
/** A version or a commit, as the `ref` of a repository or in the address of a file. */
const pinned =
  /[/=_-](v?\d+\.\d+(\.\d+)?([-+][\w.-]+)?|[0-9a-f]{40})([/&]|\.ya?ml|$)|[?&](ref|version)=(v\d+|[0-9a-f]{7,})(&|$)/

/** The remote bases of a tree that may differ from one deploy to the next, and its charts. */
async function refusedParts(folder: string, seen: Set<string>, signal: AbortSignal): Promise<SourceFiles> {
  const file = kustomizationIn(folder)
  if (file === undefined || seen.has(file)) return joined([])
  seen.add(file)
  const { documents, problems } = await readOne(file, signal)
  const kustomization = recordAt(documents[0]?.value, [])
  if (isRecord(Object(kustomization['helmCharts'])[0]))
    return failure(file, 'has `helmCharts`', 'Use a component with `kind: chart` for each.')
  const parts: SourceFiles[] = [{ documents: [], problems }]
  for (const entry of ['resources', 'bases', 'components'].flatMap((key) => kustomization[key] ?? []).map(String)) {
    if (!remote.test(entry)) parts.push(await refusedParts(join(folder, entry), seen, signal))
    else if (!pinned.test(entry.replace(/^[a-z+]+:\/\/[^/]+/, ''))) {
      const message = `the remote base ${entry.replace(/\/\/[^/@]+@/, '//')} has no pinned version`
      parts.push(failure(file, message, 'Name a version or a commit: ?ref=v1.2.3.'))
    }
  }
  return joined(parts)
}
