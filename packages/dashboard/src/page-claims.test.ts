import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { browserPath, type OpenPage, openBrowser } from '../testing/open-browser.ts'
import { simulatedSource, typical } from '../testing/simulated-source.ts'
import type { DashboardSource } from './answers.ts'
import type { DashboardState, Overview, Replica, Rollout, ShownAlert, Task } from './dashboard-state.ts'
import { startDashboard } from './start-dashboard.ts'

const { signal } = new AbortController()
const usual = simulatedSource(typical)
const healthy = await usual.live.overview(signal)
const [detector = expect.fail()] = await usual.live.detectors(signal)
const [chain = expect.fail()] = await usual.live.chains(signal)
const [anyAlert = expect.fail()] = detector.alerts
const alertView = `detector/detector/${anyAlert.hash}`

/** Returns the healthy overview with these changes to the replica `node-1`. */
function withNode(changes: Partial<Replica>): Overview {
  const components = healthy.components.map((component) => ({
    ...component,
    replicas: component.replicas.map((one) => (one.name === 'node-1' ? { ...one, ...changes } : one)),
  }))
  return { ...healthy, components }
}

function withAlerts(...alerts: readonly ShownAlert[]): DashboardState['detectors'] {
  return [{ ...detector, alerts }]
}

function taskWith(news: 'good' | 'warn' | 'bad', ...lines: readonly string[]): Task {
  const endedAtMs = Date.now() - 120_000
  return { what: 'verify', startedAtMs: endedAtMs - 1_000, outcome: { endedAtMs, news, lines } }
}

const rollout: Rollout = { release: 9, what: 'deploy', by: 'a test', state: 'succeeded', startedAtMs: 0, stages: [] }

describe.skipIf(!existsSync(browserPath))('the page says only what it knows', () => {
  let browser: OpenPage
  beforeAll(async () => {
    browser = await openBrowser()
  })
  afterAll(() => browser?.[Symbol.asyncDispose]())

  /** Opens a view until the test ends. The page follows later changes of `state`. */
  async function open(view: string, state: Partial<DashboardState>, answers: Partial<DashboardSource['answers']> = {}) {
    const { live } = simulatedSource(typical, state)
    const source = { live, answers: { ...usual.answers, ...answers } }
    const dashboard = await startDashboard({ source, port: 0, signal })
    onTestFinished(async () => await dashboard[Symbol.asyncDispose]())
    await browser.page.goto(`${dashboard.url}#/${view}`)
    await browser.page.locator('footer').waitFor()
    return browser.page
  }
  const shows = (text: string | RegExp) => browser.page.getByText(text).first().waitFor()
  const headline = (tone: string, hasText: string) =>
    browser.page.locator(`.headline.${tone} h1`, { hasText }).waitFor()
  const result = (tone: string) => browser.page.locator(`.task.${tone}`)
  async function onPhone() {
    await browser.page.setViewportSize({ width: 390, height: 844 })
    onTestFinished(() => browser.page.setViewportSize({ width: 1_280, height: 900 }))
  }

  test('keeps a note that is not saved yet, and the end of a label whose note changes', async () => {
    const expiresAtMs = Date.UTC(2040, 0, 5, 12)
    const state = { detectors: withAlerts(anyAlert) }
    const given: unknown[] = []
    const page = await open(alertView, state, { label: async (label) => given.push(label) })
    await page.getByLabel('Why').fill('our own `sweep`')
    await page.keyboard.press('Enter')
    await shows('Confirm or dismiss to save the note.')
    await page.reload()
    expect(await page.getByLabel('Why').inputValue()).toBe('our own `sweep`')
    state.detectors = withAlerts({
      ...anyAlert,
      label: { label: 'benign', labelledAtMs: 0, note: '`old`', expiresAtMs },
    })
    await shows(/Dismissed as harmless .* until [56] Jan 2040, .*Note: `old`/s)
    await page.getByRole('button', { name: 'Save the note' }).click()
    await expect.poll(() => given).toMatchObject([{ label: 'benign', note: 'our own `sweep`', expiresAtMs }])
  })

  test('does not deny an alert or its transaction if it could not ask', async () => {
    const state = { detectors: withAlerts(anyAlert) }
    const search = async () => ({ kind: 'unknown', reason: 'No node could be asked.' }) as const
    const page = await open(alertView, state, { search })
    await shows('No node could be asked.')
    expect(await page.getByText('on no chain').count()).toBe(0)
    state.detectors = [{ ...detector, alerts: [], silence: 'detector-0 is stopped.' }]
    await shows('Not all alerts could be read. detector-0 is stopped.')
    expect(await page.getByText('does not list').count()).toBe(0)
  })

  test('is not green while a node is stopped, and keeps its row', async () => {
    const nodes = chain.nodes.map((node) =>
      node.name === 'node-1' ? { name: node.name, absence: 'stopped' as const, hashes: [] } : node,
    )
    const overview = { ...withNode({ state: 'stopped' }), notes: ['node-1 is stopped until `windlass start node-1`'] }
    const page = await open('overview', { overview, chains: [{ ...chain, nodes }], detectors: [] })
    await headline('warn', 'Healthy. Release 8 serves, but node-1 is stopped.')
    await page.locator('.finding', { hasText: 'node-1 is stopped; 2 of 3 nodes answer.' }).locator('.warn').waitFor()
    await page.locator('.blocks li', { hasText: 'node-1 stopped' }).waitFor()
    expect(await page.locator('.notes code').textContent()).toBe('windlass start node-1')
  })

  test('says how a replica has ended while it is still down', async () => {
    const lastEnd = { atMs: Date.now(), detail: 'was killed by SIGKILL' }
    const overview: Overview = {
      ...withNode({ state: 'progressing', detail: 'connection refused', lastEnd }),
      state: 'degraded',
      reasons: [{ state: 'degraded', component: 'node', replica: 'node-1', reason: 'node-1 is not ready.' }],
    }
    const page = await open('overview', { overview })
    await headline('warn', 'Degraded.')
    for (const part of ['.headline', '.trouble']) await page.locator(part, { hasText: 'killed by SIGKILL' }).waitFor()
  })

  test('stays green beside a low alert, but not beside a high one', async () => {
    const state = { detectors: withAlerts({ ...anyAlert, severity: 'low' }) }
    await open('overview', state)
    await headline('good', 'Healthy. Release 8 serves. 1 low alert is open.')
    state.detectors = withAlerts({ ...anyAlert, severity: 'high' })
    await headline('warn', 'Healthy. Release 8 serves. 1 high alert is open.')
  })

  test('a result has its time, and stays closed until the next one', async () => {
    const state = { task: taskWith('good', 'Release 8 is verified.') }
    const page = await open('overview', state)
    await result('good').getByText('2 min ago').waitFor()
    await result('good').getByRole('button', { name: 'Close' }).click()
    await page.reload()
    await page.getByText('All 3 nodes agree').waitFor()
    expect(await page.locator('.task').count()).toBe(0)
    state.task = taskWith('warn', 'degraded: 1 problem found')
    await result('warn').waitFor()
  })

  test('good news is not green while the stack has a problem, and ends with the next change', async () => {
    const state = { task: taskWith('good', 'Release 8 is verified.'), overview: healthy, rollout }
    await open('overview', state)
    await result('good').waitFor()
    state.overview = { ...healthy, state: 'unhealthy' }
    await result('idle').waitFor()
    state.rollout = { ...rollout, startedAtMs: Date.now() }
    await result('idle').waitFor({ state: 'detached' })
  })

  test('a failed result is one line below the state', async () => {
    await onPhone()
    const log = Array.from({ length: 30 }, (_, line) => `{"level":30,"msg":"line ${line}"}`)
    const page = await open('overview', { task: taskWith('bad', 'Release 9 failed.', ...log) })
    const [notice, state] = [await result('bad').boundingBox(), await page.locator('h1').boundingBox()]
    expect(notice?.y).toBeGreaterThan(state?.y ?? Number.POSITIVE_INFINITY)
    expect(notice?.height).toBeLessThan(200)
  })

  test('folds the cause of a failed rollback away once no replica has a problem', async () => {
    const cause = 'detector-0 is not ready.'
    const failed: Rollout = {
      ...rollout,
      state: 'failed',
      finishedAtMs: Date.now() - 300_000,
      stages: [{ name: 'rollback', phases: [] }],
      failure: { component: 'detector', cause, logLines: [], consequences: [], hasEvidence: false, steps: [] },
    }
    const ofRelease = { state: 'degraded', reason: 'release 9 failed', isFailedRelease: true } as const
    const reasons: Overview['reasons'] = [ofRelease, { state: 'degraded', reason: 'It hangs.' }]
    const state = { rollout: failed, overview: { ...healthy, state: 'degraded' as const, reasons } }
    const page = await open('overview', state)
    await shows(cause)
    state.overview = { ...state.overview, reasons: [ofRelease] }
    await shows('Found 5 min ago. No replica has a problem now.')
    expect(await page.getByText(cause).isVisible()).toBe(false)
  })

  test('links to no parent of the first block, and says what is no release', async () => {
    const search: DashboardSource['answers']['search'] = async (...asked) => {
      const found = await usual.answers.search(...asked)
      return found.kind === 'block' ? { ...found, block: { ...found.block, height: 0 } } : found
    }
    const page = await open('chain/0', {}, { search })
    await page.locator('.found').getByText('Made by').waitFor()
    expect(await page.getByText('Parent block').count()).toBe(0)
    await page.evaluate("location.hash = '#/releases/1.5'")
    await shows('1.5 is not the number of a release.')
  })

  test('keeps every view on the bar of a phone with large text', async () => {
    await onPhone()
    const page = await open('overview', {})
    await page.evaluate("document.documentElement.style.fontSize = '30px'")
    const views = page.getByRole('navigation', { name: 'Views' })
    await views.getByText('Chain').waitFor()
    for (const link of await views.getByRole('link').all()) {
      const { x = -1, width = 0 } = (await link.boundingBox()) ?? {}
      expect([x >= 0, x + width <= 390]).toEqual([true, true])
    }
  })
})
