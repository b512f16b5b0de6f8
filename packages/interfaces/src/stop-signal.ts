import { z } from 'zod'

/** The signals with which a program can be asked to end. */
export const stopSignalSchema = z.enum(['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'])

export type StopSignal = z.infer<typeof stopSignalSchema>
