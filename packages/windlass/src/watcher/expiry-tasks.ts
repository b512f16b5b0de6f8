import { isIP } from 'node:net'
import { readCertificate } from '@windlass/cluster/read-certificate'
import { describeError, systemCode } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Trouble } from '@windlass/rollout/troubles'
import { timeText } from '@windlass/rollout/watch'
import type { WatcherTask, Watching } from '@windlass/rollout/watcher-task'
import { type IngressRoute, servedName } from '@windlass/target/ingress-route'

const hourMs = 3_600_000

/** Finds backups that are older than their recovery point objective. */
export function backupAges({ config, watch, words, clock, backedUpAtMs }: Watching): WatcherTask {
  return {
    name: 'backups',
    everyMs: 60_000,
    async run(signal) {
      const troubles: Trouble[] = []
      for (const { component, recoveryPointHours } of config.backups) {
        const atMs = await backedUpAtMs?.(component, signal)
        if (atMs === undefined || clock.nowMs() - atMs <= recoveryPointHours * hourMs) continue
        troubles.push({
          key: `${component} backup`,
          component,
          isCritical: false,
          facts: `${component} has had no backup since ${timeText(atMs)}; its objective is ${recoveryPointHours} hours.`,
          likely: 'Its backups fail, take too long, or are suspended.',
          next: words.windlass(`backup ${component}`),
        })
      }
      watch.setFound('backups', troubles)
    },
  }
}

/** Certificates are renewed when a third of their life is left. One that lives for months is reported two weeks ahead. */
const lastShare = 1 / 6
const longestNoticeMs = 14 * 24 * hourMs

/** Finds certificates that expire soon, as clients get them. */
export function certificateAges(watching: Watching): WatcherTask {
  const { config, watch, words, clock } = watching
  const found = new Map<string, Trouble>()
  return {
    name: 'certificates',
    everyMs: 5 * 60_000,
    async run(signal) {
      if (config.certificates.length === 0) return
      const routes = await routesOf(watching, signal).catch(mayFail({ fallback: [] }))
      const notes: string[] = []
      for (const { component, host, port } of config.certificates) {
        try {
          const name = servedName(host)
          const address = routes.find((route) => route.isSecure && route.host === host)?.address
          // A pod cannot reach the address of every load balancer.
          const atIngress = address && (await validityOf(name, address, signal).catch(mayFail()))
          const { fromMs, toMs } = atIngress ?? (await validityOf(name, { host: name, port }, signal))
          const leftMs = toMs - clock.nowMs()
          found.delete(component)
          if (leftMs > Math.min((toMs - fromMs) * lastShare, longestNoticeMs)) continue
          found.set(component, {
            key: `${component} certificate ${leftMs <= 0}`,
            component,
            isCritical: leftMs <= 0,
            facts: `The certificate of ${host} ${leftMs <= 0 ? 'expired' : 'expires'} on ${timeText(toMs)}.`,
            likely: 'Its issuer cannot renew it, or it was installed by hand.',
            next: words.windlass('go-live'),
          })
        } catch (error) {
          signal.throwIfAborted()
          notes.push(`not seen: the certificate of ${host}: ${systemCode(error) ?? describeError(error).message}`)
        }
      }
      watch.setFound('certificates', [...found.values()], notes)
    },
  }
}

async function routesOf({ target, watch }: Watching, signal: AbortSignal): Promise<readonly IngressRoute[]> {
  const observation = watch.latest?.observation ?? (await target.observe({ isQuick: true, signal }))
  return (await target.routes?.ingressRoutes(observation, signal)) ?? []
}

function validityOf(name: string, address: NonNullable<IngressRoute['address']>, signal: AbortSignal) {
  return readCertificate({ ...address, servername: isIP(name) ? '' : name }, signal)
}
