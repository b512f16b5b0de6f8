import { omitEmpty } from '@windlass/contract/omit-empty'
import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { KubernetesObject } from '../object/object.ts'
import { scriptText } from '../script-text.ts'
import { dataDirectory } from './objects/storage.ts'

const recordMount = { name: 'last-vote', mountPath: '/var/lib/windlass-last-vote' }

/**
 * Gives each node of a chain with `lastVote` a second volume for its highest vote, and starts its command through a script that
 * compares the two. An init container would miss a restart by the kubelet. Throws `RENDER_LAST_VOTE` if the command is unknown.
 */
export function withLastVote(
  described: Stack,
  name: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const chain = described.components[name]
  if (chain?.kind !== 'chain' || chain.lastVote === undefined) return objects
  const guarded = structuredClone(objects)
  const { spec } = guarded.find(({ kind }) => kind === 'StatefulSet') as IStatefulSet
  const [container] = spec?.template.spec?.containers ?? []
  const [data] = spec?.volumeClaimTemplates ?? []
  if (container?.command === undefined || data === undefined)
    throw new CodedError('RENDER_LAST_VOTE', `In a cluster, \`lastVote\` of \`${name}\` needs \`pod.command\`.`, {
      hint: 'Set it to the entry point of the image, so that the vote can be checked before each start.',
    })
  const paths = [`${chain.dataPath ?? dataDirectory}/${chain.lastVote}`, `${recordMount.mountPath}/highest`]
  container.command = ['sh', '-c', scriptText('guard-last-vote'), 'guard-last-vote', ...paths, ...container.command]
  container.volumeMounts?.push(recordMount)
  container.terminationMessagePolicy = 'FallbackToLogsOnError'
  // Listed disks are meant for the data, so the default class provides this volume then.
  const storageClassName = chain.storage.disks ? undefined : data.spec?.storageClassName
  spec?.volumeClaimTemplates?.push({
    ...data,
    metadata: { ...data.metadata, name: recordMount.name },
    spec: omitEmpty({ accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '1Gi' } } }),
  })
  return guarded
}
