import { shellWord } from '@windlass/interfaces/shell-quoted'
import { namespaceOf } from '@windlass/render/object/context'
import type { Stack } from '@windlass/stack/stack'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Says how to retire each record that Helm still has of an adopted chart. */
export async function helmRecordWarnings(
  stack: Stack,
  { existing }: Pick<OpenedTarget, 'existing'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const names = Object.values(stack.components).flatMap((one) =>
    one.kind === 'chart' && one.isGuest ? [one.releaseName] : [],
  )
  if (names.length === 0 || stack.target === 'local') return []
  const kubectl = `kubectl --context ${shellWord(stack.target.kubernetes.context)} -n ${namespaceOf(stack)}`
  return ((await existing?.helmReleases(signal)) ?? [])
    .filter(({ name }) => names.includes(name))
    .map(
      ({ name }) =>
        `Helm has a record of ${name}, so \`helm upgrade\` would change its objects without gates, and \`helm uninstall\` would delete them. After the first good release, retire it: ${kubectl} delete secret -l owner=helm,name=${name}`,
    )
}
