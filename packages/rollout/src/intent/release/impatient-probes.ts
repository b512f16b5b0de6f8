import { storedStack } from '@windlass/stack/stored-stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { probeLimitsOf } from '@windlass/target/pod-traits'
import { changedMigrators } from '../../plan/data/may-migrate.ts'

const patientSeconds = 86_400

/** Warns of the user's own probes with which Kubernetes would kill a pod while it migrates its data. */
export function impatientProbes(wanted: DescribedRelease, good: DescribedRelease | undefined): readonly string[] {
  return changedMigrators(wanted, good).flatMap(({ resource }) => {
    const containers = probeLimitsOf(resource)
    const { component } = resource
    const described = storedStack(wanted.description).components[component]
    const isRendered = described !== undefined && ['chain', 'database', 'service'].includes(described.kind)
    const subject = `${component} may migrate its data, but Kubernetes kills`
    if (isRendered) {
      const { live, startup } = described.probes ?? {}
      const seconds = containers[0]?.livenessSeconds
      // The default startup probe only connects, and a program may open its port before it migrates.
      if (seconds === undefined || !live || startup) return []
      return `${subject} it if its port is open and \`probes.live\` fails for ${seconds} s. Give \`probes.startup\` the same request.`
    }
    return containers.flatMap(({ name, startupSeconds, livenessSeconds }) => {
      const seconds = startupSeconds ?? livenessSeconds
      if (seconds === undefined || seconds >= patientSeconds) return []
      return `${subject} its container ${name} if the ${startupSeconds === undefined ? 'livenessProbe' : 'startupProbe'} fails for ${seconds} s, which can ruin the data. Give it a startupProbe that allows a day.`
    })
  })
}
