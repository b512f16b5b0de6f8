import type { DescribedRelease } from '@windlass/target/holders-of'
import { migratingResources } from '../run/migrations.ts'

interface Probe {
  readonly initialDelaySeconds?: number
  readonly periodSeconds?: number
  readonly failureThreshold?: number
}

interface Container {
  readonly name: string
  readonly startupProbe?: Probe
  readonly livenessProbe?: Probe
}

const patientSeconds = 86_400

/** Warns of the user's own probes with which Kubernetes would kill a pod while it migrates its data. */
export function impatientProbes(wanted: DescribedRelease, good: DescribedRelease | undefined): readonly string[] {
  return migratingResources(wanted, good).flatMap(({ component, body }) => {
    const containers: readonly Container[] = Object(body).spec?.template?.spec?.containers ?? []
    const described = Object(wanted.description).components?.[component]
    const isRendered = described?.kind === 'chain' || described?.kind === 'database'
    const subject = `${component} may migrate its data, but Kubernetes kills`
    if (isRendered) {
      const { live, startup } = described.probes ?? {}
      const probe = containers[0]?.livenessProbe
      // The default startup probe only connects, and a program may open its port before it migrates.
      if (!probe || !live || startup) return []
      return `${subject} it if its port is open and \`probes.live\` fails for ${secondsOf(probe)} s. Give \`probes.startup\` the same request.`
    }
    return containers.flatMap(({ name, startupProbe, livenessProbe }) => {
      const probe = startupProbe ?? livenessProbe
      if (probe === undefined || secondsOf(probe) >= patientSeconds) return []
      return `${subject} its container ${name} if the ${startupProbe ? 'startupProbe' : 'livenessProbe'} fails for ${secondsOf(probe)} s, which can ruin the data. Give it a startupProbe that allows a day.`
    })
  })
}

/** How long a probe may fail from the start, with the defaults of Kubernetes. */
function secondsOf({ initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 }: Probe): number {
  return initialDelaySeconds + periodSeconds * failureThreshold
}
