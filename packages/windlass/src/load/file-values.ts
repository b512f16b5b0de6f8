import { readFile } from 'node:fs/promises'
import { mayFail } from '@windlass/errors/may-fail'
import type { ComponentOf } from '@windlass/stack/component'
import { parseKubernetesYaml } from '@windlass/stack/kubernetes-yaml'
import { isRecord } from '@windlass/stack/path'

/**
 * Merges the `valuesFiles` and the `values` of a chart as Helm does, without the chart's defaults. Leaves out a file that cannot be
 * read: Helm gets it next, and reports the reason.
 */
export async function readFileValues(
  { valuesFiles = [], values }: Pick<ComponentOf<'chart'>, 'valuesFiles' | 'values'>,
  signal: AbortSignal,
): Promise<unknown> {
  const documents = valuesFiles.map((file) =>
    readFile(file, { encoding: 'utf8', signal })
      .then(parseKubernetesYaml)
      .catch(mayFail({ fallback: [] })),
  )
  return [...(await Promise.all(documents)).flat(), values ?? {}].reduce(merged, {})
}

function merged(earlier: unknown, later: unknown): unknown {
  if (!isRecord(earlier) || !isRecord(later)) return later
  const entries = Object.entries(later).map(([key, value]) => [key, merged(earlier[key], value)])
  return { ...earlier, ...Object.fromEntries(entries) }
}
