import type { RouteReply } from '@windlass/target/ingress-route'
import { describe, expect, test } from 'vitest'
import { type ApiCall, simulatedMachine } from '../../../testing/simulated-machine.ts'
import { type SiteState, simulatedSite } from '../../../testing/simulated-site.ts'

const pageWith = (script: string) => ({ status: 200, body: `<!doctype html>apples<script src="${script}"></script>` })
const script = { status: 200, body: 'start()' }
const notFound = { status: 404, body: 'no such file' }
const lacksScript = (why: string) => ({
  state: 'rolled-back',
  verdict: { cause: { what: expect.stringContaining(`/assets/2.js, which ${why}`) } },
})

/** Each version has only the script that its own page names. The `broken` one gives another response for that. */
function site(broken: readonly number[] = [], instead = notFound) {
  return ({ version, path }: Pick<ApiCall, 'version' | 'path'>) => {
    if (!path.startsWith('/assets')) return pageWith(`/assets/${version}.js`)
    if (path !== `/assets/${version}.js`) return notFound
    return broken.includes(version) ? instead : script
  }
}

const throughIngress =
  (respond: ReturnType<typeof site>) =>
  ({ version, request }: SiteState): RouteReply => ({ kind: 'answer', ...respond({ version, path: request.path }) })

describe.each([1, 3])('with %i replicas', (replicas) => {
  test.each([
    ['answers 404', notFound],
    ['comes as HTML', pageWith('/assets/2.js')],
  ])('a page whose script %s is rolled back', async (why, instead) => {
    const { result } = await (await simulatedMachine(site([2], instead), { replicas })).deploy()
    expect(result).toMatchObject(lacksScript(why))
  })

  test('a page whose first own script is missing is rolled back', async () => {
    const inline = { status: 200, body: '<!doctype html>apples<script>start()</script>' }
    const respond: ReturnType<typeof site> = (call) => (call.version === 1 ? inline : site([2])(call))
    const { result } = await (await simulatedMachine(respond, { replicas })).deploy()
    expect(result).toMatchObject(lacksScript('answers 404'))
  })

  test('new names of scripts fail nothing, although the ingress mixes the versions for a while', async () => {
    const { result } = await (await simulatedMachine(site(), { replicas })).deploy()
    expect(result).toMatchObject({ verdict: { outcome: 'verified', testRequests: { failed: 0 } } })
  })

  test('a script that the old version lacked too fails nothing', async () => {
    const { result } = await (await simulatedMachine(site([1, 2]), { replicas })).deploy()
    expect(result).toMatchObject({ verdict: { outcome: 'verified' } })
  })
})

test('the first new replica shows a missing script', async () => {
  const { result } = await (await simulatedMachine(site([2]), { replicas: 3 })).deploy()
  expect(result).toMatchObject({ verdict: { cause: { what: expect.stringContaining('the new replica') } } })
})

test('a script that another route serves is not requested', async () => {
  const { deploy } = await simulatedSite(throughIngress(site([2])), { paths: ['/', '/assets'] })
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: { outcome: 'verified' } })
})

test('a missing script does not hide a later error of its page', async () => {
  const lacking = throughIngress(site([1, 2]))
  const { deploy } = await simulatedSite((state) => (state.version === 2 ? 500 : lacking(state)))
  expect(await deploy(2)).toMatchObject({ state: 'rolled-back' })
})

test('a kept release whose page lacks its script stays failed and unhealthy', async () => {
  const { deploy, health } = await simulatedSite(throughIngress(site([2])), { settings: { api: { migrates: true } } })
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: { outcome: 'failed' } })
  expect(await health()).toMatchObject({ state: 'unhealthy' })
  expect(await deploy(2)).toMatchObject({ state: 'unchanged', verdict: { outcome: 'failed' } })
  expect(await deploy(3)).toMatchObject({ verdict: { outcome: 'verified' } })
})
