import { readFile } from 'node:fs/promises'
import type { ApiKey } from '@windlass/service/api-keys'
import type { DetectorConfig } from '../../schemas/detector-config.ts'
import { readSecret } from './read-secret.ts'

/** Reads the configured keys, and the one that a stack adds to them. Throws like {@link readSecret}. */
export async function readApiKeys({ apiKeys = [], readerKeyFile }: DetectorConfig): Promise<ApiKey[]> {
  const keys = await Promise.all(
    apiKeys.map(async ({ keyFile, ...key }) => ({ ...key, key: await readSecret(keyFile) })),
  )
  if (keys.length === 0 || readerKeyFile === undefined) return keys
  // The file is empty if another tool has applied the objects of the stack.
  const key = (await readFile(readerKeyFile, 'utf8')).trim()
  return key === '' ? keys : [...keys, { name: 'windlass', role: 'reader', key }]
}
