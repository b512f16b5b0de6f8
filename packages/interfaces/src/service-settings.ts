import { z } from 'zod'

export const logLevelSchema = z
  .enum(['trace', 'debug', 'info', 'warn', 'error'])
  .default('info')
  .describe('Minimum level of log lines')

export const apiRoleSchema = z
  .enum(['announcer', 'reader', 'labeller', 'admin'])
  .describe('An announcer only predicts and announces, a reader reads, a labeller also labels, and an admin may do all')
