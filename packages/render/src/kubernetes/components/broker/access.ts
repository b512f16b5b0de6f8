import type { KafkaSource } from '@windlass/detect/schemas/detector-config'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { brokerLogin } from '../../../detector-access.ts'
import { type ComponentContext, contextOf } from '../../../object/context.ts'
import { clientServiceOf } from '../../../object/service-names.ts'
import { type ComponentSecrets, componentSecrets, type SecretKey, secretDirectory } from '../../objects/secrets.ts'

/** The secrets for connections to external brokers. */
export function accessSecrets(context: ComponentContext<'broker'>): ComponentSecrets {
  const { ca, password } = context.component
  return componentSecrets(context, omitEmpty({ ca, password }), { formats: { password: 'password' } })
}

/** Secrets of the external brokers that a detector reads from, by the name of the file in its pods. */
export function brokerKeys(context: ComponentContext<'detector'>): Readonly<Record<string, SecretKey>> {
  const { stack, namespace } = context
  return Object.fromEntries(
    externalBrokers(context).flatMap(([name, component]) => {
      const { keys } = accessSecrets(contextOf({ stack, namespace, name, component }))
      return Object.entries(keys).map(([key, place]) => [fileName(name, key), place])
    }),
  )
}

/** How a detector connects to external brokers. */
export function brokerAccess(stack: Stack, name: string): Pick<KafkaSource, 'tls' | 'sasl'> {
  const broker = stack.components[name]
  if (broker?.kind !== 'broker' || broker.form !== 'external') return {}
  return brokerLogin(broker, (key) => `${secretDirectory}/${fileName(name, key)}`)
}

function externalBrokers({ stack, component }: ComponentContext<'detector'>): [string, ComponentOf<'broker'>][] {
  const names = new Set(component.sources.flatMap((source) => (source.kind === 'kafka' ? [source.component] : [])))
  return [...names].flatMap((name) => {
    const broker = stack.components[name]
    return broker?.kind === 'broker' && broker.form === 'external' ? [[name, broker]] : []
  })
}

/** Secrets of the detector itself have no underscore in their names. */
function fileName(broker: string, key: string): string {
  return `${broker}_${key}`
}

/** The bootstrap addresses of a broker, each as host:port. */
export function brokerAddresses(stack: Stack, name: string): readonly string[] {
  const broker = stack.components[name]
  if (broker?.kind === 'broker' && broker.form === 'external') return broker.bootstrap
  const service = clientServiceOf(stack, name)
  return [`${service.name}:${service.port}`]
}
