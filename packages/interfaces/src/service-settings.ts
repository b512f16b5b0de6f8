import { z } from 'zod'

export const logLevelSchema = z
  .enum(['trace', 'debug', 'info', 'warn', 'error'])
  .default('info')
  .describe('Minimum level of log lines')

export const apiRoleSchema = z
  .enum(['reader', 'labeller', 'admin'])
  .describe('Each role includes the permissions of those before it')
