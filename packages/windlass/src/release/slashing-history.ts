import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import type { Release } from '@windlass/rollout/release'
import type { ComponentOf } from '@windlass/stack/component'
import { parseStack } from '@windlass/stack/stack'

type Validator = ComponentOf<'validator'> & { readonly name: string }

function validatorsIn(description: unknown): readonly Validator[] {
  if (!JSON.stringify(description ?? null).includes('"publicKeys"')) return []
  return Object.entries(parseStack(description).components).flatMap(([name, component]) =>
    component.kind === 'validator' ? [{ ...component, name }] : [],
  )
}

/** Where the history of a validator's keys is: each client has a database of its own on the volume of its component. */
function placeOf({ name, client, remoteSigner }: Validator): string {
  return remoteSigner === undefined ? `${client} in ${name}` : 'a remote signer'
}

/**
 * Refuses a release in which a key would sign without what it has signed in an earlier one, also in one that failed.
 * Throws `WINDLASS_HISTORY_STAYS`.
 */
export function refuseLostHistory(
  description: unknown,
  releases: readonly Pick<Release, 'description' | 'status'>[],
): void {
  const wanted = validatorsIn(description).filter(({ signing }) => signing)
  if (wanted.length === 0) return
  const earlier = releases.flatMap(({ description: stored, status }) =>
    validatorsIn(stored).map((validator) => ({ validator, keys: new Set(validator.publicKeys), status })),
  )
  for (const next of wanted)
    for (const key of next.publicKeys) {
      const at = earlier.findLastIndex(({ validator, keys }) => validator.signing && keys.has(key))
      const last = earlier[at]?.validator
      if (last === undefined || placeOf(last) === placeOf(next)) continue
      const isExported =
        last.remoteSigner !== undefined ||
        earlier
          .slice(at + 1)
          .some(
            ({ validator, status }) =>
              status === 'deployed' && !validator.signing && placeOf(validator) === placeOf(last),
          )
      // The file that the last client imported is older than what it has signed.
      const isNew = next.slashingHistory !== undefined && !isDeepStrictEqual(next.slashingHistory, last.slashingHistory)
      if (isExported && (isNew || next.remoteSigner !== undefined)) continue
      const message = `The slashing history of ${key.slice(0, 10)}… is with ${placeOf(last)}, and ${placeOf(next)} would sign without it.`
      const exporting = `Deploy ${last.name} with client: ${last.client} and \`signing: false\` first, which exports the history.`
      const importing = 'Then copy the exported file to a new name, and set it as `slashingHistory`.'
      throw new CodedError('WINDLASS_HISTORY_STAYS', message, {
        hint: `Nothing was changed. ${isExported ? 'Export it there, if you have not.' : exporting} ${next.remoteSigner ? 'Then import it into the signer.' : importing}`,
      })
    }
}
