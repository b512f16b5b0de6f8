import { describe, expect, test } from 'vitest'
import { alertsOf, call, coin, shop, stranger, token, transferLog, wallet, word } from '../../../testing/small-chain.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'

describe('detectors', () => {
  test('an address poisoning alert names the imitated address and its last payment', () => {
    const lookAlike = '0xabcd99999999999999999999999999999999ef12'
    const payment = { from: wallet, to: shop, wei: coin }
    expect(alertsOf([payment, { from: lookAlike, to: wallet, wei: 10n ** 12n, after: 40 * 3_600 }])).toEqual([
      expect.objectContaining({
        index: 1,
        detector: 'address-poisoning',
        explanation:
          '0x1111…1111 received 0.000001 ETH from 0xabcd99…99ef12, an address that resembles 0xabcd00…00ef12, which this wallet paid yesterday.',
      }),
    ])
    const other = { from: stranger('9'), to: wallet, wei: 10n ** 12n, after: 40 * 3_600 }
    expect(alertsOf([payment, other])).toEqual([])
  })

  test('dust from an address with the same last digits only is address poisoning', () => {
    const dustFrom = (from: string) => [
      { from: wallet, to: shop, wei: coin },
      { from, to: wallet, wei: 10n ** 12n, after: 600 },
    ]
    expect(alertsOf(dustFrom('0x999999999999999999999999999999999900ef12'))).toEqual([
      expect.objectContaining({ index: 1, detector: 'address-poisoning' }),
    ])
    expect(alertsOf(dustFrom('0x9999999999999999999999999999999999000012'))).toEqual([])
  })

  test('a transfer of 0 tokens in the name of a wallet is address poisoning', () => {
    const input = `0x23b872dd${word(wallet)}${word('0xabcd99999999999999999999999999999999ef12')}${word('0x0')}`
    const alerts = alertsOf([
      { from: wallet, to: shop, wei: coin },
      { from: stranger('5'), to: token, input },
    ])
    expect(alerts).toEqual([expect.objectContaining({ index: 1, detector: 'address-poisoning' })])
  })

  test('a token drain through an approval raises one alert', () => {
    const approve = { from: wallet, to: token, input: `0x095ea7b3${word(stranger('5'))}${'f'.repeat(64)}` }
    const take = {
      from: stranger('5'),
      to: token,
      input: `0x23b872dd${word(wallet)}${word(stranger('5'))}${word('0x64')}`,
    }
    const alerts = alertsOf([approve, take, { ...take, after: 12 }])
    expect(alerts).toEqual([expect.objectContaining({ index: 1, detector: 'token-drain' })])
  })

  test('a payment that returns through two other wallets is wash trading', () => {
    const [one, two, three] = ['2', '3', '4'].map(stranger) as [string, string, string]
    const round = [
      { from: one, to: two, wei: 10n * coin },
      { from: two, to: three, wei: (99n * coin) / 10n, after: 60 },
      { from: three, to: one, wei: (98n * coin) / 10n, after: 60 },
    ]
    expect(alertsOf(round)).toEqual([expect.objectContaining({ index: 2, detector: 'wash-trading' })])
    expect(alertsOf(round.toReversed())).toEqual([expect.objectContaining({ detector: 'wash-trading' })])
    expect(alertsOf(round.slice(0, 2))).toEqual([])
  })

  test('money that new wallets only pass on is wash trading before it is back, but not on its way to an exchange', () => {
    const [one, two, three, four] = ['2', '3', '4', '5'].map(stranger) as [string, string, string, string]
    const passedOn = [
      { from: one, to: two, wei: 10n * coin },
      { from: two, to: three, wei: (99n * coin) / 10n, after: 60 },
      { from: three, to: four, wei: (98n * coin) / 10n, after: 60 },
      { from: four, to: one, wei: (97n * coin) / 10n, after: 60 },
    ]
    expect(alertsOf(passedOn)).toEqual([expect.objectContaining({ index: 2, detector: 'wash-trading' })])
    const customers = ['6', '7', '8'].map((digit) => ({ from: stranger(digit), to: four, wei: 3n * coin }))
    expect(alertsOf([...customers, ...passedOn.slice(0, 3)])).toEqual([])
    const shopping = { from: two, to: shop, wei: coin, after: 30 }
    expect(alertsOf([...passedOn.slice(0, 2), shopping, ...passedOn.slice(2, 3)])).toEqual([])
  })

  test('money from which each new wallet splits off a small payment is wash trading', () => {
    const peeled = ['2', '3', '4'].flatMap((digit, index) => [
      { from: stranger(digit), to: stranger(`${Number(digit) + 1}`), wei: 10n * coin - BigInt(index) * (coin / 5n) },
      { from: stranger(digit), to: stranger(`${index + 6}`), wei: coin / 5n, after: 60 },
    ])
    expect(alertsOf(peeled)).toEqual([expect.objectContaining({ index: 4, detector: 'wash-trading' })])
  })

  test('tiny payments with a message are dusting, calls with gas for a program are not', () => {
    const wallets = ['2', '3', '4', '6', '7'].map(stranger)
    const advertise = (gas: bigint) => (to: string) => ({
      ...{ from: stranger('9'), to, wei: 10n ** 10n, input: '0x76697369742075732e', gas },
    })
    expect(alertsOf(wallets.map(advertise(25_000n)))).toEqual([
      expect.objectContaining({ index: 2, detector: 'dusting' }),
    ])
    expect(alertsOf(wallets.map(advertise(90_000n)))).toEqual([])
    const known = wallets.map((from, index) => ({ from, to: shop, wei: coin + BigInt(index * 7_654_321) }))
    expect(alertsOf([...known, ...wallets.map(advertise(90_000n))])).toEqual([
      expect.objectContaining({ index: 7, detector: 'dusting' }),
    ])
  })

  test('tokens of one kind after the other that leave for a new address are a drained wallet', () => {
    const known = { from: wallet, to: shop, wei: coin }
    const kinds = ['2', '3', '4'].map(stranger)
    const take = (to: string) => ({ from: wallet, to, input: call('a9059cbb', stranger('9'), 70_000), after: 12 })
    expect(alertsOf([known, ...kinds.map(take)])).toEqual([
      expect.objectContaining({ index: 3, detector: 'drained-wallet' }),
    ])
  })

  test('a fake token transfer is address poisoning, and a payment to the poisoned address raises its own alert', () => {
    const lookAlike = '0xabcd99999999999999999999999999999999ef12'
    const fake = stranger('8')
    const alerts = alertsOf([
      { from: wallet, to: token, input: call('a9059cbb', shop, 5_000) },
      { from: stranger('5'), to: fake, input: '0x12345678', logs: [transferLog(fake, wallet, lookAlike, 5_000)] },
      { from: wallet, to: token, input: call('a9059cbb', lookAlike, 90_000), after: 3_600 },
    ])
    expect(alerts).toEqual([
      expect.objectContaining({
        index: 1,
        detector: 'address-poisoning',
        explanation: expect.stringMatching(/^0x5555…5555 sent tokens of 0x8888…8888 in the name of 0x1111…1111 to /),
      }),
      expect.objectContaining({ index: 2, detector: 'poisoned-payment' }),
    ])
  })

  test('a payment to an address with the same last five digits only may be a coincidence', () => {
    const pay = (to: string, wei = coin) => ({ from: wallet, to, wei, after: 600 })
    const known = [shop, stranger('2'), stranger('3'), stranger('4')].map((to, index) =>
      pay(to, coin + (BigInt(index) * coin) / 3n),
    )
    expect(alertsOf([...known, pay('0x999999999999999999999999999999999990ef12', coin / 10_000n)])).toEqual([])
    expect(alertsOf([...known, pay('0xabc999999999999999999999999999999999ef12', coin / 10_000n)])).toEqual([
      expect.objectContaining({ index: 4, detector: 'poisoned-payment' }),
    ])
  })

  test.each<[string, string, readonly TransactionLog[] | undefined]>([
    ['a signature', call('30f28b7a', token, 100, 1, 9, stranger('5'), 100, wallet, 256), undefined],
    ['a signature visible only in logs', '0x12345678', [transferLog(token, wallet, stranger('5'), 100)]],
    ['a batch of tokens', call('2eb2c2d6', wallet, stranger('5'), 160, 224, 288), undefined],
  ])('tokens taken with %s raise an alert', (_, input, logs) => {
    const alerts = alertsOf([
      { from: wallet, to: token, input: call('a22cb465', stranger('5'), 1) },
      { from: wallet, to: shop, wei: coin },
      { from: stranger('5'), to: token, input, logs },
    ])
    expect(alerts).toEqual([expect.objectContaining({ index: 2, detector: 'token-drain' })])
  })

  test('sending nearly all tokens to a new address is a drained wallet, sending a part is not', () => {
    const history = [
      { from: shop, to: token, input: call('a9059cbb', wallet, 1_000_000) },
      { from: wallet, to: token, input: call('a9059cbb', stranger('c'), 100), after: 600 },
    ]
    const last = (amount: number) => ({ from: wallet, to: token, input: call('a9059cbb', stranger('5'), amount) })
    expect(alertsOf([...history, last(990_000)])).toEqual([
      expect.objectContaining({ index: 2, detector: 'drained-wallet' }),
    ])
    expect(alertsOf([...history, last(99_000)])).toEqual([])
  })

  test('a balance that leaves for two new addresses is a drained wallet, money that only passes through is not', () => {
    const pay = (to: string, wei: bigint, after: number) => ({ from: wallet, to, wei, after })
    const split = [pay(shop, coin, 0), pay(stranger('8'), 40n * coin, 7_200), pay(stranger('9'), 40n * coin, 60)]
    expect(alertsOf(split)).toEqual([expect.objectContaining({ index: 2, detector: 'drained-wallet' })])
    const deposits = ['2', '3', '4', '5', '6'].map((digit) => ({ from: stranger(digit), to: wallet, wei: 20n * coin }))
    expect(alertsOf([...deposits, ...split])).toEqual([])
  })

  test('round amounts are a mixer only if users pay them to a contract', () => {
    const deposit = (digit: string) => ({ from: stranger(digit), to: shop, wei: coin })
    const deposits = ['2', '3', '4'].map(deposit)
    expect(alertsOf(deposits)).toEqual([expect.objectContaining({ index: 2, detector: 'mixer-deposit' })])
    expect(alertsOf([{ from: shop, to: wallet, wei: coin / 3n }, ...deposits])).toEqual([])
    const byServices = deposits.flatMap((one, index) => [
      { ...one, to: stranger(`${index + 5}`), nonce: 9_000n },
      { ...one, nonce: 9_001n },
    ])
    expect(alertsOf(byServices)).toEqual([])
  })

  test('purchases at equal prices are not deposits to a mixer', () => {
    const buyers = Array.from({ length: 9 }, (_, index) => stranger(`${index + 1}`))
    const pay = (input: string) => buyers.map((from) => ({ from, to: shop, wei: coin / 2n, input }))
    expect(alertsOf(pay(call('b214faa5', 7)))).toEqual([expect.objectContaining({ detector: 'mixer-deposit' })])
    expect(alertsOf(pay(call('12345678', token, wallet, 7)))).toEqual([])
  })

  test('deposits of 100,000 tokens with 18 decimals are equal round amounts', () => {
    const amount = `0x${word(`0x${(10n ** 23n).toString(16)}`)}`
    const deposits = ['2', '3', '4'].map((digit) => ({
      ...{ from: stranger(digit), to: shop, input: call('b214faa5', Number(digit)) },
      logs: [{ ...transferLog(token, stranger(digit), shop, 0), data: amount }],
    }))
    expect(alertsOf(deposits)).toEqual([expect.objectContaining({ index: 2, detector: 'mixer-deposit' })])
  })

  test('a contract that receives several round amounts with a commitment is a mixer', () => {
    const deposits = [coin / 10n, coin, 100n * coin].map((wei, index) => ({
      ...{ from: stranger(`${index + 2}`), to: shop, wei },
      input: call('b214faa5', 7 + index),
    }))
    expect(alertsOf(deposits)).toEqual([expect.objectContaining({ index: 2, detector: 'mixer-deposit' })])
  })

  test('a new token that one address sends to unrelated wallets is dusting, an established one is not', () => {
    const send = (digit: string) => ({
      ...{ from: stranger('9'), to: token, gas: 90_000n },
      input: call('a9059cbb', stranger(digit), 70_000),
    })
    const wallets = ['2', '3', '4']
    const sent = wallets.map(send)
    expect(alertsOf(sent)).toEqual([expect.objectContaining({ index: 2, detector: 'dusting' })])
    const known = wallets.map((digit) => ({ from: stranger(digit), to: shop, wei: coin / 3n }))
    const users = ['a', 'b', 'c', 'd', 'e', 'f'].map((digit, index) => ({
      ...{ from: stranger(digit), to: token, gas: 90_000n },
      input: call('a9059cbb', shop, 10_000 + 7_919 * index),
    }))
    expect(alertsOf([...known, ...users, ...sent])).toEqual([])
  })

  test.each([
    [0.01, true],
    [2e6, false],
  ])('tokens worth %d dollars are dust: %s', (usd, isDust) => {
    const tokens = [{ address: token, name: 'USDX', decimals: 0, usd }]
    const recipients = Array.from({ length: 12 }, (_, index) => `0x${(index + 32).toString(16).repeat(20)}`)
    const oneByOne = recipients.map((to) => ({ from: wallet, to: token, input: call('a9059cbb', to, 1) }))
    const logs = recipients.map((to) => transferLog(token, wallet, to, 1))
    const payment = { from: stranger('9'), to: shop, wei: coin }
    for (const sent of [oneByOne, [payment, { from: wallet, to: shop, input: '0x12345678', logs }]])
      expect(alertsOf(sent, { tokens }).some(({ detector }) => detector === 'dusting')).toBe(isDust)
  })

  test('tokens sent to many unrelated addresses at once are dusting', () => {
    const recipients = Array.from({ length: 12 }, (_, index) => `0x${(index + 16).toString(16).repeat(20)}`)
    const logs = recipients.map((recipient) => transferLog(token, stranger('5'), recipient, 7))
    const known = recipients.map((from) => ({ from, to: shop, wei: coin / 3n }))
    const alert = expect.objectContaining({ index: 12, detector: 'dusting' })
    expect(alertsOf([...known, { from: stranger('5'), to: stranger('6'), input: '0x12345678', logs }])).toEqual([alert])
    const created = recipients.map((recipient) => transferLog(token, stranger('0'), recipient, 7))
    expect(alertsOf([...known, { from: stranger('5'), to: token, input: '0x12345678', logs: created }])).toEqual([
      alert,
    ])
  })

  test('a new address that many wallets pay is suspicious, but not if the detector has only just started', () => {
    const victims = ['2', '3', '4', '5', '6', '7'].map((digit, index) => ({
      ...{ from: stranger(digit), to: stranger('9'), wei: coin + BigInt(index * 7_654_321) },
      ...{ after: 60, gasPrice: 10n ** 9n + BigInt(index) },
    }))
    const hourOfOthers = Array.from({ length: 10 }, (_, index) => ({
      ...{ from: wallet, to: shop, wei: coin / 7n + BigInt(index), after: 360 },
    }))
    expect(alertsOf(victims)).toEqual([])
    expect(alertsOf([...hourOfOthers, ...victims])).toEqual([
      expect.objectContaining({ index: 14, detector: 'collector' }),
    ])
    const collected = victims.map((payment) => ({ ...payment, gasPrice: 10n ** 9n }))
    expect(alertsOf([...hourOfOthers, ...collected])).toEqual([])
  })

  test('tokens created in far larger amounts than ever moved are suspicious', () => {
    const users = ['2', '3', '4', '6', '7'].map(stranger)
    const used = [...users, ...users].map((from, index) => ({
      ...{ from, to: token, gas: 90_000n, after: 60 },
      input: call('a9059cbb', shop, 10_000 + 7_919 * index),
    }))
    const mint = (amount: number) => ({
      ...{ from: stranger('9'), to: token, gas: 90_000n, input: '0x40c10f19' },
      logs: [transferLog(token, stranger('0'), stranger('9'), amount)],
    })
    expect(alertsOf([...used, mint(10 ** 9)])).toEqual([
      expect.objectContaining({ index: 10, detector: 'excess-mint' }),
    ])
    expect(alertsOf([...used, mint(10 ** 6)])).toEqual([])
  })

  test('a payment to an address that is older than the one that resembles it is no poisoned payment', () => {
    const [original, like] = [shop, '0xabcd99999999999999999999999999999999ef12']
    const sent = { from: like, to: wallet, wei: coin / 700n, nonce: 0n }
    const busy = { from: original, to: stranger('3'), wei: coin / 3n, nonce: 90n }
    const pay = { from: wallet, to: original, wei: coin, after: 600 }
    const known = { from: wallet, to: stranger('2'), wei: coin / 7n }
    expect(alertsOf([known, sent, busy, pay])).toEqual([])
    expect(alertsOf([known, sent, { ...busy, nonce: 0n }, pay]).map(({ detector }) => detector)).toEqual([
      'poisoned-payment',
    ])
  })

  test('a busy account that sends far more than ever before to a new address is drained', () => {
    const customers = Array.from({ length: 25 }, (_, index) => ({
      ...{ from: shop, to: `0x${(index + 16).toString(16).repeat(20)}`, nonce: 9_000n + BigInt(index), after: 60 },
      wei: coin + BigInt(index) * (coin / 9n),
    }))
    const last = (factor: bigint) => ({
      ...{ from: shop, to: stranger('9'), nonce: 9_025n, after: 60 },
      wei: factor * coin + coin / 9n,
    })
    const detectorsOf = (factor: bigint) => alertsOf([...customers, last(factor)]).map(({ detector }) => detector)
    expect(detectorsOf(60n)).toEqual(['drained-wallet'])
    expect(detectorsOf(20n)).not.toContain('drained-wallet')
  })

  test('what was bought in two pools and is sold in one makes a sandwich', () => {
    const [program, coins] = [stranger('5'), stranger('6')]
    const [one, other] = [stranger('7'), stranger('8')]
    const buy = (trader: string, pool: string, amount: number) => [
      transferLog(coins, trader, pool, amount / 1_000),
      transferLog(token, pool, trader, amount),
    ]
    const trades = [
      {
        from: stranger('9'),
        to: program,
        input: '0x11111111',
        logs: [one, other].flatMap((pool) => buy(program, pool, 40_000)),
      },
      { from: wallet, to: shop, input: '0x22222222', logs: buy(wallet, one, 5_000) },
      {
        from: stranger('9'),
        to: program,
        input: '0x33333333',
        logs: [transferLog(token, program, one, 80_000), transferLog(coins, one, program, 90)],
      },
    ]
    expect(alertsOf(trades)).toEqual([expect.objectContaining({ index: 2, detector: 'sandwich' })])
    const [first, , last] = trades as [(typeof trades)[0], (typeof trades)[0], (typeof trades)[0]]
    expect(alertsOf([first, last])).toEqual([])
  })

  test('two calls without transfers are not a sandwich', () => {
    const claim = (from: string, logs: readonly TransactionLog[]) => ({ from, to: token, input: '0x4e71d92d', logs })
    const by = [wallet, shop, wallet]
    expect(alertsOf(by.map((from) => claim(from, [])))).toEqual([])
    const trades = by.map((from) => claim(from, [transferLog(stranger('8'), token, from, 50)]))
    expect(alertsOf(trades)).toEqual([expect.objectContaining({ index: 2, detector: 'sandwich' })])
  })

  test('proofs with which one contract pays new addresses are withdrawals from a mixer', () => {
    const relayer = stranger('5')
    const proof = `0x${'7a3'.repeat(21)}9`
    const withdraw = (digit: string, selector = '21a0adb6') => ({
      ...{ from: relayer, to: shop, gas: 400_000n, after: 60 },
      input: call(selector, 224, proof, proof, stranger(digit), relayer, 0, 0),
    })
    for (const selector of ['21a0adb6', '12345678'])
      expect(alertsOf(['2', '3', '4'].map((digit) => withdraw(digit, selector)))).toEqual([
        expect.objectContaining({ index: 2, detector: 'mixer-withdrawal' }),
      ])
    expect(alertsOf(['2', '2', '2', '2'].map((digit) => withdraw(digit)))).toEqual([])
  })

  describe('a contract with the money of several users', () => {
    const users = ['2', '3', '4'].map(stranger)
    const thief = stranger('5')
    const deposits = users.map((from, index) => ({
      ...{ from, to: shop, wei: coin + BigInt(index * 7_654_321), input: '0xd0e30db0', gas: 90_000n },
      logs: [transferLog(token, from, shop, 1_000)],
    }))

    test('is drained if one address takes nearly all tokens, but not if it pays for them', () => {
      const take = { from: thief, to: shop, input: '0x12345678', logs: [transferLog(token, shop, thief, 2_900)] }
      expect(alertsOf([...deposits, take])).toEqual([
        expect.objectContaining({
          index: 3,
          detector: 'drained-contract',
          explanation: expect.stringContaining('97 %'),
        }),
      ])
      const trade = { ...take, logs: [...take.logs, transferLog(stranger('8'), thief, shop, 5)] }
      expect(alertsOf([...deposits, trade])).toEqual([])
      const parts = Array.from({ length: 4 }, () => ({ ...take, logs: [transferLog(token, shop, thief, 600)] }))
      expect(alertsOf([...deposits, ...parts])).toEqual([
        expect.objectContaining({ index: 6, detector: 'drained-contract' }),
      ])
    })

    test('is drained if a new address takes ten times as much as anyone before, although it still holds more', () => {
      const take = (from: string, amount: number) => ({
        ...{ from, to: shop, input: '0x12345678', after: 60 },
        logs: [transferLog(token, shop, from, amount)],
      })
      const [customer = ''] = users
      expect(alertsOf([...deposits, take(customer, 500), take(thief, 6_000)])).toEqual([
        expect.objectContaining({ index: 4, explanation: expect.stringContaining('over 10 times as much') }),
      ])
      expect(alertsOf([...deposits, take(customer, 500), take(thief, 4_000)])).toEqual([])
    })

    test('is drained if one address keeps calling it with much gas, also through a program', () => {
      const withoutLogs = deposits.map(({ logs, ...deposit }) => deposit)
      const direct = { from: thief, to: shop, input: call('2e1a7d4d', 1_000), gas: 3_000_000n }
      const through = { ...direct, to: stranger('8'), input: call('12345678', shop) }
      for (const attack of [direct, through])
        expect(alertsOf([...withoutLogs, attack, attack, attack])).toEqual([
          expect.objectContaining({ index: 5, detector: 'drained-contract' }),
        ])
      const withdraw = { ...direct, gas: 90_000n }
      expect(alertsOf([...withoutLogs, withdraw, withdraw, withdraw])).toEqual([])
    })

    test('is taken over if its new owner uses it right away', () => {
      const change = { from: wallet, to: shop, input: call('f2fde38b', thief) }
      const empty = { from: thief, to: shop, input: '0x3ccfd60b', after: 120 }
      const withoutLogs = deposits.map(({ logs, ...deposit }) => deposit)
      expect(alertsOf([...withoutLogs, change, empty])).toEqual([
        expect.objectContaining({ index: 4, detector: 'contract-takeover' }),
      ])
      expect(alertsOf([...withoutLogs, change, { ...empty, after: 2 * 86_400 }])).toEqual([])
      expect(alertsOf([change, empty])).toEqual([])
    })
  })

  test('a collection that a wallet sends to a new address one by one is a drained wallet', () => {
    const send = (id: number) => ({ from: wallet, to: token, input: call('23b872dd', wallet, stranger('5'), id) })
    expect(alertsOf([{ from: wallet, to: shop, wei: coin }, ...[7, 8, 9].map(send)])).toEqual([
      expect.objectContaining({ index: 3, detector: 'drained-wallet' }),
    ])
  })

  test('Permit2 transfers for several owners at once are a token drain', () => {
    const [thief, store] = [stranger('5'), stranger('6')]
    const owners = ['2', '3', '4'].map(stranger)
    const known = owners.map((from, index) => ({ from, to: shop, wei: coin + BigInt(index * 7_654_321) }))
    const signed = call('edd9444b', 128, 320, owners[0] ?? '', 416, 96, 1, 2, 1, token, 9, 1, store, 9, 0)
    expect(alertsOf([...known, { from: thief, to: shop, input: signed }])).toEqual([
      expect.objectContaining({ index: 3, detector: 'token-drain' }),
    ])
    const batch = (owner: string) => ({ from: thief, to: shop, input: call('0d58b1db', 32, 1, owner, store, 9, token) })
    expect(alertsOf([...known, ...owners.map(batch)])).toEqual([
      expect.objectContaining({ index: 5, detector: 'token-drain' }),
    ])
  })

  const deposits = ['2', '3', '4'].map((digit) => ({
    from: stranger(digit),
    to: shop,
    wei: 987n * (coin / 7n),
    gas: 60_000n,
  }))
  const withGas = (input: string) => ({ from: stranger('9'), to: shop, gas: 200_000n, input, after: 600 })

  test('a fee larger than most payments raises an alert, a high gas price does not', () => {
    const pay = (gasPrice: bigint) => ({ from: wallet, to: shop, wei: coin / 2n, gasPrice, after: 600 })
    const payments = ['2', '3', '4', '6'].map((digit) => ({ from: stranger(digit), to: shop, wei: (coin * 9n) / 7n }))
    expect(alertsOf([...payments, pay(10n ** 12n)])).toEqual([])
    expect(alertsOf([...payments, pay(10n ** 17n)])).toEqual([
      expect.objectContaining({
        detector: 'excess-fee',
        explanation: '0x1111…1111 paid a fee of at least 2,100 ETH to send 0.5 ETH.',
        nextStep: expect.stringMatching(/\.$/),
      }),
    ])
  })

  test('a stranger who initialises a contract with money again raises an alert before the money leaves', () => {
    const initialise = withGas(call('e46dcfeb', 96, 0, 1, 1, stranger('9')))
    expect(alertsOf([...deposits, initialise])).toEqual([
      expect.objectContaining({
        detector: 'contract-takeover',
        addresses: [
          { address: stranger('9'), role: 'thief' },
          { address: shop, role: 'contract' },
        ],
      }),
    ])
    expect(alertsOf([initialise, ...deposits])).toEqual([])
  })

  test('a wallet that runs the program of a stranger raises an alert, but not with a program that many wallets use', () => {
    const execute = (from: string, to: string) => ({
      ...{ from, to, gas: 200_000n, after: 600 },
      input: call('6a761202', stranger('7'), 0, 320, 1, 0, 0, 0, 0, 0, 480),
    })
    expect(alertsOf([...deposits, execute(stranger('9'), shop)])).toEqual([
      expect.objectContaining({ detector: 'contract-takeover' }),
    ])
    const others = ['a', 'b', 'c'].map((digit) => execute(stranger(digit), stranger('d')))
    expect(alertsOf([...deposits, ...others, execute(stranger('9'), shop)])).toEqual([])
  })

  test('a busy wallet that sends ten times as many tokens as ever before to a new address is a drained wallet', () => {
    const send = (to: string, amount: number) => ({
      from: wallet,
      to: token,
      input: call('a9059cbb', to, amount),
      after: 60,
    })
    const payouts = Array.from({ length: 24 }, (_, index) => send(stranger(`${2 + (index % 3)}`), 1_000 + 37 * index))
    const lastAlert = (amount: number) =>
      alertsOf([...payouts, send(stranger('9'), amount)]).find(({ index }) => index === 24)
    expect(lastAlert(9_000)).toBeUndefined()
    expect(lastAlert(90_000)).toMatchObject({ detector: 'drained-wallet', severity: 'high' })
  })

  test('tokens that nobody can have are an excess', () => {
    const send = (amount: number, index: number) => ({
      ...{
        from: stranger(`${2 + (index % 5)}`),
        to: token,
        input: call('a9059cbb', stranger(`${3 + (index % 5)}`), amount),
      },
      after: 600,
    })
    const usual = Array.from({ length: 12 }, (_, index) => send(1_000 + 371 * index, index))
    const excess = alertsOf([...usual, send(2 ** 110, 3)]).filter(({ index }) => index === 12)
    expect(excess).toEqual([expect.objectContaining({ detector: 'excess-mint', severity: 'high' })])
  })

  test('a new owner who takes no tokens out of a contract that holds only tokens is a legitimate one', () => {
    const logs = ['2', '3', '4', '6'].map((digit) => transferLog(token, stranger(digit), shop, 1_000))
    const users = logs.map((log, index) => ({
      from: stranger(`${2 + index}`),
      to: shop,
      input: '0x12345678',
      logs: [log],
    }))
    const handOver = { from: stranger('8'), to: shop, input: call('f2fde38b', stranger('9')) }
    const use = (used: readonly TransactionLog[]) => ({
      from: stranger('9'),
      to: shop,
      input: '0x79ba5097',
      logs: used,
      after: 600,
    })
    const byNewOwner = (used: readonly TransactionLog[]) =>
      alertsOf([...users, handOver, use(used)]).filter(({ index }) => index === 5)
    expect(byNewOwner([{ address: shop, topics: [`0x${'7'.repeat(64)}`], data: '0x' }])).toEqual([])
    expect(byNewOwner([transferLog(token, shop, stranger('9'), 3_900)])).toHaveLength(1)
  })
})

test('a drained contract that paid two addresses names both', () => {
  const logs = [transferLog(token, shop, stranger('5'), 4e6), transferLog(token, shop, stranger('6'), 2e6)]
  const theft = {
    from: stranger('5'),
    to: shop,
    input: '0x12345678',
    logs,
    balances: new Map([[`${shop} ${token}`, 6e6]]),
  }
  const [alert] = alertsOf([theft], { tokens: [{ address: token, name: 'USDX', decimals: 0, usd: 1 }] })
  expect(alert?.explanation).toMatch(/lost 6 million USDX.*0x5555…5555 and 0x6666…6666/)
  expect(alert?.addresses).toContainEqual({ address: stranger('6'), role: 'recipient' })
})
