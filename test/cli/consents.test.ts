import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Consent, flagOf } from '../../packages/rollout/src/store/consent.ts'
import { runCommand } from '../support/harness/run-command.ts'

const packages = join(import.meta.dirname, '../../packages')

/** Every place in the sources where a rule names the consent that lifts it, or where a planner looks for one. */
const rules = globSync('{rollout,windlass}/src/**/*.ts', { cwd: packages })
  .filter((file) => !file.endsWith('.test.ts'))
  .flatMap((file) => {
    const found = readFileSync(join(packages, file), 'utf8').matchAll(/(?:\bconsent: |consents\.has\()'([a-z-]+)'/g)
    return [...found].map(([, consent]) => ({ file, consent: consent as Consent }))
  })

/** The rules in these files judge every plan. All others count for releases, unless they belong to `start`. */
const ofEveryPlan = /^rollout\/src\/(safety\/(?!release\/)|change\/(change|signer-precautions)\.ts)/
/** The rules that are written in these files judge only the start of a stopped replica. */
const ofStart = /\/(change-rules|key-in-use)\.ts$/

const releases = [
  'plan',
  'deploy',
  'up',
  'set image',
  'set config',
  'set replicas',
  'scale',
  'rollback',
  'abort',
  'failover',
]
const actions = ['restart', 'stop', 'start', 'backup', 'restore', 'drill', 'resync', 'prune']

/** The rules that cannot refuse a command. */
const exemptions: readonly (readonly [commands: string[], consents: Consent[], reason: string])[] = [
  [
    ['rollback', 'abort', 'failover'],
    ['stalled-network', 'reference-mismatch', 'placeholders'],
    'a recovery always accepts these',
  ],
  [
    ['rollback', 'abort', 'failover', ...actions],
    ['new-data'],
    'it refuses nothing, and only a deploy brings other settings',
  ],
  [['failover'], ['cancel-upgrade'], 'it neither rolls back nor drops an upgrade from the file'],
  [
    [...releases, ...actions].filter((name) => !['rollback', 'abort'].includes(name)),
    ['migrated-data'],
    'it refuses only rollbacks',
  ],
  [actions, ['consensus-risk'], 'they bring no other genesis'],
  [actions, ['start-stopped'], 'they bring back no removed node'],
  [['start', 'drill'], ['quorum-loss', 'abandon-migration', 'missed-proposal'], 'they stop nothing'],
  [['stop'], ['abandon-migration'], 'giving the replica up is its purpose'],
  [['stop', 'restore'], ['missed-proposal'], 'they never wait for a proposal'],
  [['backup'], ['quorum-loss'], '`backup.stop` has accepted that'],
]

async function helpOf(command: string): Promise<string> {
  return (await runCommand({ arguments: ['help', ...command.split(' ')], directory: import.meta.dirname })).stdout
}

test.each([...releases, ...actions])('`%s` has the flag of every rule that can refuse it', async (command) => {
  const exempt = exemptions.flatMap(([commands, consents]) => (commands.includes(command) ? consents : []))
  const needed = rules
    .filter(({ file }) =>
      ofStart.test(file) ? command === 'start' : ofEveryPlan.test(file) || releases.includes(command),
    )
    .filter(({ consent }) => !exempt.includes(consent))
  const help = await helpOf(command)
  expect(needed).not.toEqual([])
  expect(needed.filter(({ consent }) => !help.includes(`\n  ${flagOf(consent)} `))).toEqual([])
})

test('no other command has a plan', async () => {
  const names = (await helpOf('all')).match(/(?<=^ {2})[a-z][\w-]*/gm) ?? []
  expect(names).toContain('status')
  for (const name of names.filter((one) => ![...releases, ...actions].includes(one)))
    expect(await helpOf(name), name).not.toContain('\n  --dry-run')
})
