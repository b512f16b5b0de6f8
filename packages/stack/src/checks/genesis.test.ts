import { expect, test } from 'vitest'
import { checkStack } from '../load/load-stack.ts'

async function problemsOf(settings: object) {
  const text = JSON.stringify({ name: 'poa', components: { node: { kind: 'chain', ...settings } } })
  const { problems } = await checkStack({ path: 'stack.json', readFile: async () => text })
  return problems.map(({ path, isNote, hint }) => ({ path: path.replace('components.node.', ''), isNote, hint }))
}

const genesisWith = (config: object) => ({
  config: { chainId: 4242, clique: { period: 2 }, ...config },
  difficulty: 1,
  gasLimit: 30_000_000,
  alloc: {},
  extraData: `0x${'00'.repeat(32)}${'11'.repeat(20)}${'00'.repeat(65)}`,
})

test('a gap in the forks and each setting without effect get a note', async () => {
  const genesis = genesisWith({ clique: { period: 2, epochlength: 100 }, eip150Block: 0, zeroBaseFee: true })
  const consensus = { upgrades: [{ height: 390, gasLimit: 60_000_000 }] }
  expect(await problemsOf({ genesis, consensus, config: { mining: { maxHashesPerSecond: 5 } } })).toMatchObject([
    { path: 'genesis.config', isNote: true, hint: expect.stringContaining('add homesteadBlock: 0') },
    { path: 'genesis.config.clique.epochlength', isNote: true, hint: expect.stringContaining('`epoch`') },
    { path: 'genesis.config.zeroBaseFee', isNote: true },
    { path: 'consensus', isNote: true, hint: expect.stringContaining('targetGasLimit') },
    { path: 'config.mining.maxHashesPerSecond', isNote: true },
  ])
})

test('a target gas limit gets a note only without Clique', async () => {
  const config = { targetGasLimit: 60_000_000 }
  expect(await problemsOf({ config })).toMatchObject([{ path: 'config.targetGasLimit', isNote: true }])
  expect(await problemsOf({ config, genesis: genesisWith({ homesteadBlock: 0 }) })).toEqual([])
})

test('a `clique` section without a period still counts as one', async () => {
  const genesis = genesisWith({ homesteadBlock: 0, clique: { blockperiodseconds: 2 } })
  const paths = (await problemsOf({ genesis, config: { signerVotes: {} } })).map(({ path }) => path)
  expect(paths).toContain('genesis.config.clique.period')
  expect(paths).not.toContain('config.signerVotes')
})

test('a vote to add a signer that the last transition leaves out gets a note', async () => {
  const address = (digits: string) => `0x${digits.repeat(20)}`
  const [kept, lost, opposed] = [address('aB'), address('cd'), address('ef')]
  const clique = [
    { block: 90, validators: [kept] },
    { block: 15, validators: [kept, lost] },
  ]
  const config = { signerVotes: { [kept]: true, [lost]: true, [opposed]: false } }
  expect(await problemsOf({ config, genesis: genesisWith({ transitions: { clique } }) })).toMatchObject([
    { path: expect.stringContaining(lost), isNote: true },
  ])
  expect(await problemsOf({ config, genesis: genesisWith({}) })).toEqual([])
})
