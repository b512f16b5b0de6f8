/** Recognises the script of a validator or of an Ethereum node in a record up to format 11, by its variables. */
export function passesSignal(program: string | undefined, environment: Readonly<Record<string, unknown>>): boolean {
  const isNode = program === 'bash' && 'WINDLASS_ORDINAL' in environment && 'WINDLASS_ADDRESS' in environment
  return isNode || 'WINDLASS_DOPPELGANGER_WORDS' in environment
}
