import type { Stack } from '../stack.ts'

/** Lists the URLs at which the ingresses of a stack serve a component. A host with a wildcard has none. */
export function routedAddresses(
  name: string,
  { components, target }: Pick<Stack, 'components' | 'target'>,
): readonly string[] {
  return Object.values(components).flatMap((one) => {
    if (one.kind !== 'ingress' || one.host.includes('*')) return []
    const scheme = one.tls ? 'https' : 'http'
    const port = target === 'local' ? one.listen?.[scheme] : undefined
    const origin = `${scheme}://${one.host}${port === undefined ? '' : `:${port}`}`
    return one.routes.filter(({ component }) => component === name).map(({ path }) => `${origin}${path}`)
  })
}

/** Lists the routes of all ingresses, except for those below another one. One Caddy serves them all. */
export function ingressUrls(components: Stack['components']): readonly string[] {
  const urls = Object.keys(components).flatMap((name) => routedAddresses(name, { components, target: 'local' }))
  return urls.filter((url) => !urls.some((other) => other !== url && other.endsWith('/') && url.startsWith(other)))
}
