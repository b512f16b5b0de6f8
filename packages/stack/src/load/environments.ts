import { defaultEnvironment } from '../description.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { isRecord, recordAt, valueAt } from '../path.ts'
import { environmentComponents } from './environment-components.ts'
import { clustersOf, type EnvironmentChoice, placeOf } from './place.ts'

/**
 * Names of the environments in a raw description, or the default one if it lists none. One that spans several clusters
 * has a name for each: `production/eu`.
 */
export function environmentNames(description: unknown): readonly string[] {
  const environments = valueAt(description, ['environments'])
  if (!isRecord(environments)) return [defaultEnvironment]
  return Object.keys(environments).flatMap((environment) => {
    const clusters = clustersOf(description, environment)
    return clusters.length === 0 ? [environment] : clusters.map((cluster) => `${environment}/${cluster}`)
  })
}

/** Reports an unknown environment, and one without a context. */
export function environmentFindings(description: unknown, environment: string): readonly StackFinding[] {
  const names = environmentNames(description)
  const place: EnvironmentChoice = placeOf(environment)
  if (names.includes(environment)) {
    const path = ['environments', place.environment, 'target', 'kubernetes']
    if (place.cluster !== undefined || !isRecord(valueAt(description, path))) return []
    if (valueAt(description, [...path, 'context']) !== undefined) return []
    const hint = 'Name a context of the kubeconfig, or list the `clusters` of the environment.'
    return [{ path: [...path, 'context'], at: 'key', message: 'is missing', hint }]
  }
  const clusters = clustersOf(description, environment)
  if (clusters.length > 0) {
    const message = 'spans several clusters, and this command works on one'
    const hint = `Name it: --env ${environment}/${clusters[0]}.`
    return [{ path: ['environments', environment, 'clusters'], at: 'key', message, hint }]
  }
  return [
    {
      path: ['environments'],
      at: 'key',
      message: `there is no environment named \`${environment}\``,
      hint: 'Pass one of them with --env.',
      ...alternatives(environment, names),
    },
  ]
}

/** Returns the environment of a command without `--env`: `local`, or else the only one that runs on this machine. */
export function impliedEnvironment(description: unknown): string {
  const names = environmentNames(description)
  if (names.includes(defaultEnvironment)) return defaultEnvironment
  const [only, another] = names.filter((name) => valueAt(description, ['environments', name, 'target']) === 'local')
  return only !== undefined && another === undefined ? only : defaultEnvironment
}

/** Lists the components that are disabled in an environment, and enabled in another. */
export function omittedComponents(description: unknown, environment: string): readonly string[] {
  const isEnabled = (component: string, place: string) =>
    valueAt(environmentComponents(description, placeOf(place)).components, [component, 'enabled']) !== false
  return Object.keys(recordAt(description, ['components'])).filter(
    (name) => !isEnabled(name, environment) && environmentNames(description).some((other) => isEnabled(name, other)),
  )
}
