import { servedName } from '@windlass/target/ingress-route'
import type { Judgement } from './judge-response.ts'
import type { DirectRequest } from './test-request.ts'

const mostScripts = 3

/**
 * Requests the first scripts of a page, and adds the result to that of the page. `send` must reach the version that has served the
 * page, or else return `undefined`.
 */
export async function withScripts<Test extends DirectRequest, Page extends Judgement>(
  test: Test,
  page: Page,
  send: (script: Test) => Promise<Judgement> | undefined,
): Promise<Page> {
  const urls = test.request.method === 'GET' ? (page.scriptUrls ?? []).map((href) => new URL(href)) : []
  const sending = urls
    .filter((url) => isOwnScript(test, url))
    .slice(0, mostScripts)
    .map(async (url) => ({ url, result: await send(scriptRequest(test, url)) }))
  const scripts = await Promise.all(sending)
  const [missingScript] = scripts.flatMap(({ url, result }) => {
    const why = result && whyMissing(result)
    return why ? `the page ${test.name} needs the script ${url.pathname}, which ${why}` : []
  })
  const hasLoaded =
    page.scriptUrls !== undefined && scripts.every(({ result }) => result?.state === 'answers' && result.status === 200)
  return { ...page, scriptUrls: undefined, missingScript, hasLoadedScripts: (hasLoaded && !missingScript) || undefined }
}

/** Turns the result of a page that lacks a script into a failure. Use this if the old version's page has lacked none. */
export function afterLoadedScripts<Page extends Judgement>(page: Page): Page {
  return page.missingScript ? { ...page, state: 'regressed', facts: page.missingScript } : page
}

/** Whether a script belongs to the route of its page. One that no route serves does, because that is what a wrong base path leads to. */
function isOwnScript({ route, isOfOtherRoute }: DirectRequest, url: URL): boolean {
  return route === undefined || (url.hostname === servedName(route.host) && !isOfOtherRoute?.(url))
}

/** Makes a request that takes the way of its page, with the same headers, and follows no redirect. */
function scriptRequest<Test extends DirectRequest>(test: Test, url: URL): Test {
  const { check, request, route } = test
  const path = `${url.pathname}${url.search}`
  return {
    ...test,
    route: route && (test.routeTo?.(url) ?? route),
    routeTo: undefined,
    isBesideCheck: false,
    check: check && { ...check, request: { get: path, port: check.request.port } },
    request: { ...request, path, needsBody: false },
  }
}

function whyMissing({ status, scriptUrls }: Judgement): string | undefined {
  if (status === 404 || status === 410) return `answers ${status}`
  return scriptUrls && 'comes as HTML'
}
