import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '@windlass/errors/coded-error'
import { readerKeySecret } from '@windlass/interfaces/reader-key'
import { caddyRoutes } from '@windlass/local/caddy-routes'
import { clearPredecessors } from '@windlass/local/clear-predecessors'
import { clientResponses } from '@windlass/local/client-responses'
import { stagedProgram, upgradeFolder } from '@windlass/local/cosmovisor'
import { createLocalTarget, type LocalTarget } from '@windlass/local/local-target'
import { missingImages } from '@windlass/local/missing-images'
import { localProbation } from '@windlass/local/probation'
import { findReplacedData } from '@windlass/local/replaced-data'
import { resticFault } from '@windlass/local/server-facts'
import { inPlaceChanges } from '@windlass/local/untracked-files'
import { unverifiedFiles } from '@windlass/local/unverified-files'
import { whyUpgradeCannotStart } from '@windlass/local/upgrade-program'
import { referenceCaller } from './call-reference.ts'
import { callRoute } from './call-route.ts'
import { type EnvFileContext, explicitVariables, foundVariables, secretVariables } from './env-files.ts'
import { keystoreChecker } from './open-keystore.ts'
import { deadlinesOf, type OpenedTarget, type Timeouts } from './opened-target.ts'
import { secretReader } from './read-secret.ts'
import { withReaderKey } from './with-reader-key.ts'

/** Names in the `imports` of package.json; the bundled package maps them to other files. */
const entries: Readonly<Record<string, string>> = {
  'builtin:chain': '#chain',
  'builtin:detect': '#detect',
  'builtin:traffic': '#traffic',
  'builtin:watcher': '#watcher',
}

/** The local target in the state directory, named by its relative path if that is below the working directory. */
export function openLocal(context: EnvFileContext, timeouts: Timeouts = {}): LocalTarget & OpenedTarget {
  const { home, directory, environment } = context
  const name = relative(directory, home)
  const target = createLocalTarget({
    home,
    resolveProgram,
    bootCheckEntry: () => fileURLToPath(import.meta.resolve('#boot-check')),
    nodeSnapshots: {
      save: async (options) => (await import('@windlass/chain/back-up')).backUpNode({ ...options, keep: 1 }),
      restore: async (options) => (await import('@windlass/chain/restore-snapshot')).restoreSnapshot(options),
    },
    environment,
    readSecretFiles: () => ({ explicit: explicitVariables(context), found: foundVariables(context) }),
    name: !name.startsWith('..') ? name : undefined,
  })
  // Under `up --watch`, the files may change while the target is open.
  const secrets = () => secretVariables(context, 'local')
  return {
    ...target,
    deadlines: deadlinesOf(timeouts),
    call: withReaderKey(target.call, () => target.generatedSecret(readerKeySecret)),
    callReference: (...request) => referenceCaller(secrets())(...request),
    isWrongPassword: (path, password) => keystoreChecker(secrets())(path, password),
    readSecret: (source) => secretReader(secrets())(source),
    clearPredecessors: (signal) => clearPredecessors(home, { directory, signal }),
    routes: {
      ingressRoutes: async () => caddyRoutes(home),
      callRoute,
      clientResponses: (signal, sinceMs) => clientResponses(home, signal, sinceMs),
    },
    machine: {
      missingImages,
      whyNoBackups() {
        const fault = resticFault(target.serverFacts())
        return fault && `restic ${fault}`
      },
      whyUpgradeCannotStart: (node) => whyUpgradeCannotStart(node, node.env['PATH'] ?? process.env['PATH']),
      stagedProgram: (replica, plan) => stagedProgram(home, replica, plan),
      upgradeFolder: (replica, plan) => upgradeFolder(home, replica, plan),
      inPlaceChanges: (service, sinceMs) => inPlaceChanges(home, service, sinceMs),
      unverifiedFiles: (options) => unverifiedFiles(home, options),
    },
    probation: localProbation(home),
    replacedData: () => findReplacedData(home),
    forget: (options) => target.deleteHome(options),
  }
}

/** Path of the file that runs a program of a local stack: one that ships with Windlass, or the given path unchanged. */
function resolveProgram(program: string): string {
  if (!program.startsWith('builtin:')) return program
  const entry = entries[program]
  if (entry === undefined) {
    throw new CodedError('WINDLASS_PROGRAM_UNKNOWN', `There is no built-in program ${program}.`, {
      hint: `Use one of ${Object.keys(entries).join(', ')}, or the path of a .js or .ts file.`,
    })
  }
  return fileURLToPath(import.meta.resolve(entry))
}
