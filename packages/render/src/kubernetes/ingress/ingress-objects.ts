import type { ComponentContext, ComponentObjects } from '../../object/context.ts'
import { componentSecrets } from '../objects/secrets.ts'
import { gatewayObjects } from './gateway-form.ts'
import { ingressFormObjects } from './ingress-form.ts'

/** Key that ingress-nginx reads from the Secret of users. Traefik reads the only key, whatever its name. */
const usersKey = 'auth'

/**
 * The entry point for traffic from outside: Ingress objects, or objects of the Gateway API.
 *
 * An Ingress of ingress-nginx has every limit in its annotations. For Traefik, limits are Middleware objects, which
 * both an Ingress and a route of the Gateway API can refer to. The Gateway API itself only supports cross-origin rules.
 * So the limits are left to the components behind the ingress if a Gateway is not Traefik's, or if
 * `controller.middlewares` is false.
 */
export function ingressObjects(context: ComponentContext<'ingress'>): ComponentObjects {
  const { basicAuth, form } = context.component
  const users = basicAuth && componentSecrets(context, { [usersKey]: basicAuth }, { formats: { [usersKey]: 'users' } })
  const formObjects = form === 'gateway' ? gatewayObjects : ingressFormObjects
  return { objects: [...(users?.objects ?? []), ...formObjects(context, users?.keys[usersKey]?.name)] }
}
