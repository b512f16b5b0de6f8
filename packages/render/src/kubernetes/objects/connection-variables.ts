import { originalNameOf } from '@windlass/stack/former-name'
import type { IEnvVar } from 'kubernetes-models/v1'
import type { ObjectContext } from '../../object/context.ts'
import { clientPortOf } from '../../object/ports.ts'
import { serviceOf } from '../../object/service-names.ts'
import { addressPrefixes } from '../../variable-names.ts'
import { plainVariables } from '../pods/main-container.ts'

type Calling = ObjectContext & {
  readonly component: { readonly needs: readonly string[]; readonly talksTo: readonly string[] }
}

/**
 * Variables with the addresses of the components that a program calls: `MONGODB_HOST` and `MONGODB_PORT` for each
 * component it needs or talks to. The port is the first one for clients.
 */
export function connectionVariables(context: Calling): readonly IEnvVar[] {
  const { stack, component } = context
  const others = [...new Set([...component.needs, ...component.talksTo])].toSorted((a, b) =>
    originalNameOf(stack, a) < originalNameOf(stack, b) ? -1 : 1,
  )
  return others.flatMap((other) => {
    const called = stack.components[other]
    const port = called && clientPortOf(called)
    if (port === undefined) return []
    const service = serviceOf(stack, other, port.name)
    return addressPrefixes(component, other, called?.formerName).flatMap((prefix) =>
      plainVariables({ [`${prefix}_HOST`]: service.name, [`${prefix}_PORT`]: String(service.port) }),
    )
  })
}
