import { defaultProxyImage } from '../components/cache.ts'
import { isClientImage } from '../components/ethereum.ts'
import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import { isProgramFile } from '../program.ts'
import { imageRepository, imagesOf, type NamedImage } from '../references.ts'
import { imageOfBackups, isBuilt } from '../registry.ts'
import { eachComponent, graded, type System } from './system.ts'

/** Reports local program files used as images, and mutable image references. */
export const checkImages = eachComponent(({ draft, system }) => {
  // An operator chooses the image itself, and external brokers run already.
  if (draft.kind === 'broker' && draft.form !== 'brokers') return []
  return imagesOf(draft).flatMap((named) => {
    if (draft.kind === 'cache' && named.path[0] === 'proxy' && (draft.replicas ?? 1) < 3) return []
    if (named.path.length === 1 ? isBuilt(named.image) : named.image === imageOfBackups) return []
    const finding = checkImage(system, named)
    return finding === undefined ? [] : [{ path: named.path, ...finding }]
  })
})

const digestPattern = /@sha256:[0-9a-f]{64}$/

const referencePattern = /^([A-Za-z0-9.-]+(:\d+)?\/)?[a-z0-9]+([._/-]+[a-z0-9]+)*(:\w[\w.-]{0,127})?$/

function checkImage(system: System, { image }: NamedImage): Omit<StackFinding, 'path' | 'at'> | undefined {
  const { environment, tier } = system
  if (image.startsWith('builtin:') || isProgramFile(image))
    return {
      message: `\`${image}\` is a local program, but Kubernetes runs container images`,
      hint: `Replace it by \`build: DIRECTORY\` with a Dockerfile, or by an image under environments.${environment}.images; \`run\` starts a program locally.`,
    }
  if (!referencePattern.test(image.replace(/@sha256:[^@]*$/, '')))
    return {
      message: `\`${image}\` is not a valid image reference`,
      hint: 'Write it as registry.example.com/name:version, with the name in lower case.',
    }
  if (digestPattern.test(image)) return undefined
  if (image.includes('@'))
    return {
      message: `\`${image}\` does not end in a digest`,
      hint: 'Write the digest as @sha256: and 64 hexadecimal digits.',
    }
  const tag = image.slice(imageRepository(image).length + 1)
  // A description that does not name the image of a cache's proxy is valid, so its default only causes a warning.
  const mayLackDigest = image === defaultProxyImage || isClientImage(image) || system.mayLackDigest(image)
  const severity = mayLackDigest ? 'warning' : graded(system)
  if (tag === '' || tag === 'latest')
    return {
      severity,
      message: `\`${image}\` has no fixed version, so ${environment} can be neither reproduced nor rolled back`,
      hint: 'Add a version and its digest: name:1.4.0@sha256:….',
    }
  if (tier === 'test') return undefined
  return {
    severity,
    message: `\`${image}\` has no digest in ${environment}, and a tag can be pushed again with other contents`,
    hint: `Add it to the reference, or under environments.${environment}.images: {${image}: '@sha256:…'}.`,
  }
}

interface Mounts {
  /** Names of volumes that the pod already has. */
  readonly volumes: readonly string[]
  /** Directories that are already mounted and writable. */
  readonly own: readonly string[]
  /** Directories of files that are mounted read-only, so that nothing can be mounted inside them either. */
  readonly readOnly: readonly string[]
}

/** Reports writable directories whose path or volume name is taken in the pod, and missing ones that a broker needs. */
export const checkWritable = eachComponent(({ draft, name }) => {
  if (!('pod' in draft) || draft.pod === undefined) return []
  const path = ['pod', 'writable']
  const mounts = mountsOf(draft)
  const entries = Object.entries(draft.pod.writable)
  const findings = entries.flatMap(([volume, directory], index): readonly StackFinding[] => {
    const place = [...path, volume]
    if (mounts.volumes.includes(volume)) {
      const message = `is already the name of a volume in the pods of \`${name}\``
      return [{ path: place, at: 'key', message, hint: 'Choose another name.' }]
    }
    const before = entries.slice(0, index).map(([, other]) => other)
    const taken =
      [...mounts.own, ...mounts.readOnly, ...before].find((other) => other === directory) ??
      mounts.readOnly.find((other) => directory.startsWith(`${other}/`))
    if (taken === undefined) return []
    const message = `\`${taken}\` is already mounted`
    return [{ path: place, message, hint: 'Choose another directory, or remove it.' }]
  })
  const needsTmp = draft.kind === 'broker' && draft.form === 'brokers'
  if (!needsTmp || entries.some(([, directory]) => directory === '/tmp')) return findings
  const message = 'does not include `/tmp`, where a broker writes its configuration when it starts'
  return [...findings, { path, message, hint: 'Add it: tmp: /tmp.' }]
})

const secretDirectories = ['/run/secrets/windlass', '/run/secrets/windlass-keys']

function mountsOf(draft: Draft): Mounts {
  const usual = { volumes: ['data', 'config', 'secrets'], own: ['/data'] }
  switch (draft.kind) {
    case 'cache':
      return {
        volumes: [...usual.volumes, 'run'],
        own: [...usual.own, '/run/redis'],
        readOnly: ['/etc/redis', ...secretDirectories],
      }
    case 'broker':
      return { ...usual, readOnly: ['/etc/kafka/windlass', ...secretDirectories] }
    case 'chain':
      if (draft.facts) return { ...usual, own: [draft.dataPath ?? '/data'], readOnly: secretDirectories }
      return { ...usual, volumes: [...usual.volumes, 'keys'], readOnly: ['/etc/windlass', ...secretDirectories] }
    case 'database':
      return { ...usual, own: [draft.dataPath ?? '/data'], readOnly: secretDirectories }
    default:
      return { ...usual, readOnly: ['/etc/windlass', ...secretDirectories] }
  }
}
