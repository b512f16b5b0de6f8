import type { ISecret } from 'kubernetes-models/v1'
import { readIfAllowed } from '../../api/live/collection.ts'
import type { Live } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { secretsApi } from '../secrets-api.ts'

/** Reads a Secret with its values. Returns `undefined` if it is missing, or if the user may not read it. */
export async function readSecret(
  scope: NamespaceScope,
  name: string,
  signal: AbortSignal,
): Promise<Live<ISecret> | undefined> {
  const path = secretsApi(scope).pathOf(name)
  const secret = await readIfAllowed<Live<ISecret>>({ connection: scope.connection, path, signal })
  return typeof secret === 'string' ? undefined : secret
}

/** Returns the values of a Secret as text, by key. */
export function valuesOf(secret: Live<ISecret> | undefined): Readonly<Record<string, string>> {
  const entries = Object.entries(secret?.data ?? {})
  return Object.fromEntries(entries.map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]))
}
