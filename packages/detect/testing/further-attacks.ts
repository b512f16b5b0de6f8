import {
  addressZero,
  call,
  type Draft,
  type Events,
  type Scene,
  transfer,
  transferLog,
} from '../src/evaluate/attacks/scene.ts'

const history = { isVictim: true }
const part = (amount: bigint, percent: number) => (amount * BigInt(percent)) / 100n

/** A token that users pay to `holder` and that some take back, with what remains. */
function holding(scene: Scene, holder: string, signer?: string) {
  const token = scene.address()
  const usual = scene.tokens(1e3, 1e5)
  let balance = 0n
  const drafts = scene.times(15, 40, (index): Draft[] => {
    const user = scene.payer()
    const isDeposit = index < 5 || scene.isChance(0.7)
    const amount = isDeposit ? part(usual, scene.between(5, 100)) : part(balance, scene.between(1, 8))
    balance += isDeposit ? amount : -amount
    const [from, to] = isDeposit ? [user, holder] : [holder, user]
    const logs = [transferLog(token, from, to, amount)]
    if (signer === holder) return [{ ...transfer(from, token, to, amount), logs, ...history }]
    const sender = isDeposit ? user : (signer ?? user)
    return [{ from: sender, to: holder, gas: 250_000, input: scene.hex(136), logs, ...history }]
  })
  return { token, balance, drafts }
}

/** Attacks after public reports that `windlass evaluate` does not simulate. */
export const furtherAttacks: Events = {
  // Ronin, March 2022: stolen keys of validators signed two withdrawals.
  'bridge emptied with stolen signatures': (scene) => {
    const [bridge, thief] = scene.addresses()
    const held = scene.times(2, 2, () => holding(scene, bridge))
    return [
      ...held.flatMap(({ drafts }) => drafts),
      ...held.map(({ token, balance }) => {
        const logs = [transferLog(token, bridge, thief, part(balance, scene.between(60, 99)))]
        return [{ from: thief, to: bridge, gas: 400_000, input: scene.hex(840), logs }]
      }),
    ]
  },
  // Wintermute, September 2022: the guessed key of an operator made a vault pay the thief's contract.
  'vault emptied by its own operator': (scene) => {
    const [vault, operator, program] = scene.addresses()
    const held = scene.times(3, 6, () => holding(scene, vault, operator))
    return [
      ...held.flatMap(({ drafts }) => drafts),
      [{ from: operator, to: program, coins: 2 }],
      ...held.map(({ token, balance }) => {
        const logs = [transferLog(token, vault, program, part(balance, scene.between(90, 100)))]
        return [{ from: operator, to: vault, gas: 250_000, input: scene.hex(264), logs }]
      }),
    ]
  },
  // Euler, March 2023: a borrower made its own loan bad, liquidated it, and withdrew the reserves.
  'own loan liquidated': (scene) => {
    const [market, lender, thief, program, helper, shares] = scene.addresses()
    const { token, balance, drafts } = holding(scene, market)
    const loan = 3n * balance
    const logs = [
      transferLog(token, lender, program, loan),
      transferLog(token, program, helper, loan),
      transferLog(token, helper, market, loan),
      transferLog(shares, addressZero, helper, 10n * loan),
      transferLog(shares, helper, addressZero, 10n * loan),
      transferLog(token, market, helper, loan + balance),
      transferLog(token, helper, program, loan + balance),
      transferLog(token, program, lender, loan + loan / 1_100n),
    ]
    return [...drafts, [{ from: thief, to: program, gas: 6_000_000, input: scene.hex(8), logs }]]
  },
  // Harvest, October 2020: each round bought shares at a lowered price and sold them at the true one.
  'vault skimmed in many rounds': (scene) => {
    const [vault, pool, thief, program] = scene.addresses()
    const { token, balance, drafts } = holding(scene, vault)
    const [stake, gain] = [part(balance, 40), part(balance, 1)]
    const logs = [
      transferLog(token, pool, program, stake),
      transferLog(token, program, vault, stake),
      transferLog(vault, addressZero, program, stake),
      transferLog(vault, program, addressZero, stake),
      transferLog(token, vault, program, stake + gain),
      transferLog(token, program, pool, stake + (3n * stake) / 1_000n),
    ]
    return [
      ...drafts,
      ...scene.times(10, 30, () => [{ from: thief, to: program, gas: 9e6, input: scene.hex(8), logs }]),
    ]
  },
  // Inverse Finance, April 2022: collateral at a manipulated price paid for loans of several markets.
  'loans against an inflated price': (scene) => {
    const [thief, collateral, pledged] = scene.addresses()
    const markets = scene.times(2, 4, () => {
      const market = scene.address()
      return { market, ...holding(scene, market) }
    })
    const pledge = [transferLog(collateral, thief, pledged, scene.tokens(1e3, 2e3))]
    return [
      ...markets.flatMap(({ drafts }) => drafts),
      [{ from: thief, to: pledged, gas: 300_000, input: scene.hex(72), logs: pledge, ...history }],
      ...markets.map(({ market, token, balance }) => {
        const logs = [transferLog(token, market, thief, part(balance, scene.between(50, 100)))]
        return [{ from: thief, to: market, gas: 600_000, input: scene.hex(72), logs }]
      }),
    ]
  },
  // KuCoin, September 2020: the key of a hot wallet sent one token after the other to the same address.
  'hot wallet loses its tokens': (scene) => {
    const [wallet, thief] = scene.addresses()
    const held = scene.times(3, 8, () => holding(scene, wallet, wallet))
    return [
      ...held.flatMap(({ drafts }) => drafts),
      ...held.map(({ token, balance }) => {
        const amount = part(balance, scene.between(80, 100))
        return [{ ...transfer(wallet, token, thief, amount), logs: [transferLog(token, wallet, thief, amount)] }]
      }),
    ]
  },
  // Multichain, July 2023: the address that held the deposits of a bridge paid each token to another new address.
  'custody address emptied to several addresses': (scene) => {
    const wallet = scene.address()
    const held = scene.times(3, 6, () => holding(scene, wallet, wallet))
    const pay = (token: string, to: string, amount: bigint) => [
      { ...transfer(wallet, token, to, amount), logs: [transferLog(token, wallet, to, amount)] },
    ]
    return [
      ...held.flatMap(({ drafts }) => drafts),
      ...held.flatMap(({ token, balance }) => {
        const thief = scene.address()
        return [pay(token, thief, balance / 100_000n + 2n), pay(token, thief, part(balance, scene.between(50, 99)))]
      }),
    ]
  },
  // Audius, July 2022: a proxy was initialised again, and a proposal then paid out the treasury.
  'governance initialised again': (scene) => {
    const [treasury, token, thief, program, issuer] = scene.addresses()
    const amount = scene.tokens(1e6, 1e8)
    const funding = [transferLog(token, issuer, treasury, amount)]
    const event = { address: treasury, topics: [scene.hex(64)], data: '0x' }
    const attack = { from: thief, to: program, gas: 2_000_000 }
    return [
      [{ ...transfer(issuer, token, treasury, amount), logs: funding, ...history }],
      ...scene.times(10, 20, () => {
        const [from, to, traded] = [scene.payer(), scene.payer(), amount / BigInt(scene.between(500, 50_000))]
        return [{ ...transfer(from, token, to, traded), logs: [transferLog(token, from, to, traded)], ...history }]
      }),
      [{ ...attack, input: scene.hex(8), logs: [event] }],
      [{ ...attack, input: scene.hex(8), logs: [event, transferLog(token, treasury, program, amount)] }],
    ]
  },
  // The bot 0xbad, September 2022: a callback made it approve the thief, who took all that it had earned.
  'trading program made to approve a thief': (scene) => {
    const [bot, operator, token, thief, program] = scene.addresses()
    const usual = scene.tokens(1, 50)
    const trades = scene.times(15, 40, () => {
      const logs = [
        transferLog(token, bot, scene.address(), usual),
        transferLog(token, scene.address(), bot, 2n * usual),
      ]
      return [{ from: operator, to: bot, gas: 400_000, input: scene.hex(200), logs, ...history }]
    })
    const { topics } = transferLog(token, bot, program, 0n)
    const approved = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925'
    const approval = { address: token, topics: [approved, ...topics.slice(1)], data: `0x${'f'.repeat(64)}` }
    const loot = transferLog(token, bot, thief, usual * BigInt(trades.length))
    return [
      ...trades,
      [{ from: thief, to: program, gas: 900_000, input: scene.hex(8), logs: [approval] }],
      [{ from: thief, to: program, gas: 200_000, input: scene.hex(8), logs: [loot] }],
    ]
  },
  // Qubit, January 2022: a bridge created tokens for deposits of nothing, in growing amounts.
  'tokens created for deposits of nothing': (scene) => {
    const [bridge, relayer, token, thief] = scene.addresses()
    const usual = scene.tokens(1, 20)
    const mint = (to: string, amount: bigint) => {
      const logs = [transferLog(token, addressZero, to, amount)]
      return { from: relayer, to: bridge, gas: 300_000, input: call('c0331b3e', to, amount), logs }
    }
    return [
      ...scene.times(15, 40, () => [{ ...mint(scene.payer(), part(usual, scene.between(2, 100))), ...history }]),
      ...scene.times(8, 16, (index) => [mint(thief, usual * BigInt(Math.ceil(scene.magnitude(1, 2) * 2 ** index)))]),
    ]
  },
}
