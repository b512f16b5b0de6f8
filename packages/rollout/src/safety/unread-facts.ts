import type { Unverified } from '@windlass/facts/gate-state'
import { claimsInWords, type Holder, sharedClaims } from '@windlass/target/claim'
import type { ChangeFacts, Rule } from './apply-rules.ts'
import { startingReplicas } from './keys/key-start.ts'
import { asPastSigner } from './keys/past-signers.ts'
import { mayHaveVoted, type Situation, stateOf } from './situation.ts'

/** Reports the facts that the rules about a starting signer needed, and that could not be read. */
export const unreadFacts: Rule<ChangeFacts> = {
  consent: 'double-signing',
  riskOf(facts) {
    const unverified = facts.situation.wanted
      .filter((holder) => mayHaveVoted(holder) && startingReplicas(facts, holder).some(({ isRunning }) => !isRunning))
      .flatMap((holder) =>
        [...gapsOf(holder, facts.situation)].map(
          (gap): Unverified => ({
            what: `Windlass could not check ${gap}. No command can check that later, so make sure yourself that the key runs only here, with its latest data`,
            command: `windlass verify --checked ${holder.component}`,
            kind: 'unread-signers',
            subject: holder.component,
          }),
        ),
      )
    return { unverified }
  },
}

function* gapsOf(holder: Holder, situation: Situation): Iterable<string> {
  for (const source of situation.unread ?? []) yield `who else has the key of ${holder.name}: ${source} cannot be read`
  const withVotes = sharedClaims(holder.data, asPastSigner(situation, holder).filled)
  const unseen = withVotes.filter((claim) => stateOf(situation, claim) === 'unknown')
  if (unseen.length > 0)
    yield `that ${holder.name} still has its last vote: ${claimsInWords(unseen)} cannot be inspected`
}
