const placeholders = [
  /^\s*$/,
  /^<.*>$/,
  /^\$\{.*\}$/,
  /^\.{3,}$/,
  /^x{3,}$/i,
  /^(change|replace|fill)[-_ ]?(me|this|it|in)(?![a-z])/i,
  /^(change|replace)(me|this)/i,
  /^(tbd|fixme|placeholder|dummy)(?![a-z0-9])/i,
  /^TODO(?![A-Za-z0-9])/,
  /^todo($|[:! ]|-(set|add|fill|change|replace)\b)/i,
  /^(your|insert)[-_ ]/i,
]

/** Whether `value` is a placeholder to fill in: empty, `changeme`, `REPLACE_ME`, `<token>`, `TODO`, `xxx`, … */
export function isPlaceholder(value: string): boolean {
  return placeholders.some((placeholder) => placeholder.test(value.trim()))
}

const embeddedPlaceholder =
  /(^|[^a-z0-9])(change[-_ ]?(me|this)|replace[-_ ]?(me|this|with)|change[-_ ]in[-_ ]prod(uction)?)($|[^a-z0-9])/i

/** Whether a value is a placeholder or has one inside, as a URL may. Whole files are not searched, because they have comments. */
export function containsPlaceholder(value: string): boolean {
  return isPlaceholder(value) || (!value.trim().includes('\n') && embeddedPlaceholder.test(value))
}
