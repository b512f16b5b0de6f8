require('@nomicfoundation/hardhat-chai-matchers')
const { expect } = require('chai')
const { ethers } = require('hardhat')

async function main() {
  const { abi, bytecode } = JSON.parse(process.env.CONTRACT)
  const contract = await (await ethers.getContractFactory(abi, bytecode)).deploy()
  await contract.waitForDeployment()
  const sent = await contract.store(42n)
  // Hardhat looks for the receipt only once, and a real network needs a moment for it.
  await sent.wait()
  await expect(sent).to.emit(contract, 'Stored').withArgs(42n)
  process.stdout.write(String(await contract.retrieve()))
}

main()
