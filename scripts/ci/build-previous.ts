/** build-previous.ts DIRECTORY: builds the previous release from the Git history, for the upgrade test. */
import { versionAt } from '../../bench/measure/version.ts'

const previousRelease = '384508e7'

const [directory] = process.argv.slice(2)
if (directory === undefined) throw new Error('Name the directory in which to build the previous release.')
await versionAt(previousRelease, directory)
