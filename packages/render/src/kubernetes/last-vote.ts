import { lastVoteVolume } from '@windlass/data/vote'
import { CodedError } from '@windlass/errors/coded-error'
import { isInMount } from '@windlass/interfaces/container-settings'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Stack } from '@windlass/stack/stack'
import { voteGuardName } from '@windlass/target/object-traits'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IVolumeMount } from 'kubernetes-models/v1'
import type { KubernetesObject } from '../object/object.ts'
import { scriptText } from '../script-text.ts'
import { dataDirectory } from './objects/storage.ts'

const recordMount = { name: lastVoteVolume, mountPath: '/var/lib/windlass-last-vote' }

interface Guarded {
  readonly name: string
  /** The path of the last vote in the container. */
  readonly path: string
  /** The words for the place where the user sets the command. */
  readonly commandSetting: string
  /** Listed disks are meant for the data, so the default class provides the second volume then. */
  readonly hasListedDisks?: boolean
}

/** Guards the StatefulSet of a chain that has `lastVote`. */
export function withLastVote(
  described: Stack,
  name: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const chain = described.components[name]
  if (chain?.kind !== 'chain' || !chain.lastVote) return objects
  const path = `${chain.dataPath ?? dataDirectory}/${chain.lastVote}`
  const guarded = { name, path, commandSetting: '`pod.command`', hasListedDisks: chain.storage.disks !== undefined }
  return objects.map((object) => (object.kind === 'StatefulSet' ? guardingVote(object, guarded) : object))
}

/**
 * Gives each pod a second volume for its highest vote, and starts its node through a script that compares the two. An init
 * container would miss a restart by the kubelet. The node is the first container with the file. Throws `RENDER_LAST_VOTE`.
 */
export function guardingVote<Set extends object>(
  set: Set,
  { name, path, commandSetting, hasListedDisks }: Guarded,
): Set {
  const refuse = (need: string, hint: string) =>
    new CodedError('RENDER_LAST_VOTE', `In a cluster, \`lastVote\` of \`${name}\` needs ${need}.`, { hint })
  const guarded = structuredClone(set)
  const { spec } = guarded as IStatefulSet
  const holdsVote = ({ mountPath, readOnly }: IVolumeMount) => !readOnly && isInMount(path, mountPath)
  const container = spec?.template.spec?.containers.find(({ volumeMounts }) => volumeMounts?.some(holdsVote))
  if (spec === undefined || container === undefined)
    throw refuse(`a writable volume that holds ${path}`, 'Name the path of the file as the node sees it.')
  if (!container.command?.length)
    throw refuse(
      commandSetting,
      'Set it to the entry point of the image, so that the vote can be checked before each start.',
    )
  const paths = [path, `${recordMount.mountPath}/highest`]
  container.command = ['sh', '-c', scriptText('guard-last-vote'), voteGuardName, ...paths, ...container.command]
  container.volumeMounts?.push(recordMount)
  container.terminationMessagePolicy = 'FallbackToLogsOnError'
  spec.volumeClaimTemplates ??= []
  const [data = {}] = spec.volumeClaimTemplates
  const storageClassName = hasListedDisks ? undefined : data.spec?.storageClassName
  spec.volumeClaimTemplates.push({
    ...data,
    metadata: { ...data.metadata, name: recordMount.name },
    spec: omitEmpty({ accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '1Gi' } } }),
  })
  return guarded
}
