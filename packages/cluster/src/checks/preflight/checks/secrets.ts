import type { Rendered } from '@windlass/target/resource'
import type { ISecret } from 'kubernetes-models/v1'
import type { Live } from '../../../api/live/live-object.ts'
import { secretKeysOfPods, type WantedSecretKey } from '../../../pods/referenced.ts'
import {
  originInWords,
  problemInWords,
  resolveSecrets,
  type SecretPlaces,
  sourcedSecrets,
} from '../../../state/secrets/resolve-secrets.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { podGroups } from '../rendered-pods.ts'
import { createdSecrets, secretKeysOfObjects } from '../secrets-of-objects.ts'

/** Checks that every secret has a value, whether a deploy writes it or it must exist already. `known` has the placeholders. */
export async function checkSecrets(
  facts: ClusterFacts,
  rendered: Rendered,
  places: SecretPlaces,
  known: readonly Problem[] = [],
): Promise<CheckResult> {
  const { problems } = await resolveSecrets(sourcedSecrets(rendered.resources), places)
  const findings: Problem[] = problems.map((problem) =>
    fails(`${problemInWords(problem)}.`, `Put the value of ${problem.key} into ${originInWords(problem.origin)}.`),
  )
  const made = new Set(rendered.resources.flatMap(({ body }) => createdSecrets(body)))
  const wanted = [
    ...podGroups(rendered).flatMap(({ template }) => secretKeysOfPods([template])),
    ...secretKeysOfObjects(rendered),
  ]
  const needed = Map.groupBy(
    wanted.filter(({ secret, optional }) => !optional && !made.has(secret)),
    ({ secret }) => secret,
  )
  for (const secret of needed) findings.push(...(await judgeExisting(facts, secret)))
  const count = sourcedSecrets(rendered.resources).length + needed.size
  const hasStore = rendered.resources.some(({ id }) => id.includes('/ExternalSecret/'))
  const unread = hasStore ? ' The entries of the secret store were not checked: only a deploy reads them.' : ''
  return checkOf(
    'secrets',
    [...findings, ...known],
    `All ${count} Secrets with values from outside the stack file are complete.${unread}`,
  )
}

async function judgeExisting(facts: ClusterFacts, [name, keys]: [string, readonly WantedSecretKey[]]) {
  const { namespace } = facts.scope
  const secret = await facts.named<Live<ISecret>>('secrets', name)
  if (secret === 'forbidden') {
    const names = keys.flatMap(({ key }) => key ?? []).join(', ')
    const detail = `You may not read the Secret ${name}, so its content was not checked.`
    const remedy = `Check that the Secret ${name} has ${names === '' ? 'its values' : `values under ${names}`}.`
    return [warns(detail, remedy)]
  }
  if (secret === 'missing') {
    const detail = `The Secret ${name} is not in the namespace ${namespace}.`
    return [fails(detail, `Create the Secret ${name}; the stack file refers to it as an existing one.`)]
  }
  return keys.flatMap(({ key }): Problem[] => {
    if (key === undefined) return []
    const value = secret.data?.[key]
    const remedy = `Add the value to the Secret ${name}.`
    if (value === undefined) return [fails(`The Secret ${name} has no key ${key}.`, remedy)]
    if (Buffer.from(value, 'base64').toString().trim() !== '') return []
    return [fails(`The Secret ${name} has an empty value under ${key}.`, remedy)]
  })
}
