import { maySign } from '@windlass/contract/signing'
import { type DescribedRelease, holdersOf } from '@windlass/target/holders-of'
import type { Target } from '@windlass/target/target'
import type { Finding } from './finding.ts'

/** Finds the containers that somebody has started beside a signer, as `docker compose run` does. */
export function secondInstanceFindings(
  target: Pick<Target, 'secondInstances'>,
  release: DescribedRelease,
): readonly Finding[] {
  const { secondInstances } = target
  if (secondInstances === undefined) return []
  const signers = holdersOf(release).filter(({ id, signs }) => maySign(signs) && id.startsWith('compose/'))
  return (signers.length > 0 ? secondInstances() : []).flatMap(({ service, container }): readonly Finding[] => {
    const signer = signers.find(({ name }) => name === service)
    if (signer === undefined) return []
    return [
      {
        cause: 'key-shared',
        state: signer.signs === 'yes' ? 'unhealthy' : 'degraded',
        component: signer.component,
        facts: `the container ${container} runs outside Windlass with the keys of ${service}, so they may sign twice`,
        likely: 'It was started with compose. Stop it, and use `windlass exec --new` for one-off commands.',
      },
    ]
  })
}
