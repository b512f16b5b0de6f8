import { z } from 'zod'

/** A route whose responses show nothing about its application, such as a constant 404. `check` is a setting for `component`. */
const untestedRouteSchema = z.object({ route: z.string(), status: z.int(), component: z.string(), check: z.string() })

export type UntestedRoute = z.infer<typeof untestedRouteSchema>

const countsSchema = z.object({ requests: z.int(), failed: z.int() })
/** The server errors among the responses of a backend to real clients. */
const clientErrorsSchema = z.object({
  backend: z.string(),
  before: countsSchema.extend({ release: z.int().optional() }),
  after: countsSchema,
})

export type ClientErrors = z.infer<typeof clientErrorsSchema>

const failureSchema = z.object({ reason: z.string(), count: z.int() })

type Failure = z.infer<typeof failureSchema>

/** What the test requests of a change have found. */
export const measurementSchema = z.object({
  /** Requests that prove nothing are not counted. */
  total: z.int(),
  failed: z.int(),
  /** The most frequent reason of the failures, and how many of them it explains. */
  mostFrequent: failureSchema.optional(),
  /** Whether a route got no requests in a time in which it may have been down, so that the counts may hide an outage. */
  isPartial: z.boolean().optional(),
  outages: z.array(z.object({ route: z.string(), seconds: z.int(), isOngoing: z.boolean().optional() })).readonly(),
  untested: z.array(untestedRouteSchema).readonly().optional(),
  clients: z.array(clientErrorsSchema).readonly().optional(),
  /** What has changed for clients, was not measured, or was measured in another way. */
  notes: z.array(z.string()).readonly(),
})

export type Measurement = z.infer<typeof measurementSchema>

const mostNamed = 3

/** Adds up the counts of equal reasons, and returns the most frequent one. */
export function mostFrequentOf(failures: readonly Failure[]): Failure | undefined {
  const sums = [...Map.groupBy(failures, ({ reason }) => reason)].map(([reason, all]) => ({
    reason,
    count: all.reduce((sum, { count }) => sum + count, 0),
  }))
  return sums.toSorted((one, other) => other.count - one.count)[0]
}

/** Adds up the parts of a change, such as a release and its rollback. */
export function sumOfMeasurements(...parts: readonly (Measurement | undefined)[]): Measurement | undefined {
  const measured = parts.filter((part) => part !== undefined)
  if (measured.length === 0) return undefined
  // Only the last part that has sent test requests knows the present state.
  const requested = measured.findLast(({ total, untested }) => total > 0 || untested)
  const outages = Map.groupBy(
    measured.flatMap((part) => part.outages),
    ({ route }) => route,
  )
  return {
    total: measured.reduce((sum, { total }) => sum + total, 0),
    failed: measured.reduce((sum, { failed }) => sum + failed, 0),
    mostFrequent: mostFrequentOf(measured.flatMap(({ mostFrequent }) => mostFrequent ?? [])),
    isPartial: measured.some(({ isPartial }) => isPartial) || undefined,
    outages: [...outages].map(([route, all]) => ({
      route,
      seconds: all.reduce((sum, one) => sum + one.seconds, 0),
      isOngoing: requested?.outages.find((one) => one.route === route)?.isOngoing,
    })),
    untested: requested?.untested,
    clients: measured.findLast(({ clients }) => clients)?.clients,
    notes: [...new Set(measured.flatMap(({ notes }) => notes))],
  }
}

/** Puts a measurement into one line, if there is one: `0 of 84 test requests failed`. */
export function measurementLines(measurement: Measurement | undefined): readonly string[] {
  if (measurement === undefined) return []
  const { isPartial, outages, untested = [], clients = [], notes } = measurement
  const parts = [
    ...outages
      .slice(0, mostNamed)
      .map(
        ({ route, seconds, isOngoing }) =>
          `${route} ${isOngoing ? 'is still down after' : 'was down for'} ${isPartial ? 'at least ' : ''}${seconds} s`,
      ),
    ...(outages.length > mostNamed ? [`${outages.length} routes had an outage in all`] : []),
    countText(measurement),
    ...(untested.length > 0
      ? [`${untested.length} ${untested.length === 1 ? 'route is' : 'routes are'} untested`]
      : []),
    ...notes.slice(0, mostNamed),
    ...(notes.length > mostNamed ? ['--json has more notes'] : []),
  ]
  const worstFirst = clients.toSorted((one, other) => other.after.failed - one.after.failed)
  return [[...parts, ...worstFirst.slice(0, mostNamed).map(clientErrorsText)].join('; ')]
}

function countText({ total, failed, mostFrequent, isPartial }: Measurement): string {
  if (total === 0) return 'no test request was conclusive'
  const reason = mostFrequent ? ` (${mostFrequent.count} because ${mostFrequent.reason})` : ''
  const count = `${failed} of ${total} test requests failed${reason}`
  if (!isPartial) return count
  return failed === 0
    ? 'the test requests passed at the end of the change'
    : `${count}, and they cover only a part of the change`
}

/** `clients of api got 5xx in 12.5 % of 240 responses, and in 0 % of 900 before` */
export function clientErrorsText({ backend, before, after }: ClientErrors): string {
  const share = ({ requests, failed }: ClientErrors['after']) =>
    `${Number(((100 * failed) / requests).toPrecision(3))} % of ${requests}`
  const earlier = before.requests === 0 ? 'with no counts from before' : `and in ${share(before)} before`
  return `clients of ${backend} got 5xx in ${share(after)} responses, ${earlier}`
}

/** Names the untested routes, each with the check that would test it. */
export function untestedLines(measurement: Measurement | undefined): readonly string[] {
  return (measurement?.untested ?? [])
    .slice(0, mostNamed)
    .map(
      ({ route, status, component, check }) =>
        `untested: ${route} only answers ${status}. Add this to ${component}, with a request that clients send: ${check}`,
    )
}
