import { askAttestations, findBeacon } from '../gates/nodes/attestations.ts'
import { isAllStopped } from '../plan/replica-state.ts'
import { type Finding, listed } from './finding.ts'
import type { AskedRelease } from './network-findings.ts'

/** Every validator misses an attestation now and then. */
const usualMissedShare = 0.1
const namedKeys = 3

/** Attestations of the validators of a release that are in no block, in the last epoch that is settled. */
export async function askDuties(options: AskedRelease): Promise<readonly Finding[]> {
  const running = options.rendered.workloads.filter(
    ({ resource }) => !isAllStopped(options.observation.resources.find(({ id }) => id === resource)),
  )
  const validators = running.flatMap(({ component, gates }) =>
    gates.flatMap((spec) => (spec.kind === 'validator-duties' ? [{ component, spec }] : [])),
  )
  const findings = validators.map(async ({ component, spec }): Promise<readonly Finding[]> => {
    const unseen = (facts: string) => [{ cause: 'not-seen', state: 'healthy', component, facts } as const]
    const beacon = await findBeacon({ ...options, spec })
    const isInSync = typeof beacon !== 'string' && beacon.presentEpoch - beacon.headEpoch <= 1
    const found = isInSync ? await askAttestations(beacon, spec.publicKeys) : undefined
    if (found === undefined)
      return unseen(
        `the attestations of ${component} were not seen: no node of ${spec.chain} that is in sync says them`,
      )
    const { epoch, due, missed } = found
    if (due === 0) return unseen(`no key of ${component} is active`)
    if (missed.length === 0) return []
    const keys = missed.slice(0, namedKeys).map((key) => `${key.slice(0, 10)}…`)
    const named = listed(missed.length > namedKeys ? [...keys, `${missed.length - namedKeys} more`] : keys)
    const facts = `${component} missed ${missed.length} of ${due} attestations in epoch ${epoch}: ${named}`
    return [
      {
        cause: 'duties-missed',
        state: missed.length > usualMissedShare * due ? 'degraded' : 'healthy',
        component,
        facts,
      },
    ]
  })
  return (await Promise.all(findings)).flat()
}
