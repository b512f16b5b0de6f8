import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'

export const pageRecord = defineRecord({
  name: 'page',
  schema: z.string(),
  onDamage: 'ignore',
  loss: 'The web page gets a new address.',
})
