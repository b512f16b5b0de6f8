import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import type { Draft } from '../draft.ts'
import { alternatives } from '../finding.ts'
import { isRecord, type Path } from '../path.ts'
import { isPlaceholder } from '../placeholder.ts'
import { secretsOf } from '../references.ts'
import { eachComponent, type Findings } from './system.ts'

/** Reports secrets with placeholder sources, and two secrets that would be passed in the same variable. */
export const checkSecrets = eachComponent(({ draft }) => {
  const unfilled = secretsOf(draft).map(
    (secret): Findings =>
      Object.entries(secret.source)
        .filter(([key, value]) => key !== 'from' && typeof value === 'string' && isPlaceholder(value))
        .map(([key]) => ({
          path: [...secret.path, key],
          message: 'is empty or a placeholder',
          hint: 'Set the real source of the secret.',
        })),
  )
  return [unfilled, checkNodeKeys(draft), checkVariables('secrets' in draft ? Object.keys(draft.secrets ?? {}) : [])]
})

/** Nodes with the same key would mistake each other for themselves. */
function checkNodeKeys(draft: Draft): Findings {
  if (draft.kind !== 'chain') return []
  const fields = (['keys', 'signers'] as const).filter((field) => ['env', 'literal'].includes(draft[field]?.from ?? ''))
  return fields.map((field) => ({
    path: [field, 'from'],
    message: 'is a single value, but every node needs its own key',
    hint: 'Use a directory, {from: file, path: …}, with one file for each node, or an existing Secret.',
    allowed: ['file', 'existing', 'external'],
  }))
}

/** `API_KEY_FILE` holds the path of the file of `api-key`, and would also hold that of `api.key`. */
function checkVariables(secrets: readonly string[]): Findings {
  const variableOf = (secret: string) => secret.replaceAll(/[^a-z0-9]+/g, '_')
  return secrets.map((secret, index): Findings => {
    const first = secrets.slice(0, index).find((other) => variableOf(other) === variableOf(secret))
    if (first === undefined) return []
    const message = `is passed to the process in the same variable as \`${first}\``
    return { path: ['secrets', secret], at: 'key', message, hint: 'Choose another name.' }
  })
}

/** Reports settings of a detector that name a secret which the detector does not have. */
export const checkNamedSecrets = eachComponent(({ draft, name: component }) => {
  if (draft.kind !== 'detector') return []
  const { sources = [], apiKeys = [], webhooks = [], sentry, redis, secrets = {} } = draft
  const known = Object.keys(secrets)
  const check = (path: Path, name: string | undefined): Findings => {
    if (name === undefined || known.includes(name)) return []
    const hint = `Add its source under components.${component}.secrets.`
    return { path, message: `\`${component}\` has no secret \`${name}\``, hint, ...alternatives(name, known) }
  }
  return [
    sources.map((source, index) => {
      if (source.kind === 'external-node')
        return [source.urlSecret].flat().map((name) => check(['sources', index, 'urlSecret'], name))
      return source.kind === 'etherscan' ? check(['sources', index, 'apiKeySecret'], source.apiKeySecret) : []
    }),
    apiKeys.map(({ secret }, index) => check(['apiKeys', index, 'secret'], secret)),
    webhooks.map(({ secret }, index) => check(['webhooks', index, 'secret'], secret)),
    check(['sentry', 'secret'], sentry?.secret),
    check(['redis', 'passwordSecret'], redis?.passwordSecret),
    check(['redis', 'caSecret'], redis?.caSecret),
  ]
})

/** Reports literal secrets in production. */
export const checkTestSecrets = eachComponent(({ draft, system }) => {
  if (system.tier !== 'production') return []
  return secretsOf(draft)
    .filter(({ source }) => source.from === 'literal')
    .map(({ path }) => ({
      path,
      at: 'key',
      message: `is a literal test value, which ${system.environment} must not use`,
      hint: 'Set its source: from env, file, existing or external.',
    }))
})

/** Names that describe or locate a secret, rather than hold its value. */
const aboutSecret =
  /^existing|(file|path|dir|name|id|url|uri|host|type|ttl|seconds|ms|length|count|limit|enabled|expiry|tokens|secretkey|passwordkey|ref)$/i

/**
 * Reports plain-text passwords in variables, arguments and configuration: everybody who can read the objects sees them.
 */
export const checkPlainSecrets = eachComponent(({ draft, system }) => {
  if (system.tier === 'test') return []
  return plainTexts(draft).map(({ path, key, text }): Findings => {
    const isSecret =
      looksSecret(key) && !aboutSecret.test(key) && /[^\d.]/.test(text) && !/^(\/|true$|false$)/.test(text)
    if (!isSecret && text.search(passwordOfAddress) === -1) return []
    return {
      severity: 'warning',
      path,
      message: 'looks like a secret, readable by everyone who can read this file or the pods',
      hint: hints[draft.kind === 'chart' || draft.kind === 'manifests' ? draft.kind : 'program'],
    }
  })
})

const hints = {
  program: 'Set its source under `secrets`; the process then gets the path of a file that contains the value.',
  chart: 'Name an existing Secret in the values: most charts have a setting such as `existingSecret`.',
  manifests: 'Refer to the key of a Secret, which an ExternalSecret can create.',
} as const

interface PlainText {
  readonly path: Path
  readonly key: string
  readonly text: string
}

function plainTexts(draft: Draft): readonly PlainText[] {
  const sidecars = 'pod' in draft ? Object.entries(draft.pod?.sidecars ?? {}) : []
  return [
    ...('env' in draft ? textsIn(draft.env, ['env']) : []),
    ...('args' in draft ? argumentsIn(draft.args, ['args']) : []),
    ...(draft.kind === 'service' ? textsIn(draft.config, ['config']) : []),
    ...(draft.kind === 'chart' ? textsIn(draft.values, ['values']) : []),
    ...(draft.kind === 'manifests' ? textsOf(draft.objects) : []),
    ...sidecars.flatMap(([sidecar, { env, args }]) => [
      ...textsIn(env, ['pod', 'sidecars', sidecar, 'env']),
      ...argumentsIn(args, ['pod', 'sidecars', sidecar, 'args']),
    ]),
  ]
}

/** The texts of Kubernetes objects. Each Secret among them is a problem of its own. */
function textsOf(objects: readonly { readonly kind: string }[] = []): readonly PlainText[] {
  return objects.flatMap((object, index) => (object.kind === 'Secret' ? [] : textsIn(object, ['objects', index])))
}

/** Every string below `value`, with its key. */
function textsIn(value: unknown, path: Path): readonly PlainText[] {
  if (typeof value === 'string')
    return [{ path, key: String(path.findLast((key) => typeof key === 'string')), text: value }]
  if (Array.isArray(value)) return value.flatMap((item, index) => textsIn(item, [...path, index]))
  if (!isRecord(value)) return []
  const { name, value: text } = value
  // A variable of a container.
  if (typeof name === 'string' && typeof text === 'string') return [{ path: [...path, 'value'], key: name, text }]
  return Object.entries(value).flatMap(([key, item]) => textsIn(item, [...path, key]))
}

/** Parses `--password=hunter2` into key `password` and its value. */
function argumentsIn(args: readonly string[] = [], path: Path): readonly PlainText[] {
  return args.map((argument, index) => {
    const [, key = '', text = argument] = /^--?([\w.-]+)=(.*)$/s.exec(argument) ?? []
    return { path: [...path, index], key, text }
  })
}
