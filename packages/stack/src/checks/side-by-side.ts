import { variableOfKey } from '@windlass/interfaces/process-environment'
import { publishedPorts } from '../components/settings/container.ts'
import { addressHere } from '../derived/moved-ports.ts'
import type { Draft } from '../draft.ts'
import { eachComponent, type Findings, type System } from './system.ts'

type Service = Extract<Draft, { kind: 'service' }>

const path = ['replace']

/** Refuses `replace: side-by-side` for a service that cannot run twice, or whose port must stay the same. */
export const checkSideBySide = eachComponent(({ draft, system, name }): Findings => {
  if (draft.kind !== 'service' || draft.replace !== 'side-by-side') return []
  if (draft.signs)
    return { path, message: 'would run two versions at once, which `signs: true` forbids', hint: 'Remove `replace`.' }
  // Several replicas are replaced one at a time, and keep their ports and directories.
  if ((draft.replicas ?? 1) > 1) return []
  if (draft.storage || draft.backup || JSON.stringify(draft).includes(variableOfKey('dataDir')))
    return {
      path,
      message: `${name} has a data directory of its own, which a second version cannot share`,
      hint: 'Keep the data in a separate database, or remove `replace`.',
    }
  const callers = directCallers(name, draft, system)
  if (callers.length > 0)
    return {
      path,
      message: `the port of ${name} changes with each version, but its fixed port is given to ${callers.join(', ')}`,
      hint: `Call it through the ingress, and take ${name} out of their \`needs\` and \`talksTo\`. Or set \`replicas: 2\`.`,
    }
  if (Object.keys(draft.ports ?? {}).length === 0 || isRouted(name, system)) return []
  const message = `the port of ${name} changes with each version, and no ingress leads to it`
  return { path, severity: 'warning', message, hint: 'Add a route, so that its clients have a fixed address.' }
})

/** Names the programs that get the port of a service, in a variable or written out. */
function directCallers(name: string, { ports = {}, publish }: Service, { drafts }: System): readonly string[] {
  const numbers = Object.values(publishedPorts(ports, publish)).map(String)
  if (numbers.length === 0) return []
  return [...drafts].flatMap(([caller, draft]) => {
    if (caller === name || draft.kind === 'ingress' || draft.kind === 'watcher') return []
    const callees = [...(draft.needs ?? []), ...(('talksTo' in draft && draft.talksTo) || [])]
    const written = JSON.stringify(draft).match(addressHere) ?? []
    return callees.includes(name) || written.some((port) => numbers.includes(port)) ? caller : []
  })
}

function isRouted(name: string, { drafts }: System): boolean {
  return [...drafts.values()].some(
    (draft) => draft.kind === 'ingress' && draft.routes?.some(({ component }) => component === name),
  )
}
