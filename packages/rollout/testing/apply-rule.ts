import { applyRules, type Rule } from '../src/safety/apply-rules.ts'
import { noConsents } from '../src/store/consent.ts'

/** Applies one rule as the checker does, without any consent. It rejects with the refusal. */
export async function applyRule<Facts>(rule: Rule<Facts>, facts: NoInfer<Facts>): Promise<void> {
  await applyRules([rule], facts, { consents: noConsents, isDryRun: false })
}
