import { cpSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  concat,
  createWalletClient,
  encodeDeployData,
  encodeErrorResult,
  encodeFunctionData,
  getCreateAddress,
  type Hex,
  http,
  parseAbi,
  parseEther,
} from 'viem'
import { generatePrivateKey, privateKeyToAccount } from 'viem/accounts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { developmentAccount } from '../../packages/chain/src/development-account.ts'
import { coin, compiledProjects, shop } from '../../packages/dashboard/testing/compiled-contracts.ts'
import { browserPath, type OpenPage, openBrowser } from '../../packages/dashboard/testing/open-browser.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { type Overrides, Place } from '../support/harness/place.ts'
import type { RunningCommand } from '../support/harness/running-command.ts'

const key = 'a key of the detector'
const maxRunMs = 400_000

const serves = (release: number) => new RegExp(`^Healthy\\. Release ${release} (is verified, and )?serves\\.`)

describe.skipIf(!existsSync(browserPath))('the web page of a running stack', () => {
  let place: Place
  let browser: OpenPage
  let dashboard: RunningCommand

  beforeAll(async () => {
    place = await Place.make()
    place.write('key', `${key}\n`)
    const up = place.start(['up', writeStack()], { maxRunMs })
    browser = await openBrowser()
    await browser.page.goto(addressIn(await up.line(/^dashboard: http/)))
    await up.line(/^Release 1 is verified/)
  })

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]()
    await place[Symbol.asyncDispose]()
  })

  /** The local stack, whose detector requires a key, with these changes. */
  const writeStack = (changes: Overrides = {}) => {
    const detector = {
      secrets: { operator: { from: 'file', path: 'key' } },
      apiKeys: [{ name: 'operator', role: 'admin', secret: 'operator' }],
    }
    return place.writeStack({ components: [{ detector }, changes] })
  }
  const shows = (text: string | RegExp) => browser.page.getByText(text).first().waitFor()
  const press = (name: string | RegExp) => browser.page.getByRole('button', { name }).first().click()
  /** Starts what an open plan describes. */
  const start = (name: string) => browser.page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  const search = async (text: string) => {
    await browser.page.getByRole('searchbox', { name: 'Search the chain' }).fill(text)
    await browser.page.keyboard.press('Enter')
  }
  const go = (view: string) => browser.page.getByRole('navigation', { name: 'Views' }).getByText(view).click()

  const result = (tone: string, hasText: RegExp) => browser.page.locator(`.task.${tone}`, { hasText }).waitFor()
  const askDetector = async (method: string, path: string) => {
    const headers = { authorization: `Bearer ${key}` }
    return (await fetch(`http://127.0.0.1:${place.ports.api}/api/v1/${path}`, { method, headers })).json()
  }
  const openDashboard = async () => {
    dashboard = place.start(['dashboard', '--file', 'stack.yaml', '--key-file', 'key', '--allow-changes'], { maxRunMs })
    await browser.page.goto(addressIn(await dashboard.line(/^Open http/)))
  }

  test('shows a deploy that succeeds', async () => {
    await shows(serves(1))
    await shows(/All 3 nodes agree, at height \d+/)
    const checked = await browser.page.locator('details', { hasText: 'What was checked' }).textContent()
    expect(checked).toContain('replicas 5 of 5 are ready')
    expect(checked).not.toMatch(/namespace|pods/)
  })

  test('shows that a killed node was started again', async () => {
    const { 'node-1': pid } = replicaProcesses(place.home)
    if (pid === undefined) throw new Error('node-1 does not run')
    process.kill(pid, 'SIGKILL')
    const restarts = browser.page.locator('tr.replica', { hasText: 'node-1' }).locator('td').nth(1)
    await expect.poll(() => restarts.textContent()).toBe('1')
    await shows(/Its previous run was killed by SIGKILL/)
    await shows(serves(1))
  })

  test('shows the log of a replica', async () => {
    await press('Log of node-1')
    const dialog = browser.page.getByRole('dialog')
    await dialog.getByText(/info +peer joined/).waitFor()
    await dialog.getByLabel('previous run').check()
    await dialog.getByText('The latest').waitFor()
    await browser.page.keyboard.press('Escape')
  })

  test('says how to read the alerts of a detector that requires a key', async () => {
    await go('Detector')
    await shows(/windlass dashboard --key-file FILE/)
    await openDashboard()
  })

  test('lists a simulated attack, and stores that it was confirmed', async () => {
    await sendDust(place, 9)
    await go('Detector')
    await browser.page
      .getByRole('link', { name: /sent tiny amounts/ })
      .first()
      .click()
    await shows('The sender')
    await browser.page.getByLabel('Why').fill('seen before')
    await press('Confirm: an attack')
    await shows(/Confirmed as an attack.*Note: seen before/s)
  })

  test('keeps the note at a second confirmation, and saves a new one with Enter', async () => {
    const { page } = browser
    await page.reload()
    await Promise.all([page.waitForResponse(/ask\/label/), press('Confirm: an attack')])
    expect(await askDetector('GET', 'labels')).toMatchObject({ labels: [{ label: 'attack', note: 'seen before' }] })
    await page.getByLabel('Why').fill('seen twice')
    await page.keyboard.press('Enter')
    await shows('Note: seen twice')
  })

  test('lists a confirmed alert that the detector has dropped, and counts it', async () => {
    const hasCount = { sources: expect.arrayContaining([expect.objectContaining({ alertsToday: expect.any(Number) })]) }
    await askDetector('DELETE', 'anomalies')
    expect(await askDetector('GET', 'stream/status')).toMatchObject(hasCount)
    await browser.page.getByLabel('Why').fill('seen again')
    await press('Save the note')
    await shows('Note: seen again')
    await go('Detector')
    await browser.page.getByLabel('judged', { exact: true }).check()
    await shows(/sent tiny amounts.*Note: seen again/s)
  })

  test('deploys, and shows the cause, the evidence and the way back when that fails', async () => {
    place.write('crash.js', 'console.error("no such device")\nprocess.exit(7)\n')
    writeStack({ traffic: { image: './crash.js' } })
    await go('Overview')
    await press('Plan a deploy')
    await start('Deploy')
    await shows('Release 2 failed in traffic and was rolled back')
    await shows(/traffic-0 crashes: it exited with code 7/)
    await shows('Release 1 still serves.')
    await browser.page.getByText('The evidence').click()
    await browser.page.getByText('traffic: traffic-0.log').click()
    await browser.page.locator('details[open]', { hasText: 'no such device' }).waitFor()
  })

  test('names the file that failed, not the one that the page was started with', async () => {
    place.writeStack({ file: 'changed.yaml', components: [{ traffic: { image: './crash.js' } }] })
    await place.run(['deploy', 'changed.yaml'])
    await go('Overview')
    await shows('Release 3 failed in traffic and was rolled back')
    await shows(`windlass --home ${place.home} deploy changed.yaml`)
  })

  test('says why a transaction failed', async () => {
    await search(await sendReverting(place))
    await shows('failed: unlucky')
  })

  test('decodes transactions with the ABIs that Foundry and Hardhat write while it runs', async () => {
    const sent = await useContracts(place)
    const part = (name: string) => browser.page.getByRole('region', { name, exact: true })
    const has = (name: string, text: RegExp) => part(name).filter({ hasText: text }).waitFor()
    await search(sent.transfer)
    await has('Call', /transfer by the ABI of ERC-20.*5250000 \(5\.25 <img src=x>\\u\{202e\}\)/)
    await has('Token transfers', /5\.25 <img src=x>/)
    expect(await browser.page.locator('main img').count()).toBe(0)
    await search(sent.order)
    await has('Events', /Unknown event.*Transfer from/)
    await shows(`No ABI was found in an out/ or artifacts/ below ${place.directory}.`)
    await shows(/^0xb1684cc0/)

    cpSync(join(compiledProjects, 'foundry'), place.directory, { recursive: true })
    cpSync(join(compiledProjects, 'hardhat-3'), join(place.directory, 'packages/shop'), { recursive: true })
    await has('Call', /orderitems\[0\]\.name string"<b>tea<\/b>"items\[0\]\.count uint162coupon string"spring"/)
    await has('Events', /Ordered from Shop .*coupon string0x\w{64} \(only its hash is logged\).*tokenId uint2561/)
    await has('Token transfers', /RCPT #1Shop .*minted/)
    await search(sent.creation)
    await has('Call', /new Cointicker string"<img src=x>/)
    await search(sent.outOfStock)
    await shows('failed: OutOfStock')
    await has('Error', /name string"<b>tea<\/b>"left uint2569/)
    await search(sent.panic)
    await shows('failed: division by zero (panic 0x12)')
    await has('Call', /orderparts uint2560/)
    await browser.page.getByRole('definition').filter({ hasText: 'Shop' }).getByRole('link').click()
    await browser.page.locator('.found .facts', { hasText: 'ContractShopSymbolRCPT' }).waitFor()
  })

  test('scales a component', async () => {
    await go('Overview')
    await press('Scale traffic')
    await browser.page.getByLabel('Replicas of traffic').fill('2')
    await shows(`windlass --home ${place.home} scale traffic 2`)
    await start('Scale')
    await shows(serves(4))
  })

  test('stops and starts a component, and merges the logs', async () => {
    await press('Stop traffic')
    await start('Stop')
    await shows('traffic is stopped; the rest runs.')
    await press(/^Start traffic$/)
    await start('Start')
    await shows(serves(4))
    await press('Log of all components')
    await shows(/node-0 .*traffic-1 /s)
    await browser.page.keyboard.press('Escape')
  })

  test('rolls back to an earlier release', async () => {
    await go('Releases')
    await press('Roll back to 1')
    await start('Roll back')
    await go('Overview')
    await shows(serves(5))
  })

  test.each([
    ['Verify', /Release 5 is (otherwise )?verified/],
    ['Diagnose', /problems? found/],
  ])('%s shows its result', async (action, text) => {
    await press(action)
    await start(action)
    await browser.page.getByRole('region', { name: 'Last action' }).getByText(text).waitFor()
  })

  test('offers no scaling to 0, and names the command for a risk that it cannot accept', async () => {
    await press('Scale node')
    await browser.page.getByLabel('Replicas of node').fill('0')
    await shows('To run no replica, close this and choose Stop.')
    await browser.page.getByLabel('Replicas of node').fill('2')
    await shows('Keep more nodes running')
    await shows(`windlass --home ${place.home} scale node 2 --file stack.yaml --accept-quorum-loss`)
    await browser.page.keyboard.press('Escape')
  })

  test('lists the alerts of the second replica of a detector while the first is stopped', async () => {
    await place.done(['scale', 'detector', '2'])
    await place.done(['stop', 'detector-0'])
    await shows('Not all alerts could be read. detector-0 is stopped.')
    await sendDust(place, 8)
    await go('Detector')
    await shows(new RegExp(`${walletOf(place, 8).account.address.slice(0, 6)}\\S+ sent tiny amounts`, 'i'))
  })

  test('keeps a stopped node in view, and does not deny a block that no node can be asked for', async () => {
    await place.done(['stop', 'node-1'])
    await go('Chain')
    await shows('node-1 is stopped; 2 of 3 nodes answer.')
    await browser.page.getByRole('row', { name: 'node-1 stopped' }).waitFor()
    await place.done(['stop', 'node', '--accept-quorum-loss'])
    await search('1')
    await shows('No node could be asked. node-0 is stopped.')
  })

  test('does not show the problems that a diagnosis has found in green', async () => {
    await go('Overview')
    await shows(/^(Degraded|Unhealthy)\./)
    await press('Diagnose')
    await start('Diagnose')
    await browser.page.locator('.task:is(.warn, .bad)', { hasText: /\d problems? found/ }).waitFor()
  })

  test('is served until Ctrl-C, and says what that interrupts', async () => {
    await press(/^Start node$/)
    await start('Start')
    await result('busy', /start node/)
    await browser.page.getByRole('dialog').waitFor({ state: 'detached' })
    dashboard.signal('SIGINT')
    const stderr = expect.stringContaining('interrupting `start node`, which the page has started')
    expect(await dashboard.ended).toMatchObject({ exitCode: 0, stderr })
  })

  test('says that a stack is stopped after `down`, and how it starts again', async () => {
    await place.done(['down', '--yes'])
    await openDashboard()
    await shows('Stopped. Nothing runs, and the data is kept.')
    await shows(`windlass --home ${place.home} up --file stack.yaml`)
  })
})

function addressIn(line: string): string {
  return line.slice(line.indexOf('http'))
}

function walletOf(place: Place, index: number) {
  const { privateKey } = developmentAccount(index)
  const account = privateKeyToAccount(`0x${Buffer.from(privateKey).toString('hex')}`)
  return createWalletClient({ account, transport: http(`http://127.0.0.1:${place.ports.rpc}`) })
}

async function chainOf(place: Place) {
  const nativeCurrency = { name: 'Ether', symbol: 'ETH', decimals: 18 }
  return { id: await place.node(0).getChainId(), name: 'local', nativeCurrency, rpcUrls: { default: { http: [] } } }
}

/** Creates a contract whose constructor ends with `revert("unlucky")`, and returns the hash of the transaction. */
async function sendReverting(place: Place): Promise<string> {
  const error = encodeErrorResult({ abi: parseAbi(['error Error(string)']), errorName: 'Error', args: ['unlucky'] })
  // Copies the error, which follows the code, to the memory, and reverts with it.
  const data = concat(['0x606480600b6000396000fd', error])
  return walletOf(place, 8).sendTransaction({ chain: await chainOf(place), data, gas: 200_000n })
}

/** Creates the contracts of Shop.sol and calls them. Returns the hashes of these transactions once they are mined. */
async function useContracts(place: Place) {
  const wallet = walletOf(place, 8)
  const chain = await chainOf(place)
  const { address: from } = wallet.account
  let nonce = await place.node(0).getTransactionCount({ address: from, blockTag: 'pending' })
  const [coinAddress, shopAddress] = [nonce, nonce + 1].map((one) => getCreateAddress({ from, nonce: BigInt(one) }))
  const send = (data: Hex, to?: Hex) => wallet.sendTransaction({ chain, to, data, gas: 1_000_000n, nonce: nonce++ })
  const order = (...args: unknown[]) => send(encodeFunctionData({ ...shop, functionName: 'order', args }), shopAddress)
  const sent = {
    creation: await send(encodeDeployData({ ...coin, args: ['<img src=x>\u202e'] })),
    shop: await send(encodeDeployData({ ...shop, args: [9n] })),
    transfer: await send(
      encodeFunctionData({ ...coin, functionName: 'transfer', args: [shopAddress, 5_250_000n] }),
      coinAddress,
    ),
    order: await order([{ name: '<b>tea</b>', count: 2 }], 'spring'),
    outOfStock: await order([{ name: '<b>tea</b>', count: 10 }], ''),
    panic: await order(0n),
  }
  await expect.poll(() => place.node(0).getTransactionCount({ address: from })).toBe(nonce)
  return sent
}

/** Pays almost nothing to several new addresses, as attackers do who want to see which of them belong together. */
async function sendDust(place: Place, account: number): Promise<void> {
  const wallet = walletOf(place, account)
  const chain = await chainOf(place)
  const first = await place.node(0).getTransactionCount({ address: wallet.account.address, blockTag: 'pending' })
  for (let nonce = first; nonce < first + 6; nonce++) {
    const { address: to } = privateKeyToAccount(generatePrivateKey())
    await wallet.sendTransaction({ chain, to, nonce, value: parseEther('0.00001') })
  }
}
