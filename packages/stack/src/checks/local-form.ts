import type { ComponentKind } from '../component.ts'
import { ownPorts } from '../components/custom-chain.ts'
import { isBundledSample } from '../components/detector.ts'
import { buildContextOf, publishedPorts } from '../components/settings/container.ts'
import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import { builtinPrograms, isBuiltinProgram, isProgramFile } from '../program.ts'
import { secretsOf } from '../references.ts'
import { localPort, portSetCount } from '../replicas.ts'
import { eachComponent, type Findings, type System } from './system.ts'

const noLocalForm: Partial<Record<ComponentKind, string>> = {
  cache: 'its settings are those of pods; a `service` with the image of a cache can run here',
  broker: 'its settings are those of pods; a `service` with the image of a broker can run here',
  monitoring: 'Prometheus and Grafana are not Windlass processes',
  manifests: 'Kubernetes objects need a cluster',
  chart: 'the objects of a chart need a cluster',
}

/** Reports kinds, images and secret sources that only exist on a cluster. */
export const checkLocalForm = eachComponent(({ draft, system, name }) => {
  if (isExternalBroker(draft)) return checkSecretSources(draft)
  const reason = noLocalForm[draft.kind]
  if (reason === undefined) return [checkProgram(draft, system), checkBlocks(draft, system), checkSecretSources(draft)]
  const disable = `environments.${system.environment}.overrides.components.${name}.enabled: false`
  return {
    path: ['kind'],
    message: `cannot run on this machine: ${reason}`,
    hint: `Omit it from this environment with ${disable}.`,
  }
})

/** Nothing has to run for a Kafka that exists already. */
function isExternalBroker(draft: Draft): boolean {
  return draft.kind === 'broker' && draft.form === 'external'
}

/** Other words after a dollar sign may be part of a password or a pattern. */
const shellVariable = /^\$(\{[A-Z_][A-Z0-9_]*\}|HOME|PATH|PWD|USER)$/

/** Warns of variables in `env` that are written as for a shell: no shell reads these values. */
export const checkVariableForms = eachComponent(({ draft, system }) => {
  const prefixes = [...system.names].map((name) => name.toUpperCase().replaceAll('-', '_'))
  const isSetHere = (name: string) =>
    name.startsWith('WINDLASS_') || prefixes.some((prefix) => name === `${prefix}_HOST` || name === `${prefix}_PORT`)
  return Object.entries(('env' in draft && draft.env) || {}).map(([variable, value]): Findings => {
    const found = [...value.matchAll(/\$\{?(\w+)\}?/g)].find(
      ([text, name = '']) => isSetHere(name) || shellVariable.test(text),
    )
    if (found === undefined) return []
    const message = `\`${found[0]}\` is not replaced: the program gets this text`
    const hint = isSetHere(found[1] ?? '')
      ? `Write $(${found[1]}).`
      : 'Write the value itself, or $(NAME) for a variable that Windlass sets. `secretEnv: { NAME: { from: env } }` passes on a variable of your shell.'
    return { path: ['env', variable], severity: 'warning', message, hint }
  })
})

/** The detector starts only after the chain: report missing blocks before. */
function checkBlocks(draft: Draft, { exists }: System): Findings {
  if (draft.kind !== 'detector') return []
  return (draft.sources ?? []).map((source, index): Findings => {
    if (source.kind !== 'blocks' || isBundledSample(source.path, exists) || exists(source.path)) return []
    const hint = 'Set the path of a file or directory of blocks, relative to the stack file, or mainnet-sample.'
    const message = `the file \`${source.path}\` does not exist`
    return { path: ['sources', index, 'path'], message, hint }
  })
}

function checkProgram(draft: Draft, { exists }: System): Findings {
  if (!('image' in draft) || draft.image === undefined) return []
  const { image, kind } = draft
  // Its clients are programs on the PATH, or named by `run`.
  const isCustom = draft.kind === 'chain' && draft.facts !== undefined
  if ('client' in draft && draft.client !== undefined && draft.client !== 'windlass' && !isCustom) return []
  const isOwn = (kind === 'chain' && isCustom) || kind === 'service' || kind === 'job' || kind === 'database'
  const missing = (key: string, path: string): Findings => {
    const hint = 'Set a path relative to the stack file, or in a command to the working directory.'
    return exists(path) ? [] : { path: [key], message: `the file \`${path}\` does not exist`, hint }
  }
  if (isOwn && draft.run !== undefined)
    return draft.directory === undefined ? [] : missing('directory', draft.directory)
  if (isOwn && draft.build !== undefined) return missing('build', buildContextOf(draft.build))
  if (isProgramFile(image)) return missing('image', image)
  if (isOwn && !image.startsWith('builtin:')) return []
  const allowed = Object.entries(builtinPrograms).flatMap(([program, form]) => (form.kind === kind ? [program] : []))
  if (isBuiltinProgram(image) && allowed.includes(image)) return []
  return {
    path: ['image'],
    message: image.startsWith('builtin:')
      ? `\`${image}\` cannot run as a ${kind}`
      : `\`${image}\` is a container image, but the local target runs programs`,
    hint: 'Set a program here, and the image in the overrides of the other environments.',
    allowed: [...allowed, 'the path of a program'],
  }
}

function checkSecretSources(draft: Draft): Findings {
  return secretsOf(draft)
    .filter(({ source }) => source.from === 'existing' || source.from === 'external')
    .map(({ path, source }) => ({
      path: [...path, 'from'],
      message: `\`${source.from}\` refers to a secret in a cluster, but this environment is local`,
      hint: 'Override the source in this environment.',
      allowed: ['env', 'file'],
    }))
}

/** Reports ports that two processes of a local environment would both listen on, and port numbers above 65535. */
export function checkLocalPorts(system: System): Findings {
  const findings: StackFinding[] = []
  const holders = new Map<number, string>()
  for (const [name, draft] of system.drafts) {
    if (!('ports' in draft) || draft.ports === undefined || isExternalBroker(draft)) continue
    const replicas = portSetCount(draft)
    const publish = 'publish' in draft && draft.run === undefined ? draft.publish : undefined
    for (const [port, base] of Object.entries(publishedPorts(ownPorts(draft), publish)))
      for (let ordinal = 0; ordinal < replicas; ordinal++) {
        const number = localPort(base, ordinal)
        const holder = holders.get(number)
        const own = `${name}-${ordinal}`
        if (holder === undefined && number <= 65_535) {
          holders.set(number, `port \`${port}\` of ${own}`)
          continue
        }
        const message =
          number > 65_535
            ? `the port of ${own} would be ${number}, above the maximum of 65535`
            : `${own} would listen on ${number}, which is already ${holder}`
        const hint =
          'Choose another port, or `publish` that of a container on another. On a local target each further replica uses a port 10 higher.'
        findings.push({ path: ['components', name, 'ports', port], message, hint })
        break
      }
  }
  return findings
}
