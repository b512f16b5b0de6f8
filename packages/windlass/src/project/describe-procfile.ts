import { dirname } from 'node:path'
import { decodeText } from '@windlass/interfaces/decode-text'
import { invalidStack } from '@windlass/stack/problem'
import type { DescribedSource } from '../adopt/describe-source.ts'
import { productionRemarks } from './production-remarks.ts'
import {
  bytesWithin,
  findScript,
  type Installation,
  installationOf,
  migrationFilesOf,
  migrationScripts,
  productionModeOf,
} from './project-files.ts'
import { readProjectVariables } from './project-variables.ts'
import {
  block,
  commentedOut,
  databaseLines,
  ingressLines,
  type Lines,
  migrationLines,
  replacementLines,
  replacementRemark,
  setting,
  sharedVariableLines,
  sourceLines,
  stackText,
  validName,
  variableLines,
  variableRemarks,
} from './stack-text.ts'

/** Where the stack file of a project is written. */
export interface ProjectPlace {
  /** The folder of the stack file. */
  readonly directory: string
  /** The variables in which a deploy would look up secrets. */
  readonly available: NodeJS.ProcessEnv
}

interface ProcessType {
  /** The name of its component. */
  readonly name: string
  readonly command: string
}

/** People start these by hand. As services they would exit at once, and some would change data each time. */
const oneOffName = /(^|-)(console|shell|repl|bash|rake|tests?|seeds?|migrate|migrations?|setup|reset|postdeploy)$/

const mostProcfileKiB = 16

/** Translates a Procfile, with the lockfiles and env files beside it. Throws `STACK_INVALID` if it is no Procfile. */
export function describeProcfile(path: string, { directory, available }: ProjectPlace): DescribedSource {
  const folder = dirname(path)
  const written = readProcessTypes(path)
  const variables = readProjectVariables(folder, productionModeOf(folder))
  const installation = installationOf(folder, directory)
  const migration = variables.needsDatabase ? migrationOf(written, folder, installation) : undefined
  const types = migration?.process ? [migration.process, ...written] : written
  const build = findScript(folder, 'heroku-postbuild', 'build')
  const prepare = [...installation.commands, ...(build ? [[installation.runner, 'run', build]] : [])]
  const named = (name: string) => types.filter((type) => type.name === name)
  const oneOffs = types.filter(({ name }) => oneOffName.test(name))
  const workers = types.filter((type) => !['release', 'web'].includes(type.name) && !oneOffs.includes(type))
  // The first program defines the variables of all, so `web` comes last with its PORT.
  const services = [...workers, ...named('web')]
  const programs = [...named('release'), ...services]
  if (programs.length === 0) throw notProcfile(path, 1, 'has no process that Windlass could start')
  const ingressPort = variables.port ?? 8080

  const roleLines = (name: string): Lines => {
    if (name === 'release')
      return [
        'kind: job',
        ...setting(
          'before',
          services.map((service) => service.name),
        ),
        ...migrationLines(migrationFilesOf(folder, installation)),
      ]
    if (name !== 'web') return ['kind: service']
    return [
      'kind: service',
      `ports: { http: ${[8090, 8100].includes(ingressPort) ? 8091 : 8090} }`,
      ...replacementLines(variables),
      '# checks: [{ get: /, expect: { text: Welcome } }] # requests that every release must answer',
    ]
  }
  const componentLines = (type: ProcessType): Lines => {
    const own: Record<string, string> = type.name === 'web' ? { PORT: '$(WINDLASS_HTTP_PORT)' } : {}
    return block(`${type.name}:`, [
      ...roleLines(type.name),
      ...setting('run', ['bash', '-c', installation.shellPrefix + type.command]),
      ...setting('prepare', prepare),
      ...sourceLines(folder, directory),
      ...setting('needs', variables.needsDatabase ? ['db'] : undefined),
      ...(type === programs[0]
        ? variableLines({ ...variables, env: { ...variables.env, ...own } }, 'app')
        : sharedVariableLines(variables, 'app', own)),
    ])
  }

  const hasWeb = named('web').length > 0
  const text = stackText(folder, [
    variables.needsDatabase ? databaseLines : [],
    ...programs.map(componentLines),
    ...oneOffs.map((type) => commentedOut(componentLines(type))),
    hasWeb ? ingressLines(ingressPort, { web: '/' }) : [],
  ])
  const namesOf = (some: readonly ProcessType[]) => some.map(({ name }) => name).join(', ')
  const remarks = [
    `It runs ${namesOf(programs)}${hasWeb ? `, and serves web at http://localhost:${ingressPort}` : ''}.`,
    ...(oneOffs.length > 0
      ? [`These look like commands to run by hand, and are commented out: ${namesOf(oneOffs)}.`]
      : []),
    ...(prepare.length > 0
      ? []
      : ['No known lockfile was found. Add any commands that install or build to `prepare`.']),
    ...(migration ? [migration.remark] : []),
    ...(hasWeb
      ? [
          'Each release is tested only with `GET /`. List the paths that do real work in `checks` of web, each with a text to `expect`.',
          replacementRemark('web', variables),
        ]
      : []),
    ...variableRemarks([variables], available),
    ...productionRemarks([folder], directory),
  ]
  return { text, remarks }
}

/** Says how the new, empty database gets its tables if no process migrates it. A script of package.json then becomes the release. */
function migrationOf(
  types: readonly ProcessType[],
  folder: string,
  installation: Installation,
): { readonly process?: ProcessType; readonly remark: string } | undefined {
  const migrates = ({ name, command }: ProcessType) =>
    name === 'release' || (!oneOffName.test(name) && /migrat|upgrade/.test(command))
  if (types.some(migrates)) return undefined
  const script = findScript(folder, ...migrationScripts)
  if (script !== undefined) {
    const command = `${installation.runner} run ${script}`
    const remark = `The Procfile has no \`release\`, so \`${command}\` migrates the new database.`
    return { process: { name: 'release', command }, remark }
  }
  if (migrationFilesOf(folder, installation) === undefined) return undefined
  return {
    remark:
      'The new database is empty, and no process seems to run your migrations. Add `release: COMMAND` to the Procfile, and repeat this command with --force.',
  }
}

function readProcessTypes(path: string): readonly ProcessType[] {
  const taken = new Set(['db', 'entry'])
  const lines = decodeText(bytesWithin(path, mostProcfileKiB)).split(/\r?\n/)
  return lines.flatMap((line, index) => {
    if (/^\s*(#|$)/.test(line)) return []
    const [, written, command] = /^\s*([\w.-]+)\s*:\s*(\S.*?)\s*$/.exec(line) ?? []
    if (written === undefined || command === undefined) throw notProcfile(path, index + 1, 'is not a process')
    const plain = validName(written, 'process')
    if (taken.has(plain) && ['web', 'release'].includes(plain))
      throw notProcfile(path, index + 1, `defines \`${plain}\` a second time`)
    let name = plain
    for (let number = 2; taken.has(name); number++) name = validName(`${plain.slice(0, 36)}-${number}`, 'process')
    taken.add(name)
    return { name, command }
  })
}

function notProcfile(file: string, line: number, message: string): Error {
  const hint = 'Write one line for each process, such as `web: npm start`.'
  return invalidStack([{ severity: 'error', file, line, column: 1, path: '', message, hint }])
}
