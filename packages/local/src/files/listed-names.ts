const shownNames = 5

/** The first few names, and the number of the others. */
export function listed(names: readonly string[]): string {
  const more = names.length - shownNames
  return `${names.slice(0, shownNames).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
