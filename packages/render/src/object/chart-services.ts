import { CodedError } from '@windlass/errors/coded-error'
import type { ComponentOf } from '@windlass/stack/component'
import type { IContainer, IService } from 'kubernetes-models/v1'
import type { ServicePort } from './service-names.ts'

/** Finds the Service of a chart that a route names, and the ports of the pods behind it. Throws `RENDER_NO_SERVICE`. */
export function chartServiceOf(
  { objects = [] }: ComponentOf<'chart'>,
  { component, service, port }: ComponentOf<'ingress'>['routes'][number],
): { readonly service: ServicePort; readonly podPorts: readonly number[] } {
  const offered = objects
    .filter(({ kind }) => kind === 'Service')
    .flatMap((object) =>
      ((object as IService).spec?.ports ?? []).map((one) => ({ ...one, service: object.metadata.name })),
    )
  const [found, other] = offered.filter(
    (one) => one.service === (service ?? one.service) && (one.name === port || one.port === port),
  )
  if (found === undefined || (other !== undefined && other.service !== found.service)) {
    const count = found ? 'several Services' : ['no Service', service ?? []].flat().join(' ')
    const choices = offered.map((one) => `\`service: ${one.service}, port: ${one.port}\``)
    throw new CodedError(
      'RENDER_NO_SERVICE',
      `A route leads to the chart \`${component}\`, which has ${count} with the port ${port}.`,
      {
        hint: choices.length > 0 ? `Write ${choices.join(' or ')}.` : 'Enable a Service in the values of the chart.',
        details: { component, port },
      },
    )
  }
  const { targetPort = found.port } = found
  const named = objects
    .flatMap((object): readonly IContainer[] => Object(object).spec?.template?.spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports.flatMap(({ name, containerPort }) => (name === targetPort ? containerPort : [])))
  return {
    service: { name: found.service, port: found.port },
    podPorts: typeof targetPort === 'number' ? [targetPort] : named,
  }
}
