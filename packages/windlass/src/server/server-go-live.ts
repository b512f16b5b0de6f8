import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { type CheckResult, confirms, fails, type Outcome, passes } from '@windlass/cluster/check-result'
import { readCertificate } from '@windlass/cluster/read-certificate'
import { isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Mount } from '@windlass/interfaces/container-settings'
import { keepsData } from '@windlass/interfaces/keeps-data'
import type { LocalTarget } from '@windlass/local/local-target'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import type { Backup } from '@windlass/stack/backup'
import { backupsOf } from '@windlass/stack/backups'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { pathClaims } from '@windlass/target/claim'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'

const hourMs = 3_600_000

/** The checks before a release on this machine takes real traffic. Changes nothing, but lets the watcher send a test. */
export async function serverGoLive(
  stack: Stack,
  target: LocalTarget,
  { testWatcher, signal }: { readonly testWatcher: () => Promise<Outcome>; readonly signal: AbortSignal },
): Promise<readonly CheckResult[]> {
  const { resources } = await target.observe({ signal })
  const rendered = expectedRelease(await readRecentReleases({ records: target.records, signal }))?.rendered
  const unready = resources
    .filter(({ readiness }) => readiness.state !== 'ready')
    .map(({ readiness }) => readiness.detail)
  const watcher = Object.values(stack.components).find((component) => component.kind === 'watcher')
  const results: CheckResult[] = [
    {
      id: 'replicas-ready',
      title: 'Everything runs',
      ...(resources.length > 0 && unready.length === 0
        ? passes('all replicas are ready')
        : fails(unready.join('\n') || 'nothing runs', 'Run `windlass up`.')),
    },
    {
      id: 'boot',
      title: 'It starts at boot',
      ...(target.serverFacts().startsAtBoot
        ? passes('its unit is enabled')
        : fails('it has no unit', 'Run `windlass up --boot`.')),
    },
    { id: 'alert-delivered', title: 'A message reaches a person', ...(await watcherOutcome(watcher, testWatcher)) },
  ]
  const backups = backupsOf(watcher ? stack : { components: {} })
  const unsaved = rendered && unsavedMounts(rendered, target.serverFacts().anonymousMounts)
  for (const name of new Set([...Object.keys(stack.components), ...backups.keys(), ...(unsaved?.keys() ?? [])])) {
    const [component, backup, mounts] = [stack.components[name], backups.get(name), unsaved?.get(name)]
    const add = (kind: string, title: string, outcome: Outcome) =>
      results.push({ id: `${kind}/${name}/data`, title: `${name}: ${title}`, component: name, ...outcome })
    if (component?.kind === 'ingress')
      add('certificate-valid', 'its certificate is trusted', await certificateOutcome(component, signal))
    if (backup === undefined && component !== undefined && keepsData(component))
      add(
        'backup-waived',
        'it needs no backup',
        confirms('it has none', 'Add `backup`, or confirm that it can be lost.'),
      )
    else if (mounts !== undefined) {
      const remedy = component && component.kind !== 'compose' ? 'Copy that yourself' : 'List it under `backups`'
      add(
        'backup-waived',
        'its mounts need no backup',
        confirms(`no backup holds ${mounts.join(', ')}`, `${remedy}, or confirm that it can be lost.`),
      )
    }
    if (backup === undefined) continue
    add(
      'backup-recent',
      'its backup is recent',
      await backupOutcome({ target, rendered, component: name, backup, signal }),
    )
    add('restore-drilled', 'its backup was restored', confirms('no drill has run', `Run \`windlass drill ${name}\`.`))
    add(
      'password-kept',
      'the password of its copies is kept elsewhere',
      confirms('only you know that', 'Keep it where it outlasts this machine.'),
    )
  }
  return results
}

async function watcherOutcome(
  watcher: ComponentOf<'watcher'> | undefined,
  testWatcher: () => Promise<Outcome>,
): Promise<Outcome> {
  if (watcher === undefined || watcher.notify.length === 0)
    return fails('no watcher sends messages', 'Add a component of kind watcher with `notify`.')
  const tested = await testWatcher()
  if (tested.state !== 'fail' && watcher.heartbeat === undefined)
    return fails('a dead machine sends no message', 'Set `heartbeat` of the watcher.')
  return tested
}

async function backupOutcome(options: {
  readonly target: LocalTarget
  readonly rendered: Rendered | undefined
  readonly component: string
  readonly backup: Backup
  readonly signal: AbortSignal
}): Promise<Outcome> {
  const { target, rendered, component, backup, signal } = options
  const to = 'copies' in backup ? backup.copies?.to : undefined
  if (rendered === undefined) return fails('nothing runs', 'Run `windlass up`.')
  if (to?.startsWith('/') && target.serverFacts().isOnSameDisk(to))
    return fails(`${to} is on the disk with the data`, 'Copy to another machine.')
  try {
    const found = await target.volumes?.listBackups({
      rendered,
      component,
      from: 'copy',
      isApplied: true,
      report: () => undefined,
      signal,
    })
    const ageHours = (Date.now() - (found?.find(({ problem }) => problem === undefined)?.atMs ?? Number.NaN)) / hourMs
    const detail = Number.isNaN(ageHours) ? 'it has no copy' : `the newest copy is ${ageHours.toFixed(1)} hours old`
    return ageHours <= backup.recoveryPointHours
      ? passes(detail)
      : fails(detail, `Run \`windlass backup ${component}\`.`)
  } catch (error) {
    if (!isCodedError(error)) throw error
    return fails(error.message, error.hint)
  }
}

/** Asks Caddy on this machine, as a client of the host would. */
async function certificateOutcome(
  { host, tls, listen }: ComponentOf<'ingress'>,
  signal: AbortSignal,
): Promise<Outcome> {
  if (tls === undefined) return fails('it has no TLS', 'Set `tls: {acme: {}}`.')
  const roots = 'acme' in tls ? tls.acme.roots : undefined
  const ca = roots && (await readFile(roots).catch(mayFail()))
  const address = listen?.address === undefined || listen.address === '0.0.0.0' ? '127.0.0.1' : listen.address
  const remedy = `Point ${host} at this machine and open ports 80 and 443; the log of Caddy says more.`
  try {
    const { toMs, fault } = await readCertificate(
      { host: address, port: listen?.https ?? 443, servername: host, ca },
      signal,
    )
    return fault
      ? fails(`clients refuse it: ${fault}`, remedy)
      : passes(`valid until ${new Date(toMs).toISOString().slice(0, 10)}`)
  } catch (error) {
    signal.throwIfAborted()
    return fails(describeError(error).message.trim(), remedy)
  }
}

/**
 * The volumes and directories that containers on one machine write to and that no backup holds, by the name of their component
 * or compose service. `volumesOfImage` gives the paths at which the image of a replica has asked for a volume.
 */
function unsavedMounts(
  { resources }: Rendered,
  volumesOfImage: (replica: string) => readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const places = resources.flatMap(({ component, body }) => {
    const { replicas = [], container, backup } = processSetSchema.safeParse(body).data ?? {}
    return replicas.flatMap(({ name, compose }) => {
      const anonymous = volumesOfImage(name).map((target): Mount => ({ kind: 'volume', target, options: [] }))
      return [...(compose?.mounts ?? container?.mounts ?? []), ...anonymous].flatMap((mount) => {
        const isSaved = compose !== undefined && backup !== undefined && (backup.paths?.includes(mount.target) ?? true)
        const place = placeOf(mount, name)
        return place === undefined ? [] : { component, place, isSaved }
      })
    })
  })
  const saved = new Set(places.filter(({ isSaved }) => isSaved).map(({ place }) => place))
  const unsaved = Map.groupBy(
    places.filter(({ place }) => !saved.has(place)),
    ({ component }) => component,
  )
  return new Map([...unsaved].map(([component, own]) => [component, [...new Set(own.map(({ place }) => place))]]))
}

function placeOf(mount: Mount, replica: string): string | undefined {
  if (mount.kind === 'text' || mount.options.includes('ro')) return undefined
  if (mount.kind === 'volume') return `the volume ${mount.name ?? `of ${replica} at ${mount.target}`}`
  // A single file is nearly always a setting.
  return statSync(mount.source, { throwIfNoEntry: false })?.isFile() ? undefined : pathClaims(mount.source)[0]?.name
}
