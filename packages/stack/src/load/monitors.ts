import { resolve } from 'node:path'
import { monitorSchema, watchesWholeAbi } from '@windlass/detect/schemas/monitor-config'
import { mayFail } from '@windlass/errors/may-fail'
import type { StackFinding } from '../finding.ts'
import { type Path, recordAt, valueAt } from '../path.ts'
import { componentPaths } from './place.ts'

/**
 * Checks the monitors of all detectors in a raw description, and returns it with signatures in place of their ABI
 * files. A release then needs no file, and changes only if what is watched does.
 */
export async function withSignatures(
  description: unknown,
  files: { readonly directory: string; readonly read: (path: string) => Promise<string> },
): Promise<{ readonly value: unknown; readonly findings: readonly StackFinding[] }> {
  const paths = monitorPaths(description)
  if (paths.length === 0) return { value: description, findings: [] }
  // Most descriptions have no monitor, and need not load the ABI library.
  const { resolveItems } = await import('@windlass/detect/schemas/monitor-items')
  const { decodingItems } = await import('@windlass/detect/schemas/decoding-items')
  // Unlike a clone, this separates the monitors that share an anchor of YAML.
  const value: unknown = JSON.parse(JSON.stringify(description))
  const findings: StackFinding[] = []
  for (const path of paths) {
    const written = recordAt(value, path) as Record<string, unknown>
    // The schema reports other mistakes later.
    const monitor = monitorSchema.safeParse(written).data
    if (monitor === undefined) continue
    const abiPath = typeof monitor.abi === 'string' ? monitor.abi : undefined
    const abiText = abiPath && (await files.read(resolve(files.directory, abiPath)).catch(mayFail({ fallback: null })))
    if (abiText === null) {
      const hint = 'Build the contracts first. The path is relative to the stack file.'
      findings.push({ path: [...path, 'abi'], message: `cannot read the file ${abiPath}`, hint })
      continue
    }
    const { items, problem } = resolveItems(monitor, abiText)
    if (problem !== undefined) findings.push({ ...problem, path: [...path, ...problem.path] })
    if (problem !== undefined) continue
    const decoding = await decodingItems(monitor, (file) => files.read(resolve(files.directory, file)))
    if (decoding.problem) findings.push({ ...decoding.problem, path: [...path, ...decoding.problem.path] })
    else if (monitor.decodeWith !== undefined || decoding.items.length > 0) written['decodeWith'] = decoding.items
    if (watchesWholeAbi(monitor)) {
      written['abi'] = items.map(({ signature }) =>
        signature.startsWith('{') ? JSON.parse(signature) : `event ${signature}`,
      )
      continue
    }
    for (const [kind, ofKind] of Map.groupBy(items, (item) => item.kind)) {
      const signatures = ofKind.map(({ signature }) => signature)
      written[kind] = signatures.length === 1 ? signatures[0] : signatures
    }
    delete written['abi']
  }
  return { value, findings }
}

function monitorPaths(description: unknown): Path[] {
  return componentPaths(description).flatMap((root) => {
    const kind =
      valueAt(description, [...root, 'kind']) ?? valueAt(description, ['components', ...root.slice(-1), 'kind'])
    const path = [...root, 'config', 'monitors']
    const monitors = valueAt(description, path)
    return kind === 'detector' && Array.isArray(monitors) ? monitors.map((_, index) => [...path, index]) : []
  })
}
