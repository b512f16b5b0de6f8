import { z } from 'zod'

/** Format 7 kept its stops in these lists of the baseline. They stay until a change has imported them into the record `stops`. */
export const earlierStopFields = {
  stoppedForKey: z.array(z.string()).optional(),
  secondSigners: z.array(z.string()).optional(),
  undeclaredSigners: z.array(z.string()).optional(),
}

type EarlierStops = z.infer<z.ZodObject<typeof earlierStopFields>>

export const withoutEarlierStops: EarlierStops = {
  stoppedForKey: undefined,
  secondSigners: undefined,
  undeclaredSigners: undefined,
}

/** Returns the stops that a baseline holds: the names of replicas that the key guard has stopped, and who has stopped each removed holder. */
export function stopsInBaseline({ stoppedForKey = [], secondSigners = [], undeclaredSigners = [] }: EarlierStops = {}) {
  const holders = new Map<string, 'key-guard' | 'user'>([
    ...undeclaredSigners.map((id) => [id, 'user'] as const),
    ...secondSigners.map((id) => [id, 'key-guard'] as const),
  ])
  return { replicas: stoppedForKey, holders }
}
