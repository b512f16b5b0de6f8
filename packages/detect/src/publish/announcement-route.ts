import { CodedError } from '@windlass/errors/coded-error'
import { addressSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { addressesOf, type OwnEntry } from '../analyse/own-addresses.ts'
import { quantitySchema } from '../read/transactions/quantity.ts'
import type { AnnouncementStore } from '../store/announcements.ts'
import { readLargeNumbersExactly } from './predict-request.ts'
import { badRequest, parseRequest, route, type ServerApp } from './requests.ts'

const requestSchema = z.strictObject({
  from: addressSchema,
  nonce: quantitySchema,
  to: addressSchema.nullable().describe('The target; for a token, its contract. `null` creates a contract'),
  value: quantitySchema.optional().describe('Wei; 0 if left out'),
  data: z
    .string()
    .regex(/^0x([0-9a-fA-F]{2})*$/, 'calldata: 0x and pairs of hex digits')
    .default('0x'),
})

const answerSchema = z.object({
  isRequired: z.boolean().describe('Whether the sender has `announces: true`, so that its other transactions page'),
})

const announced = route('announcer', 'Announces a transaction of an own address before it is sent', {
  body: requestSchema,
  answer: answerSchema,
})

/** Adds the route for announcements. It takes those of any own address, so that a service can begin before the setting does. */
export function addAnnouncementRoute(
  app: ServerApp,
  store: AnnouncementStore | undefined,
  own: readonly OwnEntry[] = [],
): void {
  const listed = new Set(own.flatMap(addressesOf))
  const announcing = new Set(own.filter(({ announces }) => announces).flatMap(addressesOf))
  app.register(async (scope) => {
    readLargeNumbersExactly(scope)
    scope.post('/api/v1/announcements', announced, async ({ body }) => {
      if (store === undefined)
        throw new CodedError('DETECT_BAD_REQUEST', 'this detector has no `apiKeys`, so it takes no announcements', {
          hint: 'Give it a key with the role announcer.',
        })
      const { from: sender, nonce, to, value: valueWei = 0n, data: input } = parseRequest(requestSchema, body)
      const from = sender.toLowerCase()
      if (!listed.has(from)) throw badRequest(`from: ${sender} is not among the \`ownAddresses\` of this detector`)
      if (await store.announce({ from, nonce, to, valueWei, input })) return { isRequired: announcing.has(from) }
      throw new CodedError(
        'DETECT_ANNOUNCEMENT_LATE',
        `the transaction of ${sender} with nonce ${nonce} was already read without an announcement`,
        { hint: 'Wait for the answer to each announcement before you send its transaction.' },
      )
    })
  })
}
