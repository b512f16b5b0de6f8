import { dirname, join, relative } from 'node:path'
import { gap } from '@windlass/stack/gaps'
import type { DescribedSource } from '../adopt/describe-source.ts'
import type { ProjectPlace } from './describe-procfile.ts'
import { productionRemarks } from './production-remarks.ts'
import {
  findContractConfigs,
  findIn,
  findScript,
  hardhatConfig,
  installationOf,
  migrationFilesOf,
  migrationScripts,
  partParents,
} from './project-files.ts'
import { type ProjectVariables, readProjectVariables } from './project-variables.ts'
import {
  block,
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
  variableLines,
  variableRemarks,
} from './stack-text.ts'

/** A folder of the dapp, and the components that run its code. */
interface Part {
  readonly variables: ProjectVariables
  readonly components: readonly Lines[]
  readonly remarks?: readonly string[]
}

/** The root of the project, and the folder of the stack file. */
interface DappPlace {
  readonly root: string
  readonly directory: string
}

const viteConfig = 'vite.config.*'
const webNames = 'web,frontend,client,ui,app,nextjs'

const nodeLines = block('node:', [
  'kind: chain',
  'replicas: 1',
  'ports: { p2p: 30303, rpc: 8545, ws: 8546 }',
  'consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 4, developmentAccounts: 10 }',
])

/** Describes a node, and the contracts, the API and the frontend in the folders of `root`. What no file says is left as a gap. */
export function describeDapp(root: string, { directory, available }: ProjectPlace): DescribedSource {
  const place = { root, directory }
  const folderOf = (files: readonly string[], taken: readonly (string | undefined)[] = []) =>
    files.map((file) => join(root, dirname(file))).find((folder) => !taken.includes(folder))
  const named = (names: string, file = 'package.json') => findIn(root, `{.,packages,apps}/{${names}}/${file}`)
  const contracts = folderOf([...findContractConfigs(root), ...named('contracts,contract')])
  const api = folderOf(named('api,backend,server'), [contracts])
  const withVite = findIn(root, ...partParents.map((parent) => parent + viteConfig))
  const web = folderOf([...withVite, ...named(webNames), ...named(webNames, 'index.html')], [api])

  const parts = [contractsPart(contracts, place), api && apiPart(api, place), web && webPart(web, place)].flatMap(
    (part) => part || [],
  )
  const routes: Record<string, string> = {}
  if (api) routes['api'] = web ? '/api' : '/'
  if (web) routes['web'] = '/'
  const variables = parts.map((part) => part.variables)
  const text = stackText(root, [
    nodeLines,
    variables.some(({ needsDatabase }) => needsDatabase) ? databaseLines : [],
    ...parts.flatMap(({ components }) => components),
    (api ?? web) ? ingressLines(8080, routes) : [],
  ])
  const found = Object.entries({ contracts, API: api, frontend: web }).map(
    ([what, folder]) => `${what}: ${folder ? `./${relative(root, folder)}` : 'not found'}`,
  )
  const recipes = 'docs/setup/contracts.md has deploy scripts for Hardhat and Foundry.'
  const ofParts = [...parts.flatMap(({ remarks = [] }) => remarks), ...variableRemarks(variables, available)]
  return {
    text,
    remarks: [
      `Folders for ${found.join('; ')}.`,
      ...ofParts,
      ...productionRemarks(api ? [api] : [], directory),
      recipes,
    ],
  }
}

function contractsPart(found: string | undefined, { root, directory }: DappPlace): Part {
  const folder = found ?? root
  const has = (pattern: string) => findIn(folder, pattern).length > 0
  const variables = withOwn(readProjectVariables(folder), {
    RPC_URL: nodeUrl,
    // The development accounts of the node come from this public phrase.
    PHRASE: 'test test test test test test test test test test test junk',
  })
  const { commands } = installationOf(folder, root)
  const compile = has(hardhatConfig) ? [['hardhat', 'compile']] : has('foundry.toml') ? [['forge', 'build']] : []
  const sources = [
    'contracts',
    'script',
    'scripts',
    'deploy',
    'ignition/modules',
    ...(has('foundry.toml') ? ['src'] : []),
  ]
  const rerunOn = has('**/*.sol') && !has('*.sol') ? sources.filter((name) => has(`${name}/*`)) : []
  const lines = [
    'kind: job',
    ...(found ? [] : setting('directory', gap('the folder of your contracts'))),
    ...setting('run', gap('a command that deploys to $RPC_URL and writes address=0x... to $WINDLASS_OUTPUTS_FILE')),
    ...setting('prepare', [...commands, ...compile]),
    ...sourceLines(found ?? directory, directory),
    ...needsLines(variables),
    'outputs: [address]',
    ...setting('rerunOn', rerunOn.length > 0 ? rerunOn : undefined, 'the only changes that deploy a new contract'),
    ...variableLines(variables),
  ]
  return { variables, components: [block('contracts:', lines)] }
}

function apiPart(folder: string, place: DappPlace): Part {
  const variables = withOwn(readProjectVariables(folder), { RPC_URL: nodeUrl, CONTRACT_ADDRESS: contractAddress })
  const installation = installationOf(folder, place.root)
  const { commands, runner } = installation
  const scriptOr = (what: string, ...names: readonly string[]) => {
    const script = findScript(folder, ...names)
    return script ? [runner, 'run', script] : gap(what)
  }
  const shared = [
    ...setting('prepare', findScript(folder, 'build') ? [...commands, [runner, 'run', 'build']] : commands),
    ...sourceLines(folder, place.directory),
    ...needsLines(variables),
  ]
  const migrations = variables.needsDatabase ? migrationFilesOf(folder, installation) : undefined
  // A new contract must not count as a migration.
  const ofMigration = {
    ...variables,
    env: Object.fromEntries(Object.entries(variables.env).filter(([, value]) => value !== contractAddress)),
  }
  const addresses = Object.fromEntries(Object.entries(variables.env).filter(([, value]) => value === contractAddress))
  const port = { PORT: '$(WINDLASS_HTTP_PORT)' }
  const migrate = block('migrate:', [
    'kind: job',
    ...setting('run', scriptOr('the command that migrates the database', ...migrationScripts)),
    ...shared,
    'before: [api]',
    ...migrationLines(migrations),
    ...variableLines(ofMigration, 'api'),
  ])
  const api = block('api:', [
    'kind: service',
    ...setting('run', scriptOr('the command that serves the API on $PORT', 'start')),
    ...shared,
    'ports: { http: 8090 }',
    ...replacementLines(variables),
    '# checks: [{ get: /api/health }] # requests that every release must answer',
    ...(migrations
      ? sharedVariableLines(ofMigration, 'api', { ...addresses, ...port })
      : variableLines(withOwn(variables, port))),
  ])
  const remarks = [replacementRemark('api', variables)]
  return { variables, components: migrations ? [migrate, api] : [api], remarks }
}

function webPart(folder: string, { root, directory }: DappPlace): Part {
  const isVite = findIn(folder, viteConfig).length > 0
  const own: Record<string, string> = isVite
    ? { VITE_CONTRACT_ADDRESS: contractAddress }
    : { CONTRACT_ADDRESS: contractAddress, PORT: '$(WINDLASS_HTTP_PORT)' }
  const variables = withOwn(readProjectVariables(folder), own)
  const { commands, runner } = installationOf(folder, root)
  const build = findScript(folder, 'build') ? [[runner, 'run', 'build']] : isVite ? [['vite', 'build']] : []
  const isPlainPage = findIn(folder, 'package.json').length === 0
  const served = isVite ? 'dist' : '.'
  const serveFiles = ['caddy', 'file-server', '--root', served, '--listen', '127.0.0.1:$(WINDLASS_HTTP_PORT)']
  const lines = [
    'kind: service',
    ...setting('run', isVite || isPlainPage ? serveFiles : gap('the command that serves the built frontend on $PORT')),
    ...setting('prepare', isPlainPage ? [writeAddress] : [...commands, ...build]),
    ...sourceLines(folder, directory),
    ...needsLines(variables),
    'ports: { http: 8091 }',
    'replace: side-by-side',
    'checks: [{ get: /, expect: { text: <script } }]',
    ...variableLines(variables),
  ]
  return { variables, components: [block('web:', lines)], remarks: isPlainPage ? [addressRemark] : [] }
}

// A plain page has no build that could read a variable.
const addressFile = 'contract-address.txt'
const writeAddress = ['sh', '-c', `printf %s "$CONTRACT_ADDRESS" >${addressFile}`]
const addressRemark = `Let the page fetch /${addressFile}. If its code has the address, it keeps calling the old contract after a new one is deployed.`

const nodeUrl = 'http://$(NODE_HOST):$(NODE_PORT)'
const contractAddress = '$(contracts.address)'

/** Sets variables. The project's own names for the node's URL and the contract's address get those of this stack too. */
function withOwn(variables: ProjectVariables, given: Readonly<Record<string, string>>): ProjectVariables {
  const own = { ...given }
  const hasAddress = Object.values(given).includes(contractAddress)
  for (const name of [...Object.keys(variables.env), ...variables.secrets, ...variables.unset]) {
    if (/^((VITE|NEXT_PUBLIC|REACT_APP|ETH)_)?RPC_URL$/.test(name)) own[name] = nodeUrl
    if (hasAddress && /^((VITE|NEXT_PUBLIC|REACT_APP)_)?CONTRACT_ADDRESS$/.test(name)) own[name] = contractAddress
  }
  const others = (names: readonly string[]) => names.filter((name) => !(name in own))
  const env = { ...variables.env, ...own }
  const { secrets, unset, local } = variables
  return { ...variables, env, secrets: others(secrets), unset: others(unset), local: others(local) }
}

function needsLines({ needsDatabase }: ProjectVariables): Lines {
  return setting('needs', needsDatabase ? ['node', 'db'] : ['node'])
}
