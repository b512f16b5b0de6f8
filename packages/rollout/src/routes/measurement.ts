import { z } from 'zod'

/** What the test requests of a change have found. */
export const measurementSchema = z.object({
  /** Requests that prove nothing are not counted. */
  total: z.int(),
  failed: z.int(),
  outages: z.array(z.object({ route: z.string(), seconds: z.int(), isOngoing: z.boolean().optional() })).readonly(),
  /** What has changed for clients, was not measured, or was measured in another way. */
  notes: z.array(z.string()).readonly(),
})

export type Measurement = z.infer<typeof measurementSchema>

const mostNamed = 3

/** Adds up the parts of a change, such as a release and its rollback. */
export function sumOfMeasurements(...parts: readonly (Measurement | undefined)[]): Measurement | undefined {
  const measured = parts.filter((part) => part !== undefined)
  if (measured.length === 0) return undefined
  const outages = Map.groupBy(
    measured.flatMap((part) => part.outages),
    ({ route }) => route,
  )
  return {
    total: measured.reduce((sum, { total }) => sum + total, 0),
    failed: measured.reduce((sum, { failed }) => sum + failed, 0),
    outages: [...outages].map(([route, all]) => ({
      route,
      seconds: all.reduce((sum, one) => sum + one.seconds, 0),
      isOngoing: measured.at(-1)?.outages.find((one) => one.route === route)?.isOngoing,
    })),
    notes: [...new Set(measured.flatMap(({ notes }) => notes))],
  }
}

/** Puts a measurement into one line, if there is one: `0 of 84 test requests failed`. */
export function measurementLines(measurement: Measurement | undefined): readonly string[] {
  if (measurement === undefined) return []
  const { total, failed, outages, notes } = measurement
  const parts = [
    ...outages
      .slice(0, mostNamed)
      .map(
        ({ route, seconds, isOngoing }) =>
          `${route} ${isOngoing ? 'is still down after' : 'was down for'} ${seconds} s`,
      ),
    ...(outages.length > mostNamed ? [`${outages.length} routes had an outage in all`] : []),
    total === 0 ? 'no test request was conclusive' : `${failed} of ${total} test requests failed`,
    ...notes.slice(0, mostNamed),
    ...(notes.length > mostNamed ? ['--json has more notes'] : []),
  ]
  return [parts.join('; ')]
}
