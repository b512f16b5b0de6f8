/** Up to format 11, a failed attempt at a check was stored under the id `failed/CHECK`. */
export function currentConfirmation<Stored extends { readonly check: string }>(stored: Stored): Stored {
  const [, check] = /^failed\/(.*)/.exec(stored.check) ?? []
  return check === undefined ? stored : { ...stored, check, hasFailed: true }
}
