import { eachComponent } from './system.ts'

/** Reports a `formerName` that would give two components the same objects and data, or that cannot keep any. */
export const checkFormerNames = eachComponent(({ system, name, draft: { kind, formerName } }) => {
  if (formerName === undefined) return []
  const path = ['formerName']
  if (kind === 'compose')
    return {
      path,
      message: 'is not for compose projects: their data belongs to the names of the project and its volumes',
      hint: 'Remove it. The component can be renamed without it.',
    }
  const [twin] =
    [...system.drafts].find(([other, draft]) => other !== name && [other, draft.formerName].includes(formerName)) ?? []
  if (twin === undefined) return []
  return {
    path,
    message: `is also the ${twin === formerName ? 'name' : 'former name'} of \`${twin}\`, so both would use the same objects and data`,
    hint: `Only one component can continue \`${formerName}\`. Give the other one a name that has not been used.`,
  }
})
