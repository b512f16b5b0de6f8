import { ownPorts } from '../components/custom-chain.ts'
import { mostMountedBytes } from '../components/settings/container.ts'
import type { Draft } from '../draft.ts'
import { alternatives } from '../finding.ts'
import { recordAt } from '../path.ts'
import { isBuiltinProgram, isProgramFile } from '../program.ts'
import { eachComponent, type Findings, type System } from './system.ts'

/** Reports mounts, published ports, commands and variables of a user's program that cannot work as they are written. */
export const checkOwnPrograms = eachComponent(({ draft, system, name }) => {
  if (draft.kind !== 'service' && draft.kind !== 'job' && draft.kind !== 'database' && draft.kind !== 'chain') return []
  return [
    // A secret whose source is invalid is missing from the draft, and is reported by itself.
    checkSecretVariables(draft, recordAt(system.components, [name, 'secrets'])),
    checkMounts(draft, system),
    draft.kind === 'job' ? [] : checkServing(draft, system),
  ]
})

type Program = Extract<Draft, { readonly kind: 'service' | 'job' | 'database' | 'chain' }>

function checkSecretVariables({ secretEnv = {}, env = {} }: Program, secrets: object): Findings {
  return Object.entries(secretEnv).map(([variable, secret]): Findings => {
    const path = ['secretEnv', variable]
    if (Object.hasOwn(env, variable)) return { path, at: 'key', message: 'is also set in `env`', hint: 'Remove one.' }
    if (Object.hasOwn(secrets, secret)) return []
    const hint = 'Add its source under `secrets`.'
    return { path, message: `there is no secret \`${secret}\``, hint, ...alternatives(secret, Object.keys(secrets)) }
  })
}

function needsContainer(draft: Program, { target }: System, key: 'mounts' | 'publish' | 'healthCommand'): Findings {
  const { image = '', run, build } = draft
  const isContainer = run === undefined && (build !== undefined || !(isBuiltinProgram(image) || isProgramFile(image)))
  if (target !== 'local' || isContainer || Object(draft)[key] === undefined) return []
  const message = 'has no effect on this component on one machine, since it is no container'
  return { path: [key], at: 'key', severity: 'warning', message, hint: 'Remove it, or set it for other environments.' }
}

function checkMounts(draft: Program, system: System): Findings {
  const mounts = Object.entries(draft.mounts ?? {})
  const dataPath = ('dataPath' in draft && draft.dataPath) || '/data'
  const bytes = mounts.reduce((sum, [, { text = '' }]) => sum + Buffer.byteLength(text), 0)
  const isLocal = system.target === 'local'
  const size = {
    path: ['mounts'],
    message: `has more than ${mostMountedBytes} bytes`,
    hint: 'Put files into the image.',
  }
  return [
    needsContainer(draft, system, 'mounts'),
    bytes > mostMountedBytes ? size : [],
    mounts.map(([target, { volume, directory }]): Findings => {
      const path = ['mounts', target]
      if (target === dataPath && directory === undefined)
        return { path, at: 'key', message: 'is the path of its own volume', hint: 'Choose another path.' }
      if (!isLocal && (volume ?? directory) !== undefined)
        return { path, message: 'needs a local target', hint: 'Set it in the overrides of that; here, use `storage`.' }
      if (directory === undefined || system.exists(directory)) return []
      const hint = 'Create it, or correct the path, which is relative to the stack file.'
      return { path: [...path, 'directory'], message: `the directory \`${directory}\` does not exist`, hint }
    }),
  ]
}

function checkServing(draft: Exclude<Program, { readonly kind: 'job' }>, system: System): Findings {
  const names = Object.keys(ownPorts(draft))
  const hasRequests = 'healthPath' in draft || draft.probes?.ready !== undefined || draft.probes?.startup !== undefined
  const both = { path: ['healthCommand'], message: 'cannot be used beside a request', hint: 'Remove one of them.' }
  return [
    needsContainer(draft, system, 'publish'),
    needsContainer(draft, system, 'healthCommand'),
    draft.healthCommand !== undefined && hasRequests ? both : [],
    Object.keys(draft.publish ?? {})
      .filter((name) => !names.includes(name))
      .map((name) => ({
        path: ['publish', name],
        at: 'key',
        message: `there is no port \`${name}\``,
        hint: 'Use the name of one under `ports`.',
        ...alternatives(name, names),
      })),
  ]
}

/** Reports compose files that are missing, and a compose project in a cluster. */
export const checkCompose = eachComponent(({ draft, system }) => {
  if (draft.kind !== 'compose' || draft.containers !== undefined) return []
  if (system.target !== 'local') {
    const hint = 'Omit it from this environment with `enabled: false`, or describe its services as components.'
    return { path: ['kind'], message: 'compose files run only on a local target', hint }
  }
  return (['files', 'envFiles'] as const).map((key) =>
    (draft[key] ?? []).map((file, index): Findings => {
      const hint = 'Set a path relative to the stack file.'
      return system.exists(file) ? [] : { path: [key, index], message: `the file \`${file}\` does not exist`, hint }
    }),
  )
})
