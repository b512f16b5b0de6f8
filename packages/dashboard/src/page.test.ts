import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import axe from 'axe-core'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { browserPath, type OpenPage, openBrowser } from '../testing/open-browser.ts'
import { nothing, simulatedSource, typical, veryMuch } from '../testing/simulated-source.ts'
import type { DashboardSource } from './answers.ts'
import type { Component, Overview, Rollout } from './dashboard-state.ts'
import { describedComponents } from './read/overview-components.ts'
import { startDashboard } from './start-dashboard.ts'

const hasBrowser = existsSync(browserPath)
let browser: OpenPage
beforeAll(async () => {
  if (hasBrowser) browser = await openBrowser()
})
afterAll(() => browser?.[Symbol.asyncDispose]())
beforeEach(({ skip }) => skip(!hasBrowser, 'Chromium is not installed'))

/** Opens the page on a source while `look` runs. */
async function withPage(source: DashboardSource, look: (open: (view: string) => Promise<void>) => Promise<void>) {
  await using dashboard = await startDashboard({ source, port: 0, signal: new AbortController().signal })
  const { page } = browser
  await page.goto(dashboard.url)
  await page.locator('footer').waitFor()
  await look(async (view) => {
    await page.evaluate(`location.hash = '#/${view}'`)
    await page.locator('main h1').waitFor()
  })
}

/** Violations that keep people from using the page, in words: of all rules, or only of those about colours. */
async function barriers(rules: 'all' | 'colours'): Promise<readonly string[]> {
  if (!(await browser.page.evaluate('"axe" in window'))) await browser.page.evaluate(axe.source)
  const options: axe.RunOptions = {
    resultTypes: ['violations'],
    ...(rules === 'colours' && { runOnly: { type: 'rule', values: ['color-contrast', 'link-in-text-block'] } }),
  }
  const { violations } = await browser.page.evaluate<axe.AxeResults>(`axe.run(${JSON.stringify(options)})`)
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`)
}

test('the components of Lucid are grouped by phase, in the order of a deploy', async () => {
  const path = join(import.meta.dirname, '../../../stacks/lucid.yaml')
  const loaded = await loadStack({ path, readFile: (file) => readFile(file, 'utf8'), environment: 'production' })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  // The order must not come from the file.
  const reversed = Object.entries(loaded.stack.components).toReversed()
  const components = describedComponents({ ...loaded.stack, components: Object.fromEntries(reversed) })
  const overview: Overview = {
    target: 'local',
    allowsChanges: false,
    release: 1,
    state: 'healthy',
    reasons: [],
    notes: [],
    checks: [],
    components,
  }
  await withPage(simulatedSource(typical, { overview }), async () => {
    const groups = browser.page.locator('table.components tbody')
    await groups.first().waitFor()
    const headings = await groups.locator('th[scope=rowgroup]').allTextContents()
    expect(headings).toEqual(['infrastructure', 'core', 'application', 'support', 'edge'])
    for (const [index, heading] of headings.entries()) {
      const rows = await groups.nth(index).locator('tr.component th').allTextContents()
      const expected = reversed.filter(([, { phase }]) => phase === heading).map(([name]) => name)
      expect(rows.map((text) => text.split(' ')[0])).toEqual(expected)
    }
  })
})

describe('every view', () => {
  test.each([
    ['light', 'all'],
    ['dark', 'colours'],
  ] as const)('is accessible, in %s colours', async (colorScheme, rules) => {
    await browser.page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    await withPage(simulatedSource(typical, { rollout: failedRollout }), async (open) => {
      for (const view of ['overview', 'chain/1234', 'detector', 'events', 'releases/7/8']) {
        await open(view)
        expect(await barriers(rules), view).toEqual([])
      }
      await browser.page.getByRole('button', { name: 'Roll back to 7' }).click()
      await browser.page.getByText('1 component changes').waitFor()
      expect(await barriers(rules), 'a plan').toEqual([])
    })
  })

  test('fits a phone', async () => {
    const { page } = browser
    const withFailure = { ...typical, components: 8 }
    const desktop = page.viewportSize()
    await page.setViewportSize({ width: 390, height: 844 })
    await withPage(simulatedSource(withFailure, { rollout: failedRollout }), async (open) => {
      for (const view of ['overview', 'chain/1234', 'detector', 'events', 'releases/7/8']) {
        await open(view)
        expect(await page.evaluate('document.documentElement.scrollWidth'), view).toBe(390)
      }
    })
    if (desktop !== null) await page.setViewportSize(desktop)
  })

  test('says so where there is nothing', async () => {
    const { page } = browser
    await withPage(simulatedSource(nothing), async (open) => {
      await page.locator('h1', { hasText: 'Nothing runs here yet.' }).waitFor()
      const said = { chain: 'no chain', detector: 'no detector', releases: 'no release yet', events: 'has no watcher' }
      for (const [view, text] of Object.entries(said)) {
        await open(view)
        await page.getByText(text).waitFor()
      }
    })
  })

  test('stays small enough to be fluid, however much there is', async () => {
    const { page } = browser
    await withPage(simulatedSource(veryMuch), async (open) => {
      await page.getByText('50 of 1,000').waitFor()
      // Problems come first.
      expect(await page.locator('.component th').first().textContent()).toMatch('service-7')
      await open('chain/1234')
      await page.getByText('1 to 20 of 100,000').waitFor()
      for (const view of ['chain/1234', 'detector', 'releases', 'overview']) {
        if (view !== 'chain/1234') await open(view)
        expect(await page.evaluate<number>('document.querySelectorAll("*").length'), view).toBeLessThan(10_000)
      }
    })
  })
})

test('moves the focus to what a link opens', async () => {
  const { page } = browser
  await withPage(simulatedSource(typical), async (open) => {
    await open('chain')
    await page.evaluate('scrollTo(0, document.body.scrollHeight)')
    await page.getByRole('link', { name: '1,230' }).click()
    await page.getByRole('heading', { name: 'Block', exact: true }).waitFor()
    expect(await page.evaluate('[scrollY, document.activeElement.tagName]')).toEqual([0, 'MAIN'])
  })
})

test('shows the value of a chart below the pointer', async () => {
  const { page } = browser
  await withPage(simulatedSource(typical), async (open) => {
    await open('chain')
    const chart = page.getByRole('img', { name: 'seconds between blocks on average' })
    await chart.locator('.u-over').hover()
    await chart.getByText(/^1,\d{3}$/).waitFor()
    await chart.getByText('2.1', { exact: true }).waitFor()
  })
})

test('keeps what is open up to date', async () => {
  const source = simulatedSource(typical)
  const { page } = browser
  const sent = { hash: `0x${'5'.repeat(64)}`, from: '0x1', to: '0x2', valueWei: '1', height: null, nonce: 0 }
  const transaction = { ...sent, gasPriceWei: '1', input: '0x', inputBytes: 0 }
  const receipt = { isSuccessful: true, gasUsed: '21000', feeWei: '1', events: 0, contract: undefined }
  let isMined = false
  const chains: DashboardSource['live']['chains'] = async (signal) =>
    (await source.live.chains(signal)).map((chain) => ({
      ...chain,
      blocks: chain.blocks.map((block, index) => (index === 0 && isMined ? { ...block, hash: '0xnew' } : block)),
    }))
  const search: DashboardSource['answers']['search'] = async () => ({
    ...{ kind: 'transaction', component: 'node' },
    transaction: isMined ? { ...transaction, height: 1_234, receipt } : transaction,
  })
  const live = { ...source.live, chains }
  await withPage({ live, answers: { ...source.answers, search } }, async (open) => {
    await open(`chain/${sent.hash}`)
    await page.getByText('waits in the pool').waitFor()
    isMined = true
    await page.getByText('succeeded', { exact: true }).waitFor()
  })
})

test('does not start a plan that is out of date, and replaces one that was made during a release', async () => {
  const source = simulatedSource(typical)
  const { page } = browser
  let next: string | undefined
  const releases: DashboardSource['live']['releases'] = async (signal) => {
    const known = await source.live.releases(signal)
    const [newest] = known
    return next && newest ? [{ ...newest, number: newest.number + 1, status: next }, ...known] : known
  }
  let plans = 0
  const plan: DashboardSource['answers']['plan'] = (action, signal) => {
    plans++
    return source.answers.plan(action, signal)
  }
  const answers = { ...source.answers, plan }
  await withPage({ live: { ...source.live, releases }, answers }, async () => {
    await page.getByRole('button', { name: 'Scale node' }).click()
    const start = page.getByRole('dialog').getByRole('button', { name: 'Scale', exact: true })
    await expect.poll(() => start.isEnabled()).toBe(true)
    next = 'running'
    await page.getByText('The release has changed since this plan was made.').waitFor()
    expect(await start.isEnabled()).toBe(false)
    await page.getByRole('button', { name: 'Plan again' }).click()
    await expect.poll(() => start.isEnabled()).toBe(true)
    next = 'rolled-back'
    await expect.poll(() => plans).toBe(3)
    await expect.poll(() => start.isEnabled()).toBe(true)
  })
})

test('opens with the services and their links, one row each, and has buttons only where changes are allowed', async () => {
  const { page } = browser
  const overview = await simulatedSource(typical).live.overview(new AbortController().signal)
  const buttonsOf = (name: string) =>
    page.locator('tr', { hasText: name }).locator('.actions button:visible').allTextContents()
  await withPage(simulatedSource(typical), async () => {
    const rows = page.locator('.components tbody tr')
    expect(await rows.first().getByRole('link').getAttribute('href')).toBe('https://explorer.example.org/')
    expect([await rows.count(), await buttonsOf('cache')]).toEqual([5, ['Restart', 'Stop', 'Log']])
    expect(await page.getByRole('link', { name: 'Events' }).count()).toBe(0)
  })
  await withPage(simulatedSource(typical, { overview: { ...overview, allowsChanges: false } }), async () => {
    expect(await buttonsOf('explorer')).toEqual(['Log'])
  })
})

test('counts the open alerts, each of which has a view of its own', async () => {
  const { page } = browser
  await withPage(simulatedSource(typical), async () => {
    await page
      .locator('.headline.warn h1', {
        hasText: /Healthy\. Release 8 serves\. 5 alerts are open, 2 of them high or critical\./,
      })
      .waitFor()
    await page.locator('.alerts a').first().click()
    await page.getByRole('button', { name: 'Confirm: an attack' }).waitFor()
    expect([await page.locator('h1').textContent(), await barriers('all')]).toEqual(['Alert', []])
  })
})

test('leaves a number alone that is half typed, and starts nothing until it is valid', async () => {
  const source = simulatedSource(typical)
  const { page } = browser
  let replicas = 3
  const overview: DashboardSource['live']['overview'] = async (signal) => {
    const known = await source.live.overview(signal)
    // The page draws a component again when something of it has changed.
    const components = known.components.map((one) => (one.name === 'node' ? { ...one, wanted: replicas } : one))
    return { ...known, components }
  }
  await withPage({ ...source, live: { ...source.live, overview } }, async () => {
    await page.getByRole('button', { name: 'Scale node' }).click()
    const field = page.getByLabel('Replicas of node')
    const start = page.getByRole('dialog').getByRole('button', { name: 'Scale', exact: true })
    await expect.poll(() => start.isEnabled()).toBe(true)
    await field.fill('')
    replicas = 777
    await page.locator('tr.component', { hasText: 'node' }).getByText('of 777').waitFor()
    expect(await field.inputValue()).toBe('')
    await page.getByText('Enter a whole number from 1 to 1,000.').waitFor()
    expect(await start.count()).toBe(0)
    await field.fill('2')
    await expect.poll(() => start.isEnabled()).toBe(true)
  })
})

test('names the failed release while the one before it works, and is not green', async () => {
  await withPage(simulatedSource(typical, { rollout: failedRollout }), async () => {
    const hasText = 'Release 9 failed in node and was rolled back. Release 3 still serves.'
    await browser.page.locator('.headline.warn h1', { hasText }).waitFor()
    expect(await browser.page.locator('pre').allTextContents()).toEqual(['open(device)\n     ^'])
    expect(await browser.page.locator('main').getByText('was rolled back').count()).toBe(1)
  })
})

test('keeps a failed release at the top beside other problems, and marks the rows of both', async () => {
  const { page } = browser
  const healthy = await simulatedSource(typical).live.overview(new AbortController().signal)
  const edits: Record<string, Partial<Component>> = { traffic: { problem: 'degraded' }, node: { kind: 'job' } }
  const overview: Overview = {
    ...healthy,
    state: 'degraded',
    reasons: [{ state: 'degraded', component: 'traffic', reason: 'traffic-0 keeps crashing.' }],
    components: healthy.components.map((one) => ({ ...one, ...edits[one.name] })),
  }
  await withPage(simulatedSource(typical, { overview, rollout: failedRollout }), async () => {
    await page.locator('.headline', { hasText: /Release 9 failed.*code 7.*traffic-0 keeps crashing/s }).waitFor()
    const markOf = (hasText: string) => page.locator('tr.component', { hasText }).locator('.mark').getAttribute('class')
    expect(await Promise.all(['traffic', 'node', 'cache'].map(markOf))).toEqual(['mark warn', 'mark bad', 'mark good'])
  })
})

test('shows undeployed edits and the last backups', async () => {
  await withPage(simulatedSource(typical), async () => {
    await browser.page.getByText('lacks the edits of windlass.yaml and api/server.js').waitFor()
    await browser.page
      .getByRole('region', { name: 'Last backups' })
      .filter({ hasText: /node 5 h.*cache has no backup yet/ })
      .waitFor()
  })
})

test('opens a rollback with its release, commit and files, and keeps its button in view on a phone', async () => {
  const { page } = browser
  const { live, answers } = simulatedSource(typical)
  const warnings = Array.from({ length: 30 }, (_, index) => `Warning ${index}`)
  const plan: typeof answers.plan = async (...asked) => ({
    ...(await answers.plan(...asked)),
    summary: ['api: server.js'],
    warnings,
  })
  const desktop = page.viewportSize()
  await page.setViewportSize({ width: 390, height: 844 })
  await withPage({ live, answers: { ...answers, plan } }, async (open) => {
    await open('releases')
    await page.getByRole('button', { name: 'Roll back to 7' }).click()
    const dialog = page
      .getByRole('dialog')
      .filter({ hasText: /^Roll back to release 7\w{7} Show pricesapi: server.js/ })
    const button = await dialog.getByRole('button', { name: 'Roll back' }).boundingBox()
    expect(button && button.y + button.height).toBeLessThan(844)
    expect(await dialog.evaluate((element) => element.scrollTop)).toBe(0)
  })
  if (desktop !== null) await page.setViewportSize(desktop)
})

test('shows a running build with its log, and no finished release', async () => {
  const startedAtMs = Date.now()
  const build = {
    component: 'web',
    command: 'vite build',
    state: 'running',
    startedAtMs,
    isSuperseded: false,
    log: ['transforming'],
  } as const
  const source = simulatedSource(typical)
  const overview: DashboardSource['live']['overview'] = async (...request) => ({
    ...(await source.live.overview(...request)),
    deploy: { isRunning: true, summary: 'a deploy is building web', build },
  })
  await withPage({ ...source, live: { ...source.live, overview } }, async () => {
    await browser.page.getByText('transforming').waitFor()
    const text = await browser.page.locator('body').textContent()
    expect(text).toContain('A deploy is building web.')
    expect(text).not.toContain('is verified')
  })
})

test('claims nothing about a failed release until the checks have answered', async () => {
  const source = simulatedSource(typical, { rollout: failedRollout })
  let state: Overview['state'] = 'checking'
  const overview: DashboardSource['live']['overview'] = async (...request) => ({
    ...(await source.live.overview(...request)),
    state,
  })
  await withPage({ ...source, live: { ...source.live, overview } }, async () => {
    const good = browser.page.locator('table.components .mark.good')
    await browser.page.locator('h1', { hasText: /failed.*Checking what serves/ }).waitFor()
    expect(await good.count()).toBe(0)
    state = 'degraded'
    await browser.page.locator('h1', { hasText: /failed.* serves?\./ }).waitFor()
    expect(await good.count()).toBeGreaterThan(0)
  })
})

test('plots the requests and errors of each route, with the releases', async () => {
  const { signal } = new AbortController()
  const [newest = expect.fail()] = await simulatedSource(typical).live.releases(signal, undefined)
  const timesMs = [-1, 0, 1].map((minute) => newest.createdAtMs + minute * 60_000)
  const routes = [
    { name: 'shop/', requests: [500, 500, 0], errors: [0, 1, 0] },
    { name: 'shop/api', requests: [10, 10, 20], errors: [0, 0, 10] },
  ]
  await withPage(simulatedSource(typical, { traffic: { timesMs, routes } }), async () => {
    const panel = browser.page.getByRole('region', { name: 'What clients get' })
    const name = `Errors, in percent; now: shop/ none, shop/api 50; releases: ${newest.number}`
    await panel.getByRole('img', { name }).locator('canvas').waitFor()
    expect(await panel.locator('dd').allTextContents()).toEqual([
      '1,000 requests, 1 % errors',
      '40 requests, 25 % errors',
    ])
    expect(await barriers('all')).toEqual([])
  })
})

test('copies what a wallet needs', async () => {
  const { page } = browser
  await withPage(simulatedSource(typical), async () => {
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: 'Copy http://127.0.0.1:8545' }).click()
    await page.getByText('Copied', { exact: true }).waitFor()
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe('http://127.0.0.1:8545')
  })
})

test('says of a rollback that runs that it is one, also above its steps', async () => {
  const stages: Rollout['stages'] = [...failedRollout.stages, { name: 'rollback', phases: [] }]
  const rollout: Rollout = { ...failedRollout, state: 'running', stages }
  await withPage(simulatedSource(typical, { rollout }), async () => {
    await browser.page.getByRole('heading', { name: 'Release 9 is being rolled back', exact: true }).waitFor()
  })
})

test('promotes and aborts the step that it shows, if it may change the release', async () => {
  const { page } = browser
  const step = { gate: 'at 5', component: 'api-next', reason: '5 % of requests go to release 9' }
  const rollout: Rollout = { ...failedRollout, state: 'running', failure: undefined, step }
  const overview = await simulatedSource(typical).live.overview(new AbortController().signal)
  const given: unknown[] = []
  const decide = async (decision: unknown) => {
    given.push(decision)
    return null
  }
  const allowing = (allowsChanges: boolean): DashboardSource => {
    const { live, answers } = simulatedSource(typical, { rollout, overview: { ...overview, allowsChanges } })
    return { live, answers: { ...answers, decide } }
  }
  await withPage(allowing(true), async () => {
    await page.getByText(step.reason).waitFor()
    expect(await barriers('all')).toEqual([])
    for (const name of ['Promote', 'Abort']) {
      await page.getByRole('button', { name }).click()
      await page.getByRole('button', { name, pressed: true }).waitFor()
    }
  })
  expect(given).toEqual(['promote', 'abort'].map((answer) => ({ release: 9, gate: 'at 5', answer })))
  await withPage(allowing(false), async () => {
    expect(await page.getByRole('button', { name: 'Promote' }).isDisabled()).toBe(true)
  })
})

test('shows all clusters of the environment, with links to the others', async () => {
  await withPage(simulatedSource(typical), async () => {
    const clusters = browser.page.getByRole('region', { name: 'Clusters' })
    await clusters
      .getByRole('listitem')
      .filter({ hasText: 'us unknown' })
      .getByRole('img', { name: 'failed' })
      .waitFor()
    expect(await clusters.getByRole('link').allTextContents()).toEqual(['Open us'])
  })
})

test('shows the last restore drills', async () => {
  await withPage(simulatedSource(typical), async () => {
    const drills = browser.page.getByRole('region', { name: 'Restore drills' }).getByRole('listitem')
    await drills.filter({ hasText: 'node restored in 4 min 2 s' }).getByRole('img', { name: 'fine' }).waitFor()
    await drills.filter({ hasText: 'could not be restored' }).getByRole('img', { name: 'failed' }).waitFor()
  })
})

test('does not call a detector silent before its release has started it', async () => {
  const { live } = simulatedSource(typical)
  const { signal } = new AbortController()
  const silence = 'detector has no replica 0.'
  const detectors = (await live.detectors(signal)).map((detector) => ({ ...detector, alerts: [], silence }))
  const overview = await live.overview(signal)
  await withPage(simulatedSource(typical, { detectors, overview: { ...overview, isChanging: true } }), async () => {
    await browser.page.getByText('The detector does not answer yet.').waitFor()
  })
  await withPage(simulatedSource(typical, { detectors }), () => browser.page.getByText(silence).waitFor())
})

test('says that Windlass has ended, and how to go on', async () => {
  const dashboard = await startDashboard({
    ...{ source: simulatedSource(typical), port: 0 },
    signal: new AbortController().signal,
  })
  await browser.page.goto(dashboard.url)
  await browser.page.locator('footer').waitFor()
  await dashboard[Symbol.asyncDispose]()
  await browser.page.getByText(/has not answered since .*open the address that it printed/).waitFor()
})

test('shows text as text, whatever it contains', async () => {
  const attack = '<img src=x onerror="document.title=1">'
  const overview = { ...(await simulatedSource(typical).live.overview(new AbortController().signal)) }
  const reasons = [{ state: 'degraded' as const, component: 'node', reason: attack }]
  await withPage(simulatedSource(typical, { overview: { ...overview, state: 'degraded', reasons } }), async () => {
    const { page } = browser
    expect(await page.locator('.reasons').first().textContent()).toContain(attack)
    expect(await page.locator('h1').textContent()).toContain('Release 8 serves, with 1 problem.')
    expect(await page.locator('img').count()).toBe(0)
  })
})

const failedRollout: Rollout = {
  release: 9,
  what: 'deploy',
  by: 'windlass deploy by operator on build-3 (process 4711)',
  state: 'rolled-back',
  startedAtMs: 0,
  finishedAtMs: 20_000,
  stages: [
    {
      name: 'release',
      phases: [
        {
          name: 'core',
          state: 'failed',
          components: [
            {
              name: 'node',
              state: 'failed',
              done: 1,
              total: 2,
              waitsFor: [],
              operations: [{ kind: 'gate', reason: 'node-0 must be ready', state: 'failed' }],
            },
          ],
        },
      ],
    },
  ],
  failure: {
    component: 'node',
    cause: 'node-0 crashes: it exited with code 7.',
    logLines: ['open(device)', '     ^'],
    consequences: [],
    hasEvidence: true,
    steps: [{ what: 'Correct the stack file.', command: 'windlass plan' }],
  },
}

test('cuts long names before the part that tells them apart', async () => {
  const { live } = simulatedSource(typical)
  const chains = (await live.chains(new AbortController().signal)).map((chain) => ({
    ...chain,
    nodes: chain.nodes.map((node, index) => ({ ...node, name: `validator-nodes-of-the-settlement-chain1-${index}` })),
  }))
  await withPage(simulatedSource(typical, { chains }), async () => {
    const ends = browser.page.locator('.blocks .node span:nth-child(2)')
    expect(await ends.allTextContents()).toEqual(['chain1-0', 'chain1-1', 'chain1-2'])
    const [end, name] = [await ends.first().boundingBox(), await browser.page.locator('.node').first().boundingBox()]
    expect(end?.width).toBeGreaterThan(0)
    expect((end?.x ?? 0) + (end?.width ?? 0)).toBeLessThanOrEqual((name?.x ?? 0) + (name?.width ?? 0))
  })
})

test('shows whole addresses if they resemble each other, and marks the digits that differ', async () => {
  const source = simulatedSource(typical)
  const [real, fake] = ['0xa061102d3f00000000000000000000b29c0c57aa', '0xa061102d3f00000000000001000000b29c0c57aa']
  const row = { hash: `0x${'5'.repeat(64)}`, valueWei: '1', height: 1 }
  const search: DashboardSource['answers']['search'] = async () => ({
    kind: 'address',
    component: 'node',
    address: {
      ...{ address: `0x${'1'.repeat(40)}`, balanceWei: '1', sentTransactions: 2, isContract: false },
      transactions: [real, fake].map((to) => ({ ...row, from: `0x${'1'.repeat(40)}`, to })),
      ...{ fromHeight: 0, toHeight: 9 },
    },
  })
  await withPage({ ...source, answers: { ...source.answers, search } }, async (open) => {
    await open(`chain/0x${'1'.repeat(40)}`)
    await browser.page.getByRole('link', { name: fake }).waitFor()
    await browser.page.getByRole('link', { name: real }).waitFor()
    expect(await browser.page.locator('.hash mark').allTextContents()).toEqual(['0', '1'])
  })
})

test('any number of tabs shows the state, also after the first one was closed', async () => {
  let release = 3
  const source = simulatedSource({ ...nothing, components: 1 })
  const overview: DashboardSource['live']['overview'] = async (signal) => ({
    ...(await source.live.overview(signal)),
    release,
  })
  await using dashboard = await startDashboard({
    source: { ...source, live: { ...source.live, overview } },
    port: 0,
    signal: new AbortController().signal,
  })
  await using other = await openBrowser()
  const tabs = [other.page]
  while (tabs.length < 7) tabs.push(await other.page.context().newPage())
  for (const tab of tabs) {
    await tab.goto(dashboard.url)
    await tab.getByText('Release 3 serves').waitFor()
  }
  await tabs.shift()?.close()
  release = 4
  for (const tab of tabs) await tab.getByText('Release 4 serves').waitFor()
})

test.each([15, -15])("does not mind that the reader's clock is wrong by %i minutes", async (minutes) => {
  await using dashboard = await startDashboard({
    source: simulatedSource(typical),
    port: 0,
    signal: new AbortController().signal,
  })
  await using other = await openBrowser()
  const { page } = other
  await page.clock.install({ time: Date.now() + minutes * 60_000 })
  await page.goto(dashboard.url)
  await page.getByText('All 3 nodes agree').waitFor()
  await page.goto(`${page.url()}#/chain`)
  await page
    .getByRole('cell', { name: /^(now|\d+ s ago)$/ })
    .first()
    .waitFor()
  await page.goto(`${new URL(page.url()).origin}${new URL(page.url()).pathname}#/releases`)
  await page.getByText('2 h ago').first().waitFor()
})

test('shows an action while it runs, and keeps finished ones beside the releases', async () => {
  const { page } = browser
  const action = { by: 'operator', createdAtMs: Date.now() }
  const steps = [
    { reason: 'new volumes are filled', state: 'done' },
    { reason: 'db-0 gets its new volume', state: 'running' },
  ] as const
  const actions = [
    { ...action, number: 2, status: 'running', what: 'restore db', steps },
    { ...action, number: 1, status: 'failed', what: 'drill db', paragraph: 'Its check failed.', steps: [] },
  ] as const
  await withPage(simulatedSource(typical, { actions }), async (open) => {
    await page.locator('h1', { hasText: 'In progress: restore db.' }).waitFor()
    await page.getByText('db-0 gets its new volume').waitFor()
    expect(await page.getByText('drill db').count()).toBe(0)
    await open('releases')
    await page.getByText('Its check failed.').waitFor()
    expect(await barriers('all')).toEqual([])
  })
})
