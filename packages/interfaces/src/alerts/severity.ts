import { z } from 'zod'

/** The damage that an alert stands for, lowest first. */
export const severitySchema = z.enum(['low', 'medium', 'high', 'critical'])
