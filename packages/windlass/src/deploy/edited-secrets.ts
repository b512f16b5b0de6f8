import type { DescribedRelease } from '@windlass/rollout/described-release'
import type { WantedRelease } from '@windlass/rollout/release-context'
import { digestOf } from '@windlass/target/canonical-json'
import { type Resource, storedValuesAnnotation } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { adoptedSecrets, nameOf, type PresentSecrets, type RenamedStore, withStores } from './kept-secrets.ts'

/**
 * Returns an earlier release in which adopted Secrets keep the values that another tool has set, as in a rotation with kubectl. Those
 * are in no release, so a rollback would lose them.
 */
export async function withValuesOfOthers(
  release: DescribedRelease & Pick<WantedRelease, 'only'>,
  { applied, storedValues, signal }: PresentSecrets,
): Promise<DescribedRelease & Pick<WantedRelease, 'warnings'>> {
  const renamed: RenamedStore[] = []
  const warnings: string[] = []
  let { resources } = release.rendered
  const secrets = adoptedSecrets(release).filter(({ component }) => release.only?.includes(component) ?? true)
  const read = async (secret: Resource) => ({
    secret,
    filled: await storedValues.filled(objectBody(secret.body), signal),
    ofOthers: Object.entries(await storedValues.setByOthers(nameOf(secret), signal)),
  })
  for (const { secret, filled, ofOthers } of await Promise.all(secrets.map(read))) {
    const name = nameOf(secret)
    const { metadata, data = {}, stringData = {} } = filled
    const from = metadata?.annotations?.[storedValuesAnnotation]
    const inData = ofOthers.filter(([key, value]) => key in data && data[key] !== value)
    const inText = ofOthers.filter(([key, value]) => key in stringData && !wasWritten({ secret, key, value }, applied))
    if (from !== undefined && inData.length > 0)
      renamed.push({ from, to: await storedValues.nameOf(name, { ...data, ...Object.fromEntries(inData) }, signal) })
    if (inText.length > 0)
      resources = resources.map((one) => (one === secret ? withoutText(one, new Map(inText)) : one))
    const keys = [...new Map([...inData, ...inText]).keys()].join(', ')
    if (keys !== '')
      warnings.push(
        `Secret ${name} keeps the values that were set outside Windlass: ${keys}. Put them into your files.`,
      )
  }
  const rendered = resources === release.rendered.resources ? release.rendered : { ...release.rendered, resources }
  return { ...withStores({ ...release, rendered }, renamed, applied), warnings }
}

/** Returns the Secrets of the running release with the values of others, and with their digests, for the undo of a failed release. */
export async function keptInUndo(running: DescribedRelease, present: PresentSecrets): Promise<readonly Resource[]> {
  const { resources } = (await withValuesOfOthers(running, present)).rendered
  return adoptedSecrets(running).flatMap((secret) => {
    const kept = resources.find(({ id, digest }) => id === secret.id && digest !== secret.digest)
    return kept ? { ...kept, digest: secret.digest } : []
  })
}

/** Whether a release has this value in `stringData`. Writing that leaves the former manager of the key on record. */
function wasWritten(
  { secret, key, value }: { readonly secret: Resource; readonly key: string; readonly value: string },
  applied: readonly Resource[],
): boolean {
  const text = Buffer.from(value, 'base64').toString()
  return applied.some(({ id, body }) => id === secret.id && objectBody(body).stringData?.[key] === text)
}

/** Leaves keys out of `stringData`, so that their values stay. */
function withoutText(secret: Resource, keys: ReadonlyMap<string, unknown>): Resource {
  const rest = Object.entries(objectBody(secret.body).stringData ?? {}).filter(([key]) => !keys.has(key))
  const body = { ...objectBody(secret.body), stringData: Object.fromEntries(rest) }
  return { ...secret, body, digest: digestOf(body) }
}
