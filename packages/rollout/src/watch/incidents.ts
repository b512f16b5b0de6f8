import { z } from 'zod'
import { dependsOn, type Trouble } from './troubles.ts'

const incidentSchema = z.object({
  id: z.string(),
  title: z.string(),
  isCritical: z.boolean(),
  isShared: z.boolean(),
  /** When the cause that all components share was last seen. */
  sharedAtMs: z.number().optional(),
  /** The troubles that belong to it, each with its component. */
  members: z.array(
    z.object({
      key: z.string(),
      component: z.string().optional(),
      workload: z.string().optional(),
      occurrence: z.number().optional(),
      /** The number of recent polls that could have detected the problem but did not. */
      absentLooks: z.int().optional(),
    }),
  ),
  /** The replica faults already reported. If they are missing, the next poll fills them in. */
  faults: z.array(z.object({ replica: z.string(), kind: z.string(), seenAtMs: z.number() })).default([]),
  sinceMs: z.number(),
  reportedAtMs: z.number(),
  repeatedAtMs: z.number().optional(),
  /** None of the incident's troubles has been seen since this time. */
  quietSinceMs: z.number().optional(),
  /** Counts how often the incident seemed to be over and came back. */
  returns: z.int(),
  /** These sentences say what the watcher did about it. */
  repairs: z.array(z.string()),
})

/** One fault, with everything that follows from it. */
type Incident = z.infer<typeof incidentSchema>

export const incidentsSchema = z.object({
  /** The problems that have not lasted long enough to open an incident, by key. */
  pending: z.record(z.string(), z.object({ sinceMs: z.number(), looks: z.number() })).default({}),
  open: z.array(incidentSchema).default([]),
  /** The incidents that ended within the last hour. */
  closed: z.array(incidentSchema).default([]),
})

export type Incidents = z.infer<typeof incidentsSchema>

export interface IncidentChange {
  readonly type: 'problem' | 'worse' | 'further' | 'remains' | 'lasts' | 'over'
  readonly incident: Incident
  /** The problems of the incident that are seen now, with the likely cause first. */
  readonly troubles: readonly Trouble[]
}

export interface IncidentLook {
  readonly atMs: number
  readonly troubles: readonly Trouble[]
  /** The keys of problems that may still exist but are masked by another fault. */
  readonly hidden?: ReadonlySet<string> | undefined
  /** Whether nothing can be said about a component now: a command changes it, or the target does not answer. */
  readonly isSuppressed: (component: string | undefined) => boolean
  readonly uses: Readonly<Record<string, readonly string[]>>
  readonly afterMs: number
  /** The polling interval. */
  readonly everyMs: number
  readonly newId: () => string
}

const minuteMs = 60_000
const slowAfterMs = 5 * minuteMs
/** How long after a fault is reported new related problems are attributed to it. */
const spreadMs = 10 * minuteMs
/** A node that recovers passes through other faults, such as a lack of peers. They count only if they last this long. */
const recoveryMs = minuteMs
const repeatMs = 24 * 60 * minuteMs
const rememberedMs = 60 * minuteMs
const longestQuietMs = 30 * minuteMs
/**
 * Each check that does not find a pending problem lowers its count by this much. The count of an intermittent problem
 * therefore grows if the problem is present more than a fifth of the time.
 */
const forgetting = 0.25
const mostMembers = 200

/** Updates the incidents in place with the results of one poll, and returns the changes to report. */
export function followIncidents(incidents: Incidents, look: IncidentLook): readonly IncidentChange[] {
  const { atMs, troubles } = look
  const news = countNews(incidents, look)
  const changes = new Map<Incident, IncidentChange['type']>()
  // An incident gets one message for a poll, and the earlier reasons below matter more.
  const report = (incident: Incident, type: IncidentChange['type'] | undefined) => {
    if (type !== undefined && !changes.has(incident)) changes.set(incident, type)
  }
  for (const trouble of news.fresh) {
    const placed = place(trouble, incidents, news.fresh, look)
    if (placed) report(placed.incident, placed.type)
  }
  for (const incident of incidents.open) {
    const relapse = news.relapses.find((trouble) => has(incident, trouble))
    if (relapse === undefined || changes.has(incident)) continue
    incident.title = relapse.facts
    report(incident, 'worse')
  }
  const patient = { ...look, afterMs: Math.max(look.afterMs, recoveryMs) }
  const further = news.otherFaults.filter((one) => isLasting(incidents.pending[faultKey(one)], one, patient))
  for (const incident of incidents.open) {
    if (further.some((trouble) => has(incident, trouble))) report(incident, 'further')
    noteFaults(incident, look, changes.has(incident))
    updateReason(incident, look)
  }
  // The end of an incident overrules any other message.
  for (const incident of incidents.open)
    if (trackQuiet(incident, look, incidents)) changes.set(incident, 'over')
    else if (!changes.has(incident)) report(incident, takeReminder(incident, look))
  close(incidents, (incident) => changes.get(incident) === 'over', atMs)

  return [...changes].map(([incident, type]) => {
    if (type === 'lasts') incident.repeatedAtMs = atMs
    else if (type !== 'over') incident.reportedAtMs = atMs
    const seen = troubles.filter((trouble) => has(incident, trouble))
    const reasons = type === 'worse' ? [...news.fresh, ...news.relapses] : further
    const isReason = (trouble: Trouble) => Number(reasons.includes(trouble))
    return { type, incident, troubles: byCause(seen, look).toSorted((a, b) => isReason(b) - isReason(a)) }
  })
}

/** An incident stays open for a while after its cause, in case that returns. Its title then says so. */
export function presentTitle({ title, quietSinceMs }: Pick<Incident, 'title' | 'quietSinceMs'>): string {
  return quietSinceMs === undefined ? title : `No longer seen: ${title}`
}

/** The troubles of a poll that no message has named yet. */
interface News {
  /** Those that belong to no incident, with likely causes first. */
  readonly fresh: readonly Trouble[]
  /** The urgent ones that are back after a recovery. */
  readonly relapses: readonly Trouble[]
  /** Those of a replica that was reported with another fault. */
  readonly otherFaults: readonly Trouble[]
}

/** Finds the news of a poll, and counts in how many polls each was seen. */
function countNews({ open, pending }: Incidents, look: IncidentLook): News {
  const ownerOf = (trouble: Trouble) => open.find((incident) => has(incident, trouble))
  const relapses = open.flatMap((incident) => takeRelapses(incident, look))
  const unowned = look.troubles.filter((trouble) => ownerOf(trouble) === undefined)
  const fresh = byCause(unowned, look)
  const otherFaults = look.troubles.filter((trouble) => {
    const owner = ownerOf(trouble)
    return (owner ? [owner] : open).some((incident) => isFurtherFault(incident, trouble))
  })
  count(pending, new Set([...fresh.map(({ key }) => key), ...otherFaults.map(faultKey)]), look)
  return { fresh, relapses, otherFaults }
}

/**
 * Adds a fresh trouble to the incident that explains it, or opens one. Returns the message that this needs, if any. A trouble that
 * would need one waits until it has lasted.
 */
function place(
  trouble: Trouble,
  incidents: Incidents,
  fresh: readonly Trouble[],
  look: IncidentLook,
): Omit<IncidentChange, 'troubles'> | undefined {
  // An incident that has just opened takes the effects of its cause with it.
  if (incidents.open.some((incident) => has(incident, trouble))) return undefined
  const cause = incidents.open.find((incident) => explains(incident, trouble, look))
  if (cause !== undefined && !worsens(cause, trouble)) {
    join(cause, [trouble], incidents)
    return undefined
  }
  if (!isLasting(incidents.pending[trouble.key], trouble, look)) return undefined
  if (cause === undefined) return { type: 'problem', incident: open(incidents, trouble, fresh, look) }
  // A warning of jail is outdated once the key is jailed.
  if (trouble.urgency === 'urgent' && trouble.isCritical && !look.troubles.some((one) => has(cause, one)))
    cause.title = trouble.facts
  join(cause, [trouble], incidents)
  return { type: 'worse', incident: cause }
}

/** Returns the message that an incident without news needs, if any. */
function takeReminder(incident: Incident, look: IncidentLook): 'remains' | 'lasts' | undefined {
  if (outlastsCause(incident, look)) return 'remains'
  return isDueAgain(incident, look) ? 'lasts' : undefined
}

/** Closes the incidents that have ended, and forgets those that ended long ago. */
function close(incidents: Incidents, hasEnded: (incident: Incident) => boolean, atMs: number): void {
  const recent = incidents.closed.filter(({ quietSinceMs = 0 }) => atMs - quietSinceMs < rememberedMs)
  incidents.closed = [...recent, ...incidents.open.filter(hasEnded)]
  incidents.open = incidents.open.filter((incident) => !hasEnded(incident))
}

/** Counts how long each trouble of an incident has been absent, and returns the urgent ones that are back after a recovery. */
function takeRelapses(
  { members }: Incident,
  { troubles, hidden, isSuppressed, everyMs }: IncidentLook,
): readonly Trouble[] {
  const relapses: Trouble[] = []
  for (const member of members) {
    const { key, component, absentLooks = 0 } = member
    const trouble = troubles.find((one) => one.key === key)
    const hadRecovered = absentLooks * everyMs >= recoveryMs
    const isNewOccurrence = (trouble?.occurrence ?? 0) > (member.occurrence ?? Number.POSITIVE_INFINITY)
    if (trouble?.urgency === 'urgent' && (hadRecovered || isNewOccurrence)) relapses.push(trouble)
    if (isNewOccurrence || member.occurrence === undefined) member.occurrence = trouble?.occurrence
    if (trouble) member.absentLooks = undefined
    else if (!hadRecovered && !hidden?.has(key) && !isSuppressed(component)) member.absentLooks = absentLooks + 1
  }
  return relapses
}

function worsens({ isCritical, isShared }: Incident, trouble: Trouble): boolean {
  if (trouble.urgency === 'urgent') return true
  return (trouble.isCritical && !isCritical) || (trouble.kind === 'silent-node' && !isShared)
}

/** Whether a replica of the incident has another fault than those that were reported. */
function isFurtherFault({ isShared, faults, members }: Incident, { fault, component }: Trouble): boolean {
  // A node is behind whenever it recovers.
  if (isShared || fault === undefined || fault.kind === 'behind') return false
  // Report a diverged node if the incident has not blamed any node yet, as in a disagreement with the reference.
  if (faults.length === 0 && (fault.kind === 'diverged' || fault.kind === 'forked'))
    return members.some((member) => member.component === component)
  const known = faults.filter(({ replica }) => replica === fault.replica)
  return known.length > 0 && known.every(({ kind }) => kind !== fault.kind)
}

function faultKey({ component, fault }: Trouble): string {
  return [component, fault?.replica, fault?.kind].join(' ')
}

/** Records the faults that need no further message. A fault that returns after an hour's absence is reported again. */
function noteFaults(incident: Incident, { atMs, troubles }: IncidentLook, isReported: boolean): void {
  const seen = troubles
    .filter((trouble) => has(incident, trouble) && (isReported || !isFurtherFault(incident, trouble)))
    .flatMap(({ fault }) => (fault ? { ...fault, seenAtMs: atMs } : []))
  // Keep each replica's last fault, so that a different one can be recognised as new.
  const kept = incident.faults.filter(
    ({ replica, seenAtMs }) => atMs - seenAtMs < rememberedMs || !seen.some((one) => one.replica === replica),
  )
  const latest = new Map([...kept, ...seen].map((one) => [`${one.replica} ${one.kind}`, one]))
  incident.faults = [...latest.values()].slice(-mostMembers)
}

/** A title such as `sentry-0 cannot peer: it has 0 peers` gets the present reason, for as long as its statement holds. */
function updateReason(incident: Incident, { troubles }: IncidentLook): void {
  // One word before a colon is only the name of a component.
  const [statement] = /^[^:]+ [^:]+: /.exec(incident.title) ?? []
  if (statement === undefined) return
  const same = troubles.filter((trouble) => has(incident, trouble) && trouble.facts.startsWith(statement))
  if (!same.some(({ facts }) => facts === incident.title)) incident.title = same[0]?.facts ?? incident.title
}

/** Whether the daily reminder for a critical problem is due. A single message could be overlooked. */
function isDueAgain(incident: Incident, { atMs, troubles }: IncidentLook): boolean {
  const { reportedAtMs, repeatedAtMs = 0 } = incident
  if (atMs - Math.max(reportedAtMs, repeatedAtMs) < repeatMs) return false
  return troubles.some((trouble) => trouble.isCritical && has(incident, trouble))
}

function count(pending: Incidents['pending'], seen: ReadonlySet<string>, { atMs }: IncidentLook): void {
  for (const key of seen)
    pending[key] = { sinceMs: pending[key]?.sinceMs ?? atMs, looks: (pending[key]?.looks ?? 0) + 1 }
  for (const [key, counted] of Object.entries(pending)) {
    if (!seen.has(key)) counted.looks -= forgetting
    if (counted.looks <= 0) delete pending[key]
  }
}

function isLasting(
  counted: Incidents['pending'][string] | undefined,
  { isSlow, urgency }: Trouble,
  { afterMs, everyMs }: IncidentLook,
): boolean {
  const seenMs = ((counted?.looks ?? 0) - 1) * everyMs
  return urgency !== undefined || seenMs >= (isSlow ? Math.max(afterMs, slowAfterMs) : afterMs)
}

/** Sorts problems so that likely causes come before their effects. */
function byCause(troubles: readonly Trouble[], { uses }: IncidentLook): readonly Trouble[] {
  const components = [...new Set(troubles.flatMap(({ component }) => component ?? []))]
  const depths = new Map(
    components.map((one) => [one, components.filter((other) => dependsOn(uses, one, other)).length]),
  )
  const depthOf = ({ component, isShared }: Trouble) => (isShared ? 0 : (depths.get(component ?? '') ?? 1))
  const order = (one: Trouble, other: Trouble, flag: 'isEffect' | 'isCritical' | 'isSlow') =>
    Number(one[flag] ?? false) - Number(other[flag] ?? false)
  return troubles.toSorted(
    (a, b) =>
      depthOf(a) - depthOf(b) ||
      Number(b.kind === 'outside-change') - Number(a.kind === 'outside-change') ||
      order(a, b, 'isEffect') ||
      order(a, b, 'isSlow') ||
      order(b, a, 'isCritical') ||
      Number(b.workload !== undefined) - Number(a.workload !== undefined),
  )
}

function has({ members }: Incident, trouble: Trouble): boolean {
  return members.some(({ key }) => key === trouble.key)
}

function explains(incident: Incident, trouble: Trouble, { atMs, uses, afterMs }: IncidentLook): boolean {
  const { isShared, members, reportedAtMs, quietSinceMs = atMs } = incident
  if (trouble.kind === 'outside-stop') return false
  if (isFurtherFault(incident, trouble)) return true
  if (atMs - reportedAtMs > spreadMs || atMs - quietSinceMs > afterMs) return false
  if (isOfOtherWorkload(incident, trouble)) return false
  const { component: user } = trouble
  return (
    isShared ||
    members.some(({ component }) => component === user || (component && user && dependsOn(uses, user, component)))
  )
}

/**
 * Whether a problem belongs to a different workload of the same adopted component. Dependencies between such workloads are unknown, so
 * they get separate incidents.
 */
function isOfOtherWorkload({ isShared, members }: Incident, { component, workload }: Trouble): boolean {
  if (isShared || workload === undefined) return false
  return members.some((one) => one.component === component && one.workload !== undefined && one.workload !== workload)
}

/** Opens an incident for a trouble that has lasted, together with those that cause it or follow from it. */
function open(incidents: Incidents, lasting: Trouble, fresh: readonly Trouble[], look: IncidentLook): Incident {
  const { atMs, uses } = look
  const unreported = fresh.filter((trouble) => !incidents.open.some((incident) => has(incident, trouble)))
  const siblings = unreported.filter(({ component, workload }) => workload && component === lasting.component)
  const apart = siblings.filter(({ workload }) => workload !== (lasting.workload ?? siblings[0]?.workload))
  const free = unreported.filter((trouble) => !apart.includes(trouble))
  const causes = (one: Trouble, other: Trouble) =>
    one === other ||
    one.isShared ||
    (one.component !== undefined && other.component !== undefined && dependsOn(uses, other.component, one.component))
  const roots = free.filter((trouble) => causes(trouble, lasting))
  const troubles = free.filter((trouble) => roots.some((root) => causes(root, trouble)))
  const earlier = incidents.closed.findLast((incident) => has(incident, lasting))
  const incident: Incident = {
    id: look.newId(),
    title: (troubles[0] ?? lasting).facts,
    isCritical: false,
    isShared: false,
    members: [],
    faults: [],
    sinceMs: incidents.pending[lasting.key]?.sinceMs ?? atMs,
    reportedAtMs: atMs,
    returns: earlier === undefined ? 0 : earlier.returns + 1,
    repairs: [],
  }
  join(incident, troubles, incidents)
  incidents.open.push(incident)
  return incident
}

function join(incident: Incident, troubles: readonly Trouble[], { pending }: Incidents): void {
  for (const trouble of troubles) {
    const { key, component, workload, occurrence, isCritical, isShared = false } = trouble
    if (!has(incident, trouble))
      incident.members = [...incident.members, { key, component, workload, occurrence }].slice(-mostMembers)
    incident.isCritical ||= isCritical
    incident.isShared ||= isShared
    delete pending[key]
  }
}

/** Whether the effects of a full disk or lost machine persist long after the cause has gone. They then become the incident's subject. */
function outlastsCause(incident: Incident, look: IncidentLook): boolean {
  if (!incident.isShared) return false
  const seen = byCause(
    look.troubles.filter((trouble) => has(incident, trouble)),
    look,
  )
  if (incident.sharedAtMs === undefined || seen.some(({ isShared }) => isShared)) incident.sharedAtMs = look.atMs
  if (seen[0] === undefined || look.atMs - incident.sharedAtMs < slowAfterMs) return false
  Object.assign(incident, { isShared: false, sharedAtMs: undefined, title: seen[0].facts })
  return true
}

/** Records when an incident went quiet, and returns whether it can close. Each recurrence quadruples the required time. */
function trackQuiet(
  incident: Incident,
  { atMs, troubles, hidden, isSuppressed, afterMs }: IncidentLook,
  { pending }: Incidents,
): boolean {
  if (troubles.some((trouble) => has(incident, trouble))) {
    if (incident.quietSinceMs !== undefined) incident.returns++
    incident.quietSinceMs = undefined
    return false
  }
  if (incident.members.some(({ key, component }) => hidden?.has(key) || isSuppressed(component))) return false
  // A replica that has gone from one fault to the next has not recovered.
  if (troubles.some((trouble) => isFurtherFault(incident, trouble) && trouble.key in pending)) return false
  incident.quietSinceMs ??= atMs
  const quietMs = Math.min(afterMs * 4 ** incident.returns, Math.max(afterMs, longestQuietMs))
  return atMs - incident.quietSinceMs >= quietMs
}
