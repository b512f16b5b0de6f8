import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { backupsIn, type DescribedBackup } from '@windlass/stack/backups'
import { podSchema } from '@windlass/stack/pod'
import type { Stack } from '@windlass/stack/stack'
import type { Storage } from '@windlass/stack/workload'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IPodSpec, IPodTemplate } from 'kubernetes-models/v1'
import { namespaceOf } from '../object/context.ts'
import { podTemplateOf } from '../object/demand.ts'
import type { KubernetesObject } from '../object/object.ts'
import { backupObjects } from './components/backup.ts'

interface Owner {
  readonly name: string
  readonly objects: readonly KubernetesObject[]
}

/**
 * The objects for each entry under `backups` of manifests or a chart. They form a component of their own, `STATEFULSET-backup`,
 * so the adopted objects stay as they are. Throws `RENDER_BACKUP_UNUSABLE`.
 */
export function adoptedBackups(stack: Stack, owner: Owner): readonly Owner[] {
  const component = stack.components[owner.name]
  if (component?.kind !== 'manifests' && component?.kind !== 'chart') return []
  return backupsIn(component).map(({ part = '', backup }) => ({
    name: `${part}-backup`,
    objects: objectsOf(stack, owner, { name: part, backup }),
  }))
}

function objectsOf(stack: Stack, owner: Owner, { name, backup }: Pick<DescribedBackup, 'backup'> & { name: string }) {
  const refuse = (reason: string, hint: string) =>
    new CodedError('RENDER_BACKUP_UNUSABLE', `\`backups.${name}\` of \`${owner.name}\`: ${reason}.`, { hint })
  const sets = owner.objects.filter(({ kind }) => kind === 'StatefulSet')
  const spec = (sets.find(({ metadata }) => metadata.name === name) as IStatefulSet | undefined)?.spec
  if (spec?.template.spec === undefined)
    throw refuse(
      `there is no StatefulSet ${name}`,
      `The files have ${sets.map(({ metadata }) => metadata.name).join(', ') || 'none'}.`,
    )
  const taken = [name, `${name}-backup`].find((one) => one !== owner.name && Object.hasOwn(stack.components, one))
  if (taken) throw refuse(`another component is named ${taken}`, 'Rename that component.')
  if (stack.failover) throw refuse('a failover cannot move adopted data', 'Use an environment without `failover`.')
  if (spec.ordinals?.start || owner.objects.some((object) => scales(object, name)))
    throw refuse(
      'the numbers of its pods are not fixed from 0 on',
      'Set `replicas`, without an autoscaler or `ordinals`.',
    )
  const claims = spec.volumeClaimTemplates ?? []
  const names = claims.map(({ metadata }) => metadata?.name ?? '')
  const { volume = names.length === 1 ? names[0] : undefined } = backup
  const claim = claims.find(({ metadata }) => metadata?.name === volume)?.spec
  if (names.length === 0)
    throw refuse('it has no `volumeClaimTemplates`', 'Only the claims of its replicas can be backed up.')
  if (claim === undefined || volume === undefined)
    throw refuse(`it has the volumes ${names.join(', ')}`, 'Name one of them with `volume`.')

  const like = spec.template.spec
  const user = userOf(like)
  const storage = { size: String(claim.resources?.requests?.['storage']), class: claim.storageClassName } as Storage
  // The name of a StatefulSet lacks that of the stack, and several stacks may share a destination.
  const placed =
    'copies' in backup && backup.copies
      ? { ...backup, copies: { ...backup.copies, to: `${backup.copies.to}/${stack.name}` } }
      : backup
  const objects = backupObjects({
    stack,
    namespace: namespaceOf(stack),
    name,
    objectName: name,
    labels: {},
    selector: {},
    component: {
      pod: { ...podSchema.parse({}), user },
      replicas: spec.replicas ?? 1,
      backup: placed,
      secrets: {},
      storage,
      adopted: { volume, container: like.containers[0]?.name ?? '' },
    },
  })
  return objects.map((object) => withAccessOf(like, object))
}

function scales(object: KubernetesObject, name: string): boolean {
  return (
    object.kind === 'HorizontalPodAutoscaler' && (object as IHorizontalPodAutoscaler).spec?.scaleTargetRef.name === name
  )
}

/** If only its image knows the user of a pod, only root is sure to read its files and to restore their owners. */
function userOf({ securityContext, containers }: IPodSpec): number {
  const { runAsUser, runAsNonRoot } = { ...securityContext, ...containers[0]?.securityContext }
  return runAsUser ?? (runAsNonRoot ? podSchema.parse({}).user : 0)
}

/** Lets the pods of a backup run where the replicas do, and with their groups: another `fsGroup` would change their files. */
function withAccessOf(like: IPodSpec, original: KubernetesObject): KubernetesObject {
  const object = structuredClone(original)
  const spec = (object.kind === 'PodTemplate' ? (object as IPodTemplate).template : podTemplateOf(object))?.spec
  if (spec === undefined) return object
  const { nodeSelector, tolerations, imagePullSecrets, affinity } = like
  const nodes = omitEmpty({ nodeAffinity: affinity?.nodeAffinity })
  Object.assign(spec, omitEmpty({ nodeSelector, tolerations, imagePullSecrets, affinity: nodes }))
  const runAsUser = userOf(like)
  spec.securityContext = {
    seccompProfile: { type: 'RuntimeDefault' },
    ...like.securityContext,
    runAsUser,
    runAsNonRoot: runAsUser !== 0,
  }
  const capabilities = { drop: ['ALL'], add: ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID'] }
  for (const container of runAsUser === 0 ? spec.containers : [])
    container.securityContext = { ...container.securityContext, capabilities }
  return object
}
