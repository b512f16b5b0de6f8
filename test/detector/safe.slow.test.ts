import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Abi,
  concat,
  encodeDeployData,
  encodeFunctionData,
  encodePacked,
  type Hex,
  pad,
  size,
  toEventSelector,
  zeroAddress,
  zeroHash,
} from 'viem'
import { expect, test } from 'vitest'
import { hasGeth, needsGeth, startGeth } from '../../packages/chain/testing/geth.ts'
import { controlEvents } from '../../packages/detect/src/analyse/monitors/control-events.ts'
import { scan } from '../../packages/detect/src/scan/scan.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { FaultyProvider } from '../support/chains/faulty-provider.ts'
import { mineTransaction } from '../support/chains/mine-transaction.ts'

interface Artifact {
  readonly abi: Abi
  readonly bytecode: Hex | { readonly object: Hex }
}

const safeArtifacts = '../../node_modules/@safe-global/safe-smart-account/build/artifacts/contracts'
const artifact = (path: string): Artifact => JSON.parse(readFileSync(join(import.meta.dirname, path), 'utf8'))

/** The events of both packages that do not change who controls a contract. A new event must join one of the lists. */
const routineEvents = {
  tokens: `Approval ApprovalForAll AuthorizationCanceled AuthorizationUsed AuthorizedOperator Burned ConsecutiveTransfer Deposit
    ERC20Released EtherReleased Minted OperatorSet RevokedOperator SafeReceived Sent Transfer TransferBatch TransferSingle Withdraw`,
  bridges: `CrosschainBurn CrosschainMint CrosschainFungibleTransferReceived CrosschainFungibleTransferSent MessageSent
    CrosschainMultiTokenTransferReceived CrosschainMultiTokenTransferSent CrosschainNonFungibleTransferReceived
    CrosschainNonFungibleTransferSent`,
  metadata: `AddedInterface BatchMetadataUpdate ContractURIUpdated EIP712DomainChanged ERC6909DecimalsUpdated ERC6909NameUpdated
    ERC6909SymbolUpdated InterfaceImplementerSet ManagerChanged MetadataUpdate RemovedInterface RoleLabel URI`,
  votes: `DelegateChanged DelegateVotesChanged OverrideVoteCast ProposalCanceled ProposalCreated ProposalExecuted ProposalExtended
    ProposalQueued VoteCast VoteCastWithParams VoteReduced`,
  executions: `ApproveHash CallExecuted CallSalt CallScheduled CancelTransaction Cancelled ERC7579TryExecuteFail ExecuteTransaction
    ExecutedForwardRequest ExecutionFailure ExecutionFromModuleFailure ExecutionFromModuleSuccess ExecutionSuccess OperationCanceled
    OperationExecuted OperationScheduled QueueTransaction SafeModuleTransaction SafeMultiSigTransaction SignMsg
    UserOperationGuaranteed UserOperationSponsored`,
  factories: 'ChainSpecificProxyCreationL2 ContractCreation ProxyCreation ProxyCreationL2',
}

test('an address monitor knows every event of OpenZeppelin Contracts and Safe that is not routine', () => {
  const patterns = ['../../node_modules/@openzeppelin/contracts/build/contracts/*.json', `${safeArtifacts}/**/*.json`]
  const known = controlEvents()
  const unwatched = globSync(patterns, { cwd: import.meta.dirname })
    .filter((path) => !/\/(test|examples)\/|\.dbg\./.test(path))
    .flatMap((path) => artifact(path).abi)
    .flatMap((item) => (item.type === 'event' && !known.has(toEventSelector(item)) ? item.name : []))
  expect([...new Set(unwatched)].sort()).toEqual(Object.values(routineEvents).join(' ').split(/\s+/).sort())
})

test.runIf(hasGeth)(`monitors see what a real Safe does inside its transactions${needsGeth}`, async () => {
  await using directory = await temporaryDirectory()
  await using geth = await startGeth(directory.path)
  await using provider = await FaultyProvider.start(geth)
  const [from] = (await geth.call('eth_accounts')).result as [Hex]
  const send = (data: Hex, to?: Hex) => mineTransaction(geth, from, { to, data })
  const create = async ({ abi, bytecode: code }: Artifact, ...args: unknown[]) => {
    const bytecode = typeof code === 'string' ? code : code.object
    return (await send(encodeDeployData({ abi, bytecode, args }))).contractAddress
  }
  const encode = ({ abi }: Artifact, functionName: string, ...args: unknown[]) =>
    encodeFunctionData({ abi, functionName, args })
  const Safe = artifact(`${safeArtifacts}/Safe.sol/Safe.json`)
  const MultiSend = artifact(`${safeArtifacts}/libraries/MultiSend.sol/MultiSend.json`)
  const [Vault, VaultProxy] = [
    artifact('../support/fixtures/vault/Vault.json'),
    artifact('../support/fixtures/vault/Proxy.json'),
  ]
  const safe = await create(artifact(`${safeArtifacts}/proxies/SafeProxy.sol/SafeProxy.json`), await create(Safe))
  const [multiSend, vault] = [await create(MultiSend), await create(VaultProxy)]
  // Its code stores the first word of the calldata in slot 0, without a log.
  const overwriter = await create({ abi: [], bytecode: '0x666000356000550060005260076019f3' })
  await send(encode(VaultProxy, 'upgradeTo', await create(Vault)), vault)
  await send(encode(Safe, 'setup', [from], 1, zeroAddress, '0x', zeroAddress, zeroAddress, 0, zeroAddress), safe)
  const monitors = [
    { name: 'safe', address: safe },
    { name: 'fee', address: vault, function: 'setFee(uint256 fee)', when: { caller: { is: safe } } },
    { name: 'failures', address: vault, failed: true },
  ]

  /** Runs a batch, whose failure does not fail the transaction, and returns the matches in its block. */
  const matchesOf = async (...calls: readonly (readonly [operation: number, to: Hex, data: Hex])[]) => {
    const packed = calls.map(([operation, to, data]) =>
      encodePacked(['uint8', 'address', 'uint256', 'uint256', 'bytes'], [operation, to, 0n, BigInt(size(data)), data]),
    )
    const batch = encode(MultiSend, 'multiSend', concat(packed))
    const approval = concat([pad(from), zeroHash, '0x01'])
    const data = encode(Safe, 'execTransaction', multiSend, 0, batch, 1, 1e6, 0, 0, zeroAddress, zeroAddress, approval)
    const alerts = scan({
      input: { kind: 'range', from: Number((await send(data, safe)).blockNumber) },
      node: { urls: [provider.url] },
      settings: { monitors, forest: { trees: 2 }, accounts: 1_024 },
      signal: new AbortController().signal,
    })
    return (await Array.fromAsync(alerts)).flatMap(({ matches = [] }) => matches)
  }
  const setFee = (fee: number) => [0, vault, encode(Vault, 'setFee', fee)] as const

  expect(await matchesOf(setFee(1), setFee(2))).toMatchObject([
    { monitor: 'fee', signature: 'setFee(uint256)', caller: safe, position: 3, arguments: { fee: '1' } },
    { monitor: 'fee', position: 5, arguments: { fee: '2' } },
  ])
  expect(await matchesOf(setFee(3), [0, vault, '0xdeadbeef'])).toMatchObject([
    { monitor: 'failures', caller: safe, reason: 'a revert without a reason', arguments: { selector: '0xdeadbeef' } },
  ])
  expect(await matchesOf([1, overwriter, pad(vault)])).toMatchObject([
    { monitor: 'safe', kind: 'implementation', arguments: { implementation: vault } },
    { monitor: 'safe', kind: 'delegatecall', arguments: { target: overwriter } },
  ])
})
