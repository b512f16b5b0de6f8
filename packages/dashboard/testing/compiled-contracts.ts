import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Abi, Hex } from 'viem'

/**
 * Has Shop.sol, and one folder each with what Foundry 1.7, Hardhat 2 and Hardhat 3 wrote for it: solc 0.8.28, the EVM
 * version paris, the optimizer with 1 run.
 */
export const compiledProjects = join(import.meta.dirname, '../src/decode/fixtures')

function artifact(path: string): { readonly abi: Abi; readonly bytecode: Hex; readonly deployedBytecode: Hex } {
  const { abi, bytecode, deployedBytecode } = JSON.parse(readFileSync(join(compiledProjects, path), 'utf8'))
  return { abi, bytecode: bytecode.object ?? bytecode, deployedBytecode: deployedBytecode.object ?? deployedBytecode }
}

export const coin = artifact('foundry/out/Shop.sol/Coin.json')
export const shop = artifact('hardhat-3/artifacts/contracts/Shop.sol/Shop.json')
