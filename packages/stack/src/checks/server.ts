import { leastQuorum } from '@windlass/interfaces/chain-requests'
import { maySign, signingOf } from '@windlass/interfaces/signing'
import { backupsIn, copiesIn, type DescribedBackup, dumpSettingsIn } from '../backups.ts'
import { requestsOf } from '../components/custom-chain.ts'
import type { Backup } from '../components/settings/backup.ts'
import { hasPassword } from '../copies-address.ts'
import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import type { Path } from '../path.ts'
import { eachComponent, type Findings, graded, type System } from './system.ts'

/* What one machine needs of backups and of an ingress. */

const refusal = (path: Path, message: string, hint: string): StackFinding => ({ path, at: 'key', message, hint })

/** Backups on one machine are made by the watcher. Without one they have no effect, which is reported elsewhere. */
export const checkLocalBackups = eachComponent(({ draft, system }) =>
  // Without a watcher, `unusableBackups` reports the backup as a whole.
  [...system.drafts.values()].some(({ kind }) => kind === 'watcher')
    ? backupsIn(draft).map((one) => checkLocalBackup(draft, one))
    : [],
)

function checkLocalBackup(draft: Draft, { backup, path }: DescribedBackup): Findings {
  if (backup.method === 'archive' || backup.copies === undefined)
    return refusal(
      path,
      'needs `copies`: one machine has no snapshots',
      'Set `method: copy` and `copies: {to: DIRECTORY, password: {from: env, variable: NAME}}`, or `backup: null` to go without.',
    )
  const { to, password, secrets } = backup.copies
  const at = [...path, 'copies']
  const ofCluster = [password, ...Object.values(secrets)].some(({ from }) => from === 'existing' || from === 'external')
  const dataPath = ('dataPath' in draft && draft.dataPath) || '/data'
  return [
    to.startsWith('claim:')
      ? refusal([...at, 'to'], 'needs a cluster', 'Name a server, or a directory of another disk.')
      : [],
    hasPassword(to) ? refusal([...at, 'to'], 'contains a password', 'Set restic-rest-password under `secrets`.') : [],
    ofCluster ? refusal(at, 'refers to a secret in a cluster', 'Read it from a variable or a file.') : [],
    'mounts' in draft && draft.mounts?.[dataPath]
      ? refusal(path, `would not copy the directory at ${dataPath}`, 'Use the volume, or copy that directory yourself.')
      : [],
    dumpSettingsIn(backup).length > 0 ? checkDump(draft, backup, path) : checkConsistency(draft, backup, path),
  ]
}

function checkDump(
  draft: Draft,
  backup: Exclude<DescribedBackup['backup'], { method: 'archive' }>,
  path: Path,
): Findings {
  const { preset, dump, load, stop, paths = [] } = backup
  const [first = 'dump', second] = dumpSettingsIn(backup)
  // The instance that loads a dump would start with the keys of the node, but without its last vote.
  if (draft.kind === 'chain' || (draft.kind === 'compose' && String(path.at(-1)) in (draft.chains ?? {})))
    return refusal([...path, first], 'is for databases, not for the nodes of a chain', 'Remove it.')
  if (stop) return refusal([...path, 'stop'], 'a dump needs the running database', `Remove \`stop\` or \`${first}\`.`)
  if (preset && second)
    return refusal([...path, second], 'a preset has its own commands', `Remove \`preset\` or \`${second}\`.`)
  if (preset && paths.length > 1)
    return refusal([...path, 'paths'], 'a preset restores one mount', 'Name only the one with the database.')
  if (preset || (dump && load)) return []
  return refusal([...path, first], `needs \`${dump ? 'load' : 'dump'}\``, 'Set both `dump` and `load`, or a `preset`.')
}

function checkConsistency(
  draft: Draft,
  { before, stop }: Exclude<Backup, { method: 'archive' }>,
  path: Path,
): Findings {
  if (stop || before?.length === 0) return []
  const forDatabases = draft.kind === 'chain' ? '' : 'For a database, set a `preset`, or `dump` and `load`. '
  if (before !== undefined) {
    const message = 'the copy is consistent only if this blocks all writes; a restore loads no dump that it writes'
    const remedy = `${forDatabases}A copy whose files change meanwhile is not verified.`
    return { ...refusal([...path, 'before'], message, remedy), severity: 'warning', isNote: true }
  }
  const hint = `${forDatabases}To copy files, block their writes with \`before\` and \`after\`, or accept an interruption with \`stop: true\`.`
  if (draft.kind !== 'chain') return refusal(path, 'would copy files while they are written', hint)
  if (draft.client === 'windlass') return []
  const { replicas = 1, quorum = 'majority' } = draft
  // Where the quorum is a share of voting power, nodes without a key do not count for it.
  const isPowerless = draft.signs === false && draft.facts !== undefined && requestsOf(draft.facts).power !== undefined
  if (replicas - 1 < Math.max(1, isPowerless ? 0 : leastQuorum(quorum, replicas)))
    return refusal(path, 'would stop a node without which too few others serve', hint)
  // One node may have any share of the voting power.
  return quorum === 'two-thirds' && maySign(signingOf(draft))
    ? refusal(path, 'would stop a node that may be needed for blocks', hint)
    : []
}

/** On one machine an ingress is Caddy, and what is behind it can no longer trust its callers. */
export const checkLocalIngress = eachComponent(({ draft, system, name }) => {
  if (draft.kind !== 'ingress') return []
  const { tls, basicAuth, routes = [], host = '' } = draft
  const first = [...system.drafts].find(([, { kind }]) => kind === 'ingress')
  const hasOtherPorts = JSON.stringify(Object(first?.[1]).listen) !== JSON.stringify(draft.listen)
  const plain = `\`${name}\` is served without TLS: traffic can be read and modified in transit`
  return [
    tls === undefined && !draft.listen?.address?.startsWith('127.')
      ? { ...refusal(['tls'], plain, 'Set `tls: {acme: {}}`.'), severity: graded(system) }
      : [],
    tls !== undefined && !('acme' in tls)
      ? refusal(['tls'], 'needs a cluster', 'Set `tls: {acme: {}}`: Caddy gets the certificate.')
      : [],
    tls !== undefined && host.startsWith('*')
      ? refusal(['host'], 'cannot get a certificate here', 'Name each host in an ingress of its own.')
      : [],
    tls !== undefined && host === 'localhost'
      ? refusal(['host'], 'cannot get a certificate', 'Name a domain, or remove `tls`.')
      : [],
    basicAuth === undefined
      ? []
      : refusal(['basicAuth'], 'is not supported on one machine', 'Let the component ask for a password.'),
    hasOtherPorts
      ? refusal(['listen'], `differs from that of \`${first?.[0]}\``, 'One Caddy serves all: set the same.')
      : [],
    routes.map((route, index) => checkRoute(route, ['routes', index], system)),
  ]
})

function checkRoute({ component }: { readonly component: string }, path: Path, system: System): Findings {
  const callee = system.drafts.get(component)
  if (callee === undefined || 'ports' in callee || callee.kind === 'compose') return []
  return refusal(path, `\`${component}\` has no ports to route to`, 'Choose another component.')
}

/** Warns once, at the first such route, of all components whose clients nothing limits. */
export function checkRateLimits({ drafts, tier }: System): Findings {
  const limitsItself = (callee: Draft | undefined) =>
    callee === undefined || callee.kind === 'detector' || (callee.kind === 'chain' && callee.client === 'windlass')
  const unlimited = [...drafts]
    .flatMap(([name, draft]) =>
      ((draft.kind === 'ingress' && draft.routes) || []).map(({ component }, index) => ({
        component,
        path: ['components', name, 'routes', index],
      })),
    )
    .filter(({ component }) => !limitsItself(drafts.get(component)))
  const path = unlimited[0]?.path
  if (path === undefined || tier === 'test') return []
  const names = new Set(unlimited.map(({ component }) => `\`${component}\``))
  const message = `does not limit the clients of ${[...names].join(', ')}: Caddy has no rate limits`
  return {
    ...refusal(path, message, 'Let the component limit them by X-Forwarded-For.'),
    severity: 'warning',
    isStanding: true,
  }
}

/** Reports in a cluster what only one machine has. */
export const checkClusterForms = eachComponent(({ draft }) => {
  if (draft.kind === 'ingress' && draft.tls !== undefined && 'acme' in draft.tls)
    return refusal(['tls', 'acme'], 'is for one machine', 'Set {issuer: …} for cert-manager, or {secret: …}.')
  return backupsIn(draft).map(({ backup, path }) => [
    copiesIn(backup)?.to.startsWith('/')
      ? refusal([...path, 'copies', 'to'], 'is a directory of one machine', 'Name a server, or claim:NAME/PATH.')
      : [],
    dumpSettingsIn(backup).map((key) =>
      refusal(
        [...path, key],
        'dumps are for one machine',
        'In a cluster, use `method: snapshot`, and move this setting to the `overrides` of the local environment.',
      ),
    ),
  ])
})
