import type { Component } from '../component.ts'
import type { StackTarget } from '../environment.ts'
import { type Path, valueAt } from '../path.ts'
import { isBuiltinProgram, isProgramFile } from '../program.ts'
import { takesBuild } from '../registry.ts'

/* The settings that have no effect on a target. test/engine/settings-have-effect.slow.test.ts compares these lists with the renderers. */

const paths = (text: string): readonly Path[] => text.split(/\s+/).map((path) => path.split('.'))

const ofClusters = paths(
  `metadata patches egress resources storage autoscaling loadBalancers servicePrefix front metrics rollout pod.priority
  pod.writable pod.preStopSeconds pod.spread pod.nodeSelector pod.tolerations pod.affinity pod.spot
  pod.rights pod.sidecars pod.labels pod.annotations pod.pullSecrets beacon.image beacon.command beacon.resources
  volumeUsage withdraw repairs.grow repairs.revert network.configMap form class controller connectionsPerClient testPod`,
)
const ofThisMachine = paths(
  'run directory files prepare shared keepsFiles rerunOn replace stopSignal publish listen p2pHost healthChecks graceful backup.stop backup.offlineLoad beacon.run network.files',
)
/** On one machine, a schedule needs a watcher. */
const ofWatchers = paths('schedule')
const ofBackupPods = paths('backup.image backup.snapshotClass backup.copies.class backup.copies.image')

const environmentOfClusters = paths(
  'registry mesh rules quota preflight timeouts.schedulingSeconds timeouts.refusalSeconds timeouts.provisioningSeconds timeouts.requestSeconds',
)

/** The settings that a component has as `written`, and that have no effect on a target. */
export function unusedSettings(
  component: Component,
  written: unknown,
  target: StackTarget,
  isWatched = false,
): readonly Path[] {
  const isBuiltHere = takesBuild(component) && valueAt(written, ['image']) === undefined
  const unused =
    target === 'local'
      ? [
          // The form of a broker decides whether it can be used here at all.
          ...ofClusters.filter(([key]) => key !== 'form' || component.kind !== 'broker'),
          ...(isWatched ? ofBackupPods : ofWatchers),
          ...ofOtherForms(component),
          ...ofReleaseDirectories(component),
          ...(isEthereum(component) && 'run' in component ? paths('stopSignal') : []),
          ...(isEthereum(component) || (component.kind === 'chain' && component.facts)
            ? []
            : paths('pod.startupSeconds')),
        ]
      : [...ofThisMachine, ...ofOtherKinds(component), ...(isBuiltHere ? [] : paths('build'))]
  return unused.filter((path) => valueAt(written, path) !== undefined)
}

/** Finds the unused settings of the environment itself. */
export function unusedEnvironmentSettings(written: unknown, target: StackTarget): readonly Path[] {
  return (target === 'local' ? environmentOfClusters : []).filter((path) => valueAt(written, path) !== undefined)
}

/** On this machine a component is a program, a container or a program of Windlass, and has only the settings of that form. */
function ofOtherForms(component: Component): readonly Path[] {
  if (!('image' in component)) return []
  const has = (key: string) => valueAt(component, [key]) !== undefined
  const { image, kind } = component
  const calls = kind === 'chain' || kind === 'detector' ? paths('talksTo') : []
  if (has('run')) return [...paths('image build dataPath pod.user pod.command'), ...calls]
  if (has('build')) return paths('image directory files stopSignal')
  if (isBuiltinProgram(image)) return [...paths('directory files stopSignal dataPath pod.user pod.command'), ...calls]
  if (isProgramFile(image)) return [...paths('dataPath pod.user pod.command'), ...calls]
  return paths('directory files stopSignal')
}

/** Only a program with `run` has release directories, and only those have shared paths. */
function ofReleaseDirectories(component: Component): readonly Path[] {
  if (valueAt(component, ['run']) === undefined) return paths('prepare shared keepsFiles rerunOn')
  return valueAt(component, ['prepare']) === undefined ? paths('shared') : []
}

/** In a cluster, the settings that a component shares with others of another kind or form. */
function ofOtherKinds(component: Component): readonly Path[] {
  const ofBackup = valueAt(component, ['backup', 'method']) === 'copy' ? paths('backup.copies.class') : []
  switch (component.kind) {
    case 'job':
      return paths('pod.spread')
    case 'chain': {
      const ofOwnNodes =
        'autoscaling.memoryPercent autoscaling.peers autoscaling.syncLagBlocks autoscaling.poolTransactions'
      const ofBalancer = component.loadBalancers.p2p ? [] : paths('loadBalancers.publicP2pPort')
      return [...ofBackup, ...ofBalancer, ...(isEthereum(component) ? paths(ofOwnNodes) : [])]
    }
    case 'cache':
      return [...ofBackup, ...(component.replicas < 3 ? paths('ports.sentinel ports.master proxy') : [])]
    case 'broker':
      return [...ofBackup, ...(component.form === 'external' ? [] : paths('bootstrap tls mechanism'))]
    default:
      return ofBackup
  }
}

function isEthereum(component: Component): boolean {
  return component.kind === 'chain' && component.beacon !== undefined
}
