import { refusalOf } from '@windlass/errors/coded-error'
import { refuseMissedHalts } from '../records/missed-halts.ts'
import type { ChangeFacts, Rule } from './apply-rules.ts'
import { keyInUse } from './keys/key-in-use.ts'
import { signsElsewhere } from './keys/signs-elsewhere.ts'
import { placeholderWarnings } from './release/placeholder-rule.ts'
import { replacedByCompose } from './replaced-by-compose.ts'
import { unreadFacts } from './unread-facts.ts'

/** Every plan passes these rules, whichever intent has made it. */
export const changeRules: readonly Rule<ChangeFacts>[] = [
  replacedByCompose,
  keyInUse,
  {
    consent: 'consensus-risk',
    riskOf: ({ changeContext, plan }) => refusalOf(() => refuseMissedHalts(changeContext, plan)),
  },
  unreadFacts,
  placeholderWarnings,
  // The chain is asked last, so that its answer is as recent as possible.
  signsElsewhere,
]
