import { readBaseline } from '../../gates/baseline-record.ts'
import { isError, type ReplicaRequest } from '../../routes/replica-requests.ts'
import { works } from '../../routes/route-history.ts'
import { leastOutage } from '../../routes/samples.ts'
import { roundMs } from '../requests/test-client.ts'
import type { VerifiedRun } from '../verified-run.ts'
import type { Version, VersionPair } from './version-pair.ts'

/**
 * Finds a request that the old version passed before the release, and now fails repeatedly while the new one passes it. A program that
 * migrates at its start does that, whether or not it is declared. `passed` are the requests that the new version has just passed.
 */
export async function findOutdatedRequest(
  run: VerifiedRun,
  passed: readonly ReplicaRequest[],
  { old, next }: VersionPair,
): Promise<ReplicaRequest | undefined> {
  const { clock, signal } = run
  const failsOnlyOnOld = async (test: ReplicaRequest) =>
    isError(test, await old.ask(test)) && works({ ...test, ...(await next.ask(test)) })

  let suspects = await findNewErrors(run, passed, old)
  for (let failures = 1; failures < leastOutage.failures && suspects.length > 0; failures++) {
    await clock.sleep({ ms: roundMs, signal })
    suspects = await those(suspects, failsOnlyOnOld)
  }
  return suspects[0]
}

/** Sends each request once, and returns those that a version passed before the release, and answers wrongly now. */
export async function findNewErrors(
  { target, signal }: VerifiedRun,
  tests: readonly ReplicaRequest[],
  version: Version,
): Promise<readonly ReplicaRequest[]> {
  const failed = await those(tests, async (test) => isError(test, await version.ask(test)))
  if (failed.length === 0) return []
  const { routesBeforeChange = [] } = await readBaseline(target.records, signal)
  return failed.filter(({ id }) => routesBeforeChange.includes(id))
}

async function those(
  tests: readonly ReplicaRequest[],
  holds: (test: ReplicaRequest) => Promise<boolean>,
): Promise<readonly ReplicaRequest[]> {
  const results = await Promise.all(tests.map(holds))
  return tests.filter((_, index) => results[index])
}
