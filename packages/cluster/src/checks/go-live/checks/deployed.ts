import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { ISecret } from 'kubernetes-models/v1'
import { type Live, timeMs } from '../../../api/live/live-object.ts'
import { componentAnnotation } from '../../../api/ownership.ts'
import { fails, type Outcome, passes } from '../../check-result.ts'
import type { CheckOf, GoLiveLook } from '../go-live-check.ts'

export function checkReplicas({ observation }: GoLiveLook, check: CheckOf<'replicas-ready'>): Outcome {
  const found = observation.resources.find(({ id }) => id === check.resource)
  if (found === undefined) return fails('it does not exist', 'Deploy it.')
  const ready = found.replicas.filter(({ readiness }) => readiness.state === 'ready')
  const detail = `${ready.length} of ${check.replicas} are ready`
  if (found.readiness.state === 'ready' && ready.length >= check.replicas) return passes(detail)
  return fails(`${detail}: ${found.readiness.detail}`, '`windlass diagnose` shows the reason.')
}

export async function checkSecret(
  { facts, isPlaceholder }: GoLiveLook,
  check: CheckOf<'secret-filled'>,
): Promise<Outcome> {
  const { secret: name, key } = check
  const path = `/api/v1/namespaces/${facts.scope.namespace}/secrets/${name}`
  const secret = await facts.get<Live<ISecret>>(path)
  if (secret === undefined) return fails(`there is no Secret ${name}`)
  const value = secret.data?.[key]
  if (value === undefined || value === '') return fails(`it has no key ${key}`)
  if (isPlaceholder(Buffer.from(value, 'base64').toString('utf8'))) return fails('it contains a placeholder')
  return passes('it contains a real value')
}

const hourMs = 3_600_000

/**
 * Checks the age of the last successful backup of the component's CronJob. Whether it can be restored is a separate
 * check.
 */
export async function checkBackup(look: GoLiveLook, check: CheckOf<'backup-recent'>): Promise<Outcome> {
  const { facts, nowMs } = look
  const jobs = await facts.inNamespace<Live<ICronJob>>('cronjobs', 'apis/batch/v1')
  const own = jobs.filter(
    ({ metadata }) =>
      [check.component, `${check.component}-backup`].includes(metadata.annotations?.[componentAnnotation] ?? '') &&
      metadata.name.endsWith('-backup'),
  )
  const [job] = own
  if (job === undefined) return fails('there is no CronJob for backups', 'Deploy it.')
  const [last] = own.map(({ status }) => timeMs(status?.lastSuccessfulTime)).toSorted((a, b) => b - a)
  if (last === undefined || last === 0)
    return fails('there is no backup yet', `Run \`${backupCommand(job, check.component)}\`.`)
  const hours = (nowMs - last) / hourMs
  const detail = `the last backup is ${Math.round(hours * 10) / 10} hours old`
  return hours <= check.maxAgeHours ? passes(detail) : fails(detail, 'Find out why its CronJob fails.')
}

/** `windlass backup` does not run the programs with which users write archives. */
function backupCommand({ metadata: { name }, spec }: Live<ICronJob>, component = ''): string {
  const isArchive = spec?.jobTemplate.spec?.template.spec?.volumes?.some((volume) => volume.name === 'archive')
  return isArchive ? `kubectl create job --from=cronjob/${name} ${name}-first` : `windlass backup ${component}`
}
