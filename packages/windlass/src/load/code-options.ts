import { dirname, isAbsolute, join } from 'node:path'
import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { CodeOptions } from '@windlass/local/prepare-code'
import { backupSecretsOf, backupsOf, copiesIn } from '@windlass/stack/backups'
import { checkSecretsOf } from '@windlass/stack/checked-workloads'
import { originalNameOf } from '@windlass/stack/former-name'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'

/** Reads the settings for the code of programs from a description. Only the components in `changing` may get new code. */
export function codeOptionsOf(
  stack: Stack,
  stackFile: string | undefined,
  changing: readonly string[] | undefined,
): CodeOptions {
  const { components } = stack
  const secretFiles = Object.values(components)
    .flatMap((component) => [...secretsOf(component).map(({ source }) => source), ...checkSecretsOf(component)])
    .flatMap((source) => (source.from === 'file' ? [source.path] : []))
  return {
    services: Object.keys(components).filter((name) => components[name]?.kind === 'service'),
    signers: Object.entries(components).flatMap(([name, component]) => (maySign(signingOf(component)) ? name : [])),
    clients: Object.fromEntries(Object.entries(components).map(([name, component]) => [name, clientsOf(component)])),
    customChains: Object.entries(components).flatMap(([name, one]) => (one.kind === 'chain' && one.facts ? name : [])),
    excluded: [...(stackFile === undefined ? [] : [stackFile]), ...secretFiles],
    backupPaths: backupPathsOf(stack),
    rerunOn: Object.fromEntries(
      Object.entries(components).flatMap(([name, one]) => (one.kind === 'job' ? [[name, one.rerunOn]] : [])),
    ),
    directory: stackFile && dirname(stackFile),
    changing,
  }
}

/** A client with a PATH of its own is not found on that of the command. */
function clientsOf(component: Stack['components'][string]): readonly string[] {
  if (component.kind !== 'validator' && !(component.kind === 'chain' && component.beacon)) return []
  const beacon = component.kind === 'chain' ? component.beacon : undefined
  const hasOwnPath = 'PATH' in { ...component.env, ...beacon?.env }
  return [component.run, beacon?.run].flatMap((run) => run?.[0] ?? []).filter((one) => !hasOwnPath || one.includes('/'))
}

/** Lists the secret files of backups, and their repositories on this machine. The directory around a repository may hold code too. */
function backupPathsOf(stack: Stack): readonly string[] {
  const repositories = [...backupsOf(stack)].flatMap(([name, backup]) => {
    const to = copiesIn(backup)?.to
    return to !== undefined && isAbsolute(to) ? join(to, `${stack.name}-${originalNameOf(stack, name)}-backup`) : []
  })
  return [...repositories, ...backupSecretsOf(stack).flatMap((source) => (source.from === 'file' ? source.path : []))]
}
