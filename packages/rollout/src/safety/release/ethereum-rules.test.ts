import { expect, test } from 'vitest'
import { recipientRule } from './ethereum-rules.ts'

const node = { kind: 'chain', network: 'hoodi', beacon: { feeRecipient: `0x${'0'.repeat(40)}` } }
const riskOf = (components: object) => recipientRule.riskOf({ stack: { components }, releases: [] } as never)

test('the zero address as fee recipient is refused only in a stack with a validator', async () => {
  expect(await riskOf({ node })).toBeUndefined()
  expect(await riskOf({ node, staker: { kind: 'validator', node: 'node' } })).toMatchObject({
    code: 'WINDLASS_FEE_RECIPIENT',
  })
})
