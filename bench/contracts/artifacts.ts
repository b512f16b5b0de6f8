/** The compiled contracts. Their packages, the compiler and anvil are installed here at the first use. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Abi, Hex } from 'viem'

export interface Artifact {
  readonly abi: Abi
  readonly bytecode: Hex
}

const here = import.meta.dirname
export const packages = join(here, 'node_modules')

if (!existsSync(packages))
  execFileSync('npm', ['install', '--ignore-scripts', '--legacy-peer-deps', '--no-package-lock', '--prefix', here])

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8')

function uniswap(path: string): Artifact {
  const { abi, bytecode } = JSON.parse(read(packages, '@uniswap', `${path}.json`))
  return { abi, bytecode: `0x${bytecode.replace('0x', '')}` }
}

function compileWork(): Record<'Token' | 'Work', { abi: Abi; evm: { bytecode: { object: string } } }> {
  const solc = createRequire(import.meta.url)(join(packages, 'solc'))
  const outputSelection = { 'Work.sol': { '*': ['abi', 'evm.bytecode.object'] } }
  const settings = { evmVersion: 'cancun', optimizer: { enabled: true, runs: 200 }, outputSelection }
  const input = { language: 'Solidity', sources: { 'Work.sol': { content: read(here, 'Work.sol') } }, settings }
  const importer = { import: (path: string) => ({ contents: read(packages, path) }) }
  const { contracts, errors } = JSON.parse(solc.compile(JSON.stringify(input), importer))
  if (contracts === undefined) throw new Error(`Work.sol does not compile: ${JSON.stringify(errors)}`)
  return contracts['Work.sol']
}

const { Token, Work } = compileWork()

export const artifacts = {
  token: { abi: Token.abi, bytecode: `0x${Token.evm.bytecode.object}` },
  work: { abi: Work.abi, bytecode: `0x${Work.evm.bytecode.object}` },
  v2Factory: uniswap('v2-core/build/UniswapV2Factory'),
  v2Router: uniswap('v2-periphery/build/UniswapV2Router02'),
  v3Factory: uniswap('v3-core/artifacts/contracts/UniswapV3Factory.sol/UniswapV3Factory'),
  v3Pool: uniswap('v3-core/artifacts/contracts/UniswapV3Pool.sol/UniswapV3Pool'),
  v3Router: uniswap('v3-periphery/artifacts/contracts/SwapRouter.sol/SwapRouter'),
  multicall: uniswap('v3-periphery/artifacts/contracts/lens/UniswapInterfaceMulticall.sol/UniswapInterfaceMulticall'),
} satisfies Record<string, Artifact>
