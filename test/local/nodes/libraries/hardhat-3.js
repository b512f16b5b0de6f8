import { network } from 'hardhat'

const { abi, bytecode } = JSON.parse(process.env.CONTRACT)
const { ethers } = await network.create()
const contract = await (await ethers.getContractFactory(abi, bytecode)).deploy()
await contract.waitForDeployment()
await (await contract.store(42n)).wait()
const [event] = await contract.queryFilter('Stored')
process.stdout.write(String(event.args.value))
