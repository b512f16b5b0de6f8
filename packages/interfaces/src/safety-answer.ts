/** The result of a query behind a safety rule. An error, an empty response or an ambiguity is `unknown`, never `no`. */
export type SafetyAnswer<Evidence extends object = object, Gap extends object = object> =
  | ({ readonly state: 'yes' } & Evidence)
  | { readonly state: 'no' }
  | ({ readonly state: 'unknown'; readonly reason: string } & Gap)

/** Whether some keys sign elsewhere. `isPartial` means that a witness responded, but could not settle the question. */
export type SignsElsewhere = SafetyAnswer<{ readonly keys: readonly string[] }, { readonly isPartial: boolean }>
