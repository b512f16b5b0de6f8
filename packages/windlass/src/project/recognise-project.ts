import { dirname } from 'node:path'
import { composeFileNames } from '@windlass/stack/compose-description'
import { shellWord } from '../load/command-words.ts'
import { findContractConfigs } from './describe-dapp.ts'
import { findIn } from './project-files.ts'

/** A file of the user, and the value of `init --from` that uses it. */
interface ProjectSource {
  readonly path: string
  readonly from: string
}

/** Lists the files in a project from which `init` can write a stack, each with its command. `file` is the stack file. */
export function projectSourceLines(root: string, file: string): readonly string[] {
  const [compose] = composeFileNames.flatMap((name) => findIn(root, name))
  const [contracts] = findContractConfigs(root)
  const sources: ProjectSource[] = [
    ...findIn(root, 'Procfile', '*/Procfile').map((path) => ({ path, from: path })),
    ...(compose ? [{ path: compose, from: '.' }] : []),
    ...findIn(root, 'Chart.yaml', '*/Chart.yaml', '{charts,helm,deploy}/*/Chart.yaml').map((path) => ({
      path,
      // The dot tells the folder from a template of the same name.
      from: dirname(path) === '.' ? '.' : `./${dirname(path)}`,
    })),
    ...(contracts ? [{ path: contracts, from: 'dapp' }] : []),
  ]
  const command = file === 'windlass.yaml' ? 'windlass init' : `windlass init ${shellWord(file)}`
  return sources.map(({ path, from }) => `  ${path}: ${command} --from ${shellWord(from)}`)
}
