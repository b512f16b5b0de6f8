import type { Rendered } from '@windlass/target/resource'
import type { ISecret, IServiceAccount } from 'kubernetes-models/v1'
import type { Live } from '../../../api/live/live-object.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { type FoundImage, findImage, type RegistryMirror, registryCredentials } from '../registry/find-image.ts'
import { type PodGroup, podGroups } from '../rendered-pods.ts'
import { createdSecrets } from '../secrets-of-objects.ts'

interface ImageOptions {
  readonly mirrors: readonly RegistryMirror[]
  readonly built?: readonly string[]
  /** Why this machine could not build or push the images of `built`. */
  readonly buildProblems?: readonly Problem[]
}

/** Checks that every image is in its registry, and that the pods may pull it. */
export async function checkImages(
  facts: ClusterFacts,
  rendered: Rendered,
  { mirrors, built = [], buildProblems = [] }: ImageOptions,
): Promise<CheckResult> {
  const { signal } = facts
  const uses: { readonly image: string; readonly by: string; readonly names: readonly string[] }[] = []
  for (const group of podGroups(rendered)) {
    const names = await pullSecrets(facts, rendered, group)
    const { initContainers = [], containers } = group.template.spec
    for (const { image } of [...initContainers, ...containers])
      if (image !== undefined && !built.includes(image)) uses.push({ image, by: group.name, names })
  }
  const pulls = Map.groupBy(uses, ({ image, names }) => [image, ...names].join(' '))
  const findings = await Promise.all(
    pulls.values().map(async (same) => {
      const { image = '', names = [] } = same[0] ?? {}
      const secrets = await Promise.all(names.map((name) => facts.named<Live<ISecret>>('secrets', name)))
      const credentials = registryCredentials(secrets.filter((secret) => typeof secret !== 'string'))
      const unseen = names.find((name, index) => isUnseen(name, secrets[index], rendered))
      const users = [...new Set(same.map(({ by }) => by))].toSorted().join(', ')
      return findingOf(`${image} (${users})`, await findImage({ image, mirrors, credentials, signal }), unseen)
    }),
  )
  const passed = [
    ...(uses.length > 0 || built.length === 0
      ? [`All ${new Set(uses.map(({ image }) => image)).size} images are in their registries.`]
      : []),
    ...(built.length > 0 ? [`The deploy builds ${new Set(built).size} of its own, unless its registry has them.`] : []),
  ]
  return checkOf('images', [...findings.flat(), ...buildProblems], passed.join(' '))
}

/** Whether the content of a pull secret is unknown here: the user may not read it, or the release is to create it. */
function isUnseen(name: string, secret: Live<ISecret> | string | undefined, { resources }: Rendered): boolean {
  const isCreated = () => resources.some(({ body }) => createdSecrets(body).includes(name))
  return secret === 'forbidden' || (secret === 'missing' && isCreated())
}

/** Names of the pull secrets of a pod: its own or, if it has none, those of its ServiceAccount. */
async function pullSecrets(facts: ClusterFacts, rendered: Rendered, group: PodGroup): Promise<readonly string[]> {
  const { imagePullSecrets = [], serviceAccountName = 'default' } = group.template.spec
  const own = imagePullSecrets.flatMap(({ name }) => name ?? [])
  if (own.length > 0) return own
  const planned = rendered.resources.find(({ id }) => id === `v1/ServiceAccount/${serviceAccountName}`)?.body
  const present = await facts.named<Live<IServiceAccount>>('serviceaccounts', serviceAccountName)
  const accounts = [planned as IServiceAccount | undefined, typeof present === 'string' ? undefined : present]
  const named = accounts.flatMap((account) => account?.imagePullSecrets ?? [])
  return [...new Set(named.flatMap(({ name }) => name ?? []))]
}

/** `unseen` is the name of a pull secret that could not be read. */
function findingOf(image: string, found: FoundImage, unseen: string | undefined): readonly Problem[] {
  switch (found.state) {
    case 'found':
      return []
    case 'missing':
      return [fails(`${image} is not in its registry.`, 'Push the image, or correct its name.')]
    case 'denied': {
      if (unseen !== undefined) {
        const detail = `The registry has ${image} only for users that log in, and the pull secret ${unseen} cannot be read.`
        return [warns(detail, `Check that ${unseen} contains credentials for the registry.`)]
      }
      const remedy =
        'Add a Secret with credentials for the registry to `pullSecrets` of the components, or to their ServiceAccount.'
      return [fails(`The registry denies access to ${image}.`, remedy)]
    }
    case 'unknown': {
      const remedy = 'If the machines of the cluster can reach the registry and only this one cannot, ignore this.'
      return [warns(`Cannot reach the registry of ${image}: ${found.reason}.`, remedy)]
    }
  }
}
