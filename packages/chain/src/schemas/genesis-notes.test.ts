import { expect, test } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../testing/clique-chain.ts'
import { genesisFileSchema } from './genesis.ts'
import { missingForkLines, unusedKeys, withoutUnusedKeys } from './genesis-notes.ts'

const genesisWith = (config: Record<string, unknown>) =>
  cliqueGenesis({ signers: cliqueSigners(1), timestampSeconds: 0, config })

test.each<[Record<string, unknown>, string[]]>([
  [{}, []],
  [{ berlinBlock: null, londonBlock: null }, []],
  [{ petersburgBlock: null, eip155Block: null }, []],
  [{ berlinBlock: null, londonBlock: 7 }, ['berlinBlock: 7']],
  [{ berlinBlock: 3, londonBlock: null, cancunTime: 900 }, ['londonBlock: 3', 'shanghaiTime: 900']],
])('forks up to London, changed by %j, lack %j', (config, lines) => {
  expect(missingForkLines(genesisFileSchema.parse(genesisWith(config)).config)).toEqual(lines)
})

test('the keys of other clients are named and can be left out, whatever the case of the known ones', () => {
  const clique = { Period: 5, epochlength: 100 }
  const genesis = { ...genesisWith({ zeroBaseFee: true, ethash: null, clique }), comment: 'ours' }
  expect(unusedKeys(genesis)).toEqual([['config', 'clique', 'epochlength'], ['config', 'zeroBaseFee'], ['comment']])
  expect(withoutUnusedKeys(genesis)).toEqual(genesisWith({ ethash: null, clique: { Period: 5 } }))
})
