import { signings } from '@windlass/interfaces/signing'
import { z } from 'zod'

/** How messages name each kind of claim. */
const nouns = {
  /** The data directory of a replica on one machine, or the volume that its container has instead. */
  directory: 'the data directory ',
  path: '',
  volume: 'the volume ',
  'anonymous-volume': 'the anonymous volume of ',
  'volume-claim': 'the volume claim ',
  secret: 'the secret ',
  key: 'the key ',
  'key-file': 'the key in ',
  port: 'port ',
  replica: 'the replica name ',
  container: 'the container name ',
} as const

/** Something that the replicas of a workload hold while they run. A name with slashes lies inside its shorter forms. */
export const claimSchema = z.object({
  kind: z.enum(Object.keys(nouns) as (keyof typeof nouns)[]),
  name: z.string(),
  /** Tells claims apart whose names do not, such as two variables with the same secret value. */
  id: z.string().optional(),
})

/** A workload with everything that it claims. Each service of a compose project is a holder of its own. */
export const holderSchema = z.object({
  /** Stays the same from one release to the next, also through a rename with `formerName`. */
  id: z.string(),
  /** Its name in messages: `node`, `StatefulSet validator`. */
  name: z.string(),
  resource: z.string(),
  component: z.string(),
  digest: z.string(),
  signs: z.enum(signings),
  /** Public keys, from the description or from the answers of its nodes. */
  keys: z.array(z.string()),
  /** The secrets and mounts that it gets, read-only ones too. They stand for a key that is not known. */
  inputs: z.array(claimSchema),
  /** The versions of its Secrets whose values the target keeps for a rollback. */
  storedSecrets: z.array(z.string()),
  /** A digest of the command and the variables of an own program, which may find its key without a secret or mount. */
  program: z.string().optional(),
  /** The paths in the command and the variables of an own program that may name a key. */
  namedKeys: z.array(z.string()).default([]),
  /** Where its containers see each volume or directory that they write to. */
  mountPoints: z.array(z.object({ volume: z.string(), at: z.string() })).default([]),
  /** The places that it writes to. */
  data: z.array(claimSchema),
  /** Every program on one machine gets a data directory. If this is false, that counts only once it has files. */
  declaresData: z.boolean(),
  /** Ports and names of one machine. */
  addresses: z.array(claimSchema),
  /** The number of replicas that get the same secrets and mounts. */
  replicas: z.int(),
  /** Whether they are nodes of a chain, which usually choose their keys by their numbers. */
  isChain: z.boolean(),
  /** The time that a replica may take to stop. */
  drainMs: z.number(),
  isJob: z.boolean(),
  /** Whether its controller starts a new replica before the old one has ended, on an update or on a restart. */
  overlapsOn: z.array(z.enum(['update', 'restart'])),
  /** Whether it keeps running when a release drops it, as `helm.sh/resource-policy: keep` demands. */
  outlivesRelease: z.boolean(),
  /** Whether its nodes keep a last vote or can be asked for their voting power, and have not all said that they have none. */
  mayHavePower: z.boolean(),
  /** Whether its data holds its last vote. The signers of a Clique chain keep none. */
  keepsVotes: z.boolean(),
  /** Until this time it may start without its votes. */
  newHistoryUntilMs: z.number().optional(),
  /** For a validator of Ethereum: the client that keeps its slashing history, and a digest of the file name that it imports. */
  slashingHistory: z
    .object({
      client: z.string(),
      isRemote: z.boolean(),
      imports: z.string().optional(),
      /** The last attested epoch of each key in the imported histories, if those could be read. */
      importedEpochs: z.record(z.string(), z.number()).optional(),
    })
    .optional(),
})

export type Claim = z.infer<typeof claimSchema>
export type Holder = z.infer<typeof holderSchema>

/** A pod of any deployer. `resource` is the id of its controller. */
export type RunningPod = Pick<Holder, 'name' | 'resource' | 'inputs'>

/** What a target finds at a place for data. `present` means that it cannot look inside. */
export type DataState = 'filled' | 'present' | 'empty' | 'missing' | 'unknown'

export function claimId({ kind, name, id = name }: Claim): string {
  return `${kind} ${id}`
}

/** Whether `inner` is `outer` or lies inside it. */
function contains(outer: Claim, inner: Claim): boolean {
  return `${claimId(inner)}/`.startsWith(`${claimId(outer)}/`)
}

/** The claims of `these` that one of `others` reaches, as a whole or in part. */
export function sharedClaims(these: readonly Claim[], others: readonly Claim[]): Claim[] {
  return these.filter((claim) => others.some((other) => contains(other, claim) || contains(claim, other)))
}

/** The claims of `these` that `others` does not have in exactly this form. */
export function claimsExcept(these: readonly Claim[], others: readonly Claim[]): Claim[] {
  const ids = new Set(others.map(claimId))
  return these.filter((claim) => !ids.has(claimId(claim)))
}

/** Names claims in a message: `the volume db, /srv/keys`. */
export function claimsInWords(claims: readonly Claim[]): string {
  return [...new Set(claims.map(({ kind, name }) => `${nouns[kind]}${name}`))].join(', ')
}

/** The resource ids of the Secrets that a holder gets in a cluster. */
export function secretIdsOf({ inputs }: Pick<Holder, 'inputs'>): readonly string[] {
  return inputs.flatMap(({ kind, name, id }) => (kind === 'secret' && !id ? `v1/Secret/${name.split('/')[0]}` : []))
}

/** Many unrelated programs mount these paths, and none keeps keys or data there. */
const systemPath =
  /^\/((proc|sys|dev|var\/log|etc\/ssl\/certs)(\/|$)|(etc(\/(localtime|timezone|machine-id|hostname|hosts))?|(var\/)?run|tmp)?$)|\.sock$/

/** The claim on a file or directory of a machine; none for a path of the system. */
export function pathClaims(path: string): Claim[] {
  return systemPath.test(path) ? [] : [{ kind: 'path', name: path.replace(/\/+$/, '') }]
}

/** The part of a holder that the body of a resource shows. `part` is its name under `signs` and `chains`. */
export type BodyClaims = Pick<
  Holder,
  | 'id'
  | 'name'
  | 'inputs'
  | 'mountPoints'
  | 'data'
  | 'addresses'
  | 'replicas'
  | 'drainMs'
  | 'isJob'
  | 'overlapsOn'
  | 'outlivesRelease'
> & { readonly part?: string | undefined }

/** Finds a volume that a workload keeps, but sees at another path than its last version did. */
export function movedMountPoint(last: Holder, holder: Holder): Record<'volume' | 'from' | 'to', string> | undefined {
  const onlyIn = (one: Holder, other: Holder) =>
    one.mountPoints.filter(
      ({ volume, at }) => !other.mountPoints.some((same) => same.volume === volume && same.at === at),
    )
  for (const { volume, at } of onlyIn(last, holder)) {
    const next = onlyIn(holder, last).find((one) => one.volume === volume)
    if (next) return { volume, from: at, to: next.at }
  }
  return undefined
}
