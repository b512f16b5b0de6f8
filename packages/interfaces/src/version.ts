import manifest from '../../../package.json' with { type: 'json' }

/* A bundle gets this module from scripts/build/bundle-programs.ts, with both values written in. */

export const version: string = manifest.version
/** The Git commit from which this bundle was built. The sources do not know theirs. */
export const builtCommit: string | undefined = undefined
