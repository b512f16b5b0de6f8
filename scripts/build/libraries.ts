import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isolatedDeclarationSync } from 'rolldown/experimental'

/** Other projects import these modules, listed by their name in the bundle. */
export const libraries = {
  'detect-library': 'packages/windlass/src/library/detect.ts',
  'verify-library': 'packages/windlass/src/library/verify.ts',
} as const

/** Returns the declarations of a library. Throws if they need another module, because the package has the types of none. */
export function declarationsOf(source: string): string {
  const { code, errors } = isolatedDeclarationSync(
    source,
    readFileSync(join(import.meta.dirname, '../..', source), 'utf8'),
  )
  const problem = errors[0]?.message ?? /^import .*/m.exec(code)?.[0]
  if (problem !== undefined) throw new Error(`The declarations of ${source} do not stand alone: ${problem}`)
  return code
}
