import type { Rendered } from '@windlass/target/resource'
import { commandNameOf } from '@windlass/target/workload-names'
import { commandOf } from '../../store/command.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'

/** A restart would replace the pods that work with pods that cannot start. */
const ofMissingKey = [{ what: 'Deploy the key.', command: commandOf('deploy') }]

/** Reports the ConfigMaps and Secrets that have failed the running release, until its pods and their settings agree again. */
export function settingFindings({ unverified = [] }: ReleaseSnapshot, { resources }: Rendered): readonly Finding[] {
  return unverified.flatMap(({ kind, isHarm, settings, subject: component, resource: id, what: facts }) => {
    if (!isHarm || settings === undefined || component === undefined || id === undefined) return []
    const workload = commandNameOf({ id, component }, resources)
    const remedy = kind === 'missing-setting' ? ofMissingKey : undefined
    return findingFor('settings-not-in-effect', { component, workload, facts, remedy, suspects: [] })
  })
}
