import { z } from 'zod'
import { type Consent, flagOf } from './consent.ts'

/** A command of Windlass, without the options that select its release. It never holds a secret. */
export const commandSchema = z.object({
  name: z.string(),
  arguments: z.array(z.string()).readonly(),
  consents: z.array(z.custom<Consent>()).readonly(),
})

export type Command = z.infer<typeof commandSchema>

/** Makes a command that gives no consent. Arguments that are `undefined` or `false` are left out. */
export function commandOf(name: string, ...words: readonly (string | number | undefined | false)[]): Command {
  return { name, arguments: words.filter((word) => word !== undefined && word !== false).map(String), consents: [] }
}

/** Returns the words that follow `windlass`, such as `rollback 2 --abandon-migration`. */
export function commandText(command: Command): string {
  return [command.name, ...command.arguments, ...command.consents.map(flagOf)].join(' ')
}
