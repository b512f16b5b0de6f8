import { resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { mostMountedBytes } from '../components/settings/container.ts'
import type { StackFinding } from '../finding.ts'
import { recordAt, valueAt } from '../path.ts'
import { componentPaths } from './place.ts'

/** Returns a raw description with the text of each mounted file, so that a release needs no file and changes with it. */
export async function withMountedFiles(
  description: unknown,
  files: { readonly directory: string; readonly read: (path: string) => Promise<string> },
): Promise<{ readonly value: unknown; readonly findings: readonly StackFinding[] }> {
  const paths = componentPaths(description)
    .flatMap((root) => Object.keys(recordAt(description, [...root, 'mounts'])).map((at) => [...root, 'mounts', at]))
    .filter((path) => typeof valueAt(description, [...path, 'file']) === 'string')
  if (paths.length === 0) return { value: description, findings: [] }
  // Unlike a clone, this separates the mounts that share an anchor of YAML.
  const value: unknown = JSON.parse(JSON.stringify(description))
  const findings: StackFinding[] = []
  for (const path of paths) {
    const mount = recordAt(value, path) as Record<string, unknown>
    const file = String(mount['file'])
    const text = await files.read(resolve(files.directory, file)).catch(mayFail())
    const problem = problemOf(text)
    if (problem === undefined) mount['text'] = text
    else {
      const hint = 'Name a text file, relative to the stack file. On a local target, `directory` mounts any files.'
      findings.push({ path: [...path, 'file'], message: `\`${file}\` ${problem}`, hint })
    }
  }
  return { value, findings }
}

function problemOf(text: string | undefined): string | undefined {
  if (text === undefined) return 'is no file that can be read'
  if (Buffer.byteLength(text) > mostMountedBytes) return `has more than ${mostMountedBytes} bytes`
  return text.includes('\ufffd') || text.includes('\0') ? 'is no text in UTF-8' : undefined
}
