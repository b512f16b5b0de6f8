import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** The stake of each node. `others` stands for all other operators, and makes blocks alone. */
const stakes = { others: 900, 'validator-0': 50, 'sentry-0': 0, 'sentry-1': 0, tombstoned: 0 }
export type NodeName = keyof typeof stakes

export const keyring = ['--keyring-backend', 'test']
export const chainId = ['--chain-id', 'mini']

export async function runMinid(homes: string, name: NodeName, words: readonly string[]): Promise<string> {
  return (await promisify(execFile)('minid', [...words, '--home', join(homes, name)])).stdout.trim()
}

/** Creates the home of each node in `homes`, and returns their node IDs. */
export async function createHomes(
  homes: string,
  votingSeconds: number,
  slashingBlocks: number,
): Promise<ReadonlyMap<NodeName, string>> {
  const ids = new Map<NodeName, string>()
  const names = Object.keys(stakes) as NodeName[]
  for (const name of names) {
    await runMinid(homes, name, ['init', name, ...chainId])
    ids.set(name, await runMinid(homes, name, ['comet', 'show-node-id']))
    if (stakes[name] > 0) await addValidator(homes, name)
  }
  await runMinid(homes, 'others', ['genesis', 'collect-gentxs'])
  const file = join(homes, 'genesis.json')
  const genesis = JSON.parse(readFileSync(join(homes, 'others/config/genesis.json'), 'utf8'))
  Object.assign(genesis.app_state.gov.params, { voting_period: `${votingSeconds}s`, expedited_voting_period: '5s' })
  const { slashing } = genesis.app_state
  Object.assign(slashing.params, { signed_blocks_window: String(slashingBlocks), downtime_jail_duration: '1s' })
  const address = await runMinid(homes, 'tombstoned', ['comet', 'show-address'])
  slashing.signing_infos = [{ address, validator_signing_info: { address, tombstoned: true } }]
  writeFileSync(file, JSON.stringify(genesis))
  for (const name of names) {
    const config = join(homes, name, 'config')
    cpSync(file, join(config, 'genesis.json'))
    setInToml(join(config, 'app.toml'), { enable: false })
    setInToml(join(config, 'config.toml'), {
      timeout_commit: '1s',
      allow_duplicate_ip: true,
      addr_book_strict: false,
      pex: false,
      pprof_laddr: '',
      persistent_peers: '',
    })
  }
  return ids
}

async function addValidator(homes: string, name: NodeName): Promise<void> {
  const { address } = JSON.parse(await runMinid(homes, name, ['keys', 'add', 'operator', ...keyring, '--output=json']))
  for (const home of new Set<NodeName>([name, 'others']))
    await runMinid(homes, home, ['genesis', 'add-genesis-account', address, '10000000000stake'])
  const collected = join(homes, 'others/config/gentx')
  mkdirSync(collected, { recursive: true })
  const flags = [...keyring, ...chainId, '--ip=127.0.0.1', `--output-document=${collected}/${name}.json`]
  await runMinid(homes, name, ['genesis', 'gentx', 'operator', `${stakes[name]}000000stake`, ...flags])
}

/** Sets each key in every section that has it. */
export function setInToml(file: string, settings: Readonly<Record<string, string | boolean>>): void {
  const withSetting = (line: string, key: string) =>
    key in settings ? `${key} = ${JSON.stringify(settings[key])}` : line
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/^(\w+) = .*/gm, withSetting))
}
