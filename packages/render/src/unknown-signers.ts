import { CodedError } from '@windlass/errors/coded-error'
import type { SigningFields } from '@windlass/interfaces/signing'

/** Throws `RENDER_SIGNER_UNKNOWN` if `signs` names something that the files lack: after a rename, it would protect nothing. */
export function refuseUnknownSigners(component: string, { signs }: SigningFields, names: readonly string[]): void {
  const unknown = Object.keys(typeof signs === 'object' ? signs : {}).find((name) => !names.includes(name))
  if (unknown === undefined) return
  const message = `\`signs\` of \`${component}\` names \`${unknown}\`, but its files have no such workload.`
  throw new CodedError('RENDER_SIGNER_UNKNOWN', message, {
    hint: names.length > 0 ? `Remove it, or use one of: ${[...new Set(names)].join(', ')}.` : 'Remove it.',
  })
}
