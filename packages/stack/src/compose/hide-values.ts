import { hiddenValues } from '@windlass/interfaces/container-settings'
import { passwordOfAddress } from '@windlass/interfaces/secret-names'
import type { ComposeProject } from './compose-fields.ts'

/** Shorter values are not masked in a program's output, since they would match ordinary words. */
const shortestMasked = 6

/**
 * Decides which texts of a project are kept apart: those that are not `written` in its files, or that look secret. The value of a
 * variable inside a longer text is kept apart by itself, so that it is masked when a program prints only that value.
 */
export function hidingOf(
  written: string,
  variable: ComposeProject['variable'],
  keepApart: (value: string) => string,
): ComposeProject['hide'] {
  const names = new Set([...written.matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => name))
  const inserted = [...names]
    .flatMap((name) => variable(name) ?? [])
    .filter((value) => value.length >= shortestMasked && !written.includes(value))
    .toSorted((one, other) => other.length - one.length)
  const hideParts = (text: string, hasPassword: boolean): string => {
    const value = inserted.find((one) => text.includes(one))
    if (value === undefined) return text === '' || (written.includes(text) && !hasPassword) ? text : keepApart(text)
    const others = text.split(value).map((part) => hideParts(part, hasPassword))
    return others.join(keepApart(value))
  }
  return (text, isSecret = false) => {
    if (text !== '' && (isSecret || text.search(hiddenValues) >= 0)) return keepApart(text)
    return hideParts(text, text.search(passwordOfAddress) >= 0)
  }
}
