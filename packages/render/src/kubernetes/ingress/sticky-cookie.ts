import type { Stack } from '@windlass/stack/stack'
import type { Stickiness } from '../objects/services.ts'

/** The cookie that keeps a client on its replica. */
export const stickyCookie = { name: 'windlass-replica', maxAgeSeconds: 10_800 } as const

/** How the Service of a component keeps clients on the same replica, if an ingress that leads to it does so. */
export function stickiness(stack: Stack, component: string): Stickiness {
  const ingresses = Object.values(stack.components)
    .filter((other) => other.kind === 'ingress')
    .filter(({ routes }) => routes.some((route) => route.component === component))
  const prefix = 'traefik.ingress.kubernetes.io/service.sticky.cookie'
  return {
    sticky: ingresses.some(({ balancing }) => balancing === 'sticky' || balancing === 'client-address'),
    // Traefik reads its cookie from the Service. It is needed since many clients may share one address.
    annotations: ingresses.some(({ balancing, controller }) => balancing === 'sticky' && controller.kind === 'traefik')
      ? {
          [prefix]: 'true',
          [`${prefix}.name`]: stickyCookie.name,
          [`${prefix}.maxage`]: String(stickyCookie.maxAgeSeconds),
          [`${prefix}.httponly`]: 'true',
        }
      : {},
  }
}
