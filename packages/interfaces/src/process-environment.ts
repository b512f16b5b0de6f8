/**
 * A process reads its configuration from a JSON file named by `WINDLASS_CONFIG_FILE`, then from one variable per
 * top-level key: `WINDLASS_` and the key in upper snake case (`p2pPort` is `WINDLASS_P2P_PORT`). Variables override the
 * file. The variable of a string key is used as is, any other is parsed as JSON.
 */
export const configFileVariable = 'WINDLASS_CONFIG_FILE'

/** The variable that overrides a top-level configuration key. */
export function variableOfKey(key: string): string {
  return `WINDLASS_${key.replaceAll(/([a-z0-9])([A-Z])/g, '$1_$2').toUpperCase()}`
}

/** Lists the components that a job runs for, as `NAME@DIGEST`. If one of them changes, the job changes too and runs again. */
export const runsForVariable = 'WINDLASS_RUNS_FOR'

/** Lists the parts of a local revision as `NAME@FINGERPRINT`. In a job, those named `for:COMPONENT` cover what it runs for. */
export const revisionVariable = 'WINDLASS_REVISION'

/** Identifies the code and settings of a service with `replace: side-by-side`. Restarts and rollbacks get the same value again. */
export const buildIdVariable = 'WINDLASS_BUILD_ID'
