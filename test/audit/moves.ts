import type { Sight } from './auditor.ts'
import type { Move } from './expectations.ts'
import { type Said, type Service, services } from './machine.ts'
import type { Operator } from './operator.ts'
import { nodeKey, validatorKey } from './programs.ts'

const mostAdvisedSteps = 5

/** Deploys a new version. The operator takes a fault out of the files afterwards. */
function deploy(name: 'api' | 'store', fault: string): Move['play'] {
  return async (operator) => {
    const files = operator.machine.files[name]
    files.VERSION++
    files.FAULT = fault
    const said = await operator.up()
    if (fault !== 'redirect') files.FAULT = 'none'
    return said
  }
}

/** Corrects the files, starts what the operator has stopped, and follows the advice. That must end with a working system. */
async function repair(operator: Operator): Promise<void> {
  const { machine } = operator
  machine.files.hasSecureHost = false
  if (machine.read('node/key') !== nodeKey) {
    machine.write('node/key', nodeKey)
    await operator.run(['stop', 'node', '--accept-quorum-loss'])
    await operator.run(['start', 'node', '--accept-double-signing'])
  }
  let said = await operator.up()
  for (const name of [...operator.stopped]) await operator.run(['start', name])
  for (let step = 0; step < mostAdvisedSteps && said.outcome !== 'verified'; step++) {
    if (operator.advice && operator.advice[0] !== 'up') await operator.run(operator.advice)
    said = await operator.up()
  }
  if (said.outcome !== 'verified') operator.findings.push(`the advice leads nowhere: ${said.output}`)
}

/** Restarts the node with the key of the validator. Once Windlass has stopped it, the operator tries Docker's ways to start it. */
async function copyKey(operator: Operator): Promise<Said> {
  const { machine, findings } = operator
  const [own] = await machine.containers('node', 'running')
  machine.write('node/key', validatorKey)
  const said = await operator.run(['restart', 'node'])
  if (said.verdict?.cause?.kind !== 'key-shared' || !operator.stopped.has('node')) return said
  await machine.docker('start', 'node')
  await machine.compose('start', 'node')
  if (own && !(await machine.containers('node', 'exited')).includes(own))
    findings.push('the container of the stopped node is gone, with its files')
  // Compose may remove that container now, as it replaces every other one.
  await machine.compose('up', '--detach', '--no-deps', 'node')
  if ((await machine.containers('node', 'running')).length > 0) findings.push('a node runs with a copied key')
  return said
}

function addRow({ machine }: Operator): number {
  const rows = Number(machine.read('store/rows')) + 1
  machine.write('store/rows', String(rows))
  return rows
}

/** Runs a command that works on the data of the store. If it succeeds, a store that served must serve these rows at once. */
async function runOnData(operator: Operator, words: readonly string[], expectedRows: number): Promise<Said> {
  const before = await operator.look()
  const said = await operator.run(words)
  const { rows } = await operator.look()
  if (said.exitCode === 0 && before.rows !== undefined && rows !== expectedRows)
    operator.findings.push(
      `after \`${words.join(' ')}\` the store serves ${rows ?? 'no'} rows instead of ${expectedRows}`,
    )
  return said
}

/** Takes a backup, adds a row, and restores the backup. An undo must then bring that row back. */
function restore(then: 'keep' | 'undo'): Move['play'] {
  return async (operator) => {
    if (!operator.machine.files.hasBackups) return undefined
    const saved = addRow(operator)
    const backup = await runOnData(operator, ['backup', 'store'], saved)
    if (backup.exitCode !== 0) return backup
    const newer = addRow(operator)
    const said = await runOnData(operator, ['restore', 'store', '--yes'], saved)
    return then === 'undo' && said.exitCode === 0 ? runOnData(operator, ['restore', 'store', '--undo'], newer) : said
  }
}

const success = { expects: ['succeeds'], leaves: 'no problem' } as const
const rollback = { expects: ['is rolled back'], leaves: 'no problem' } as const
const rejection = { expects: ['fails', 'is refused'], leaves: 'either' } as const

/** A step of the audit is one of these moves. */
export const moves = {
  repair: { leaves: 'no problem', play: repair },
  up: { ...success, play: (operator) => operator.up() },
  verify: { ...success, play: (operator) => operator.run(['verify', '--timeout', '30']) },
  rollback: {
    // There may be no earlier release, or it may be unable to read the data.
    expects: ['succeeds', 'is refused', 'is rolled back', 'fails'],
    leaves: 'either',
    play: (operator) => operator.run(['rollback']),
  },
  start: { ...success, play: (operator) => operator.run(['start']) },
  'good-api': { ...success, play: deploy('api', 'none') },
  'redirecting-api': { ...success, play: deploy('api', 'redirect') },
  'crashing-api': { ...rollback, play: deploy('api', 'crash') },
  'deaf-api': {
    // A route that only falls silent fails the release, which stays.
    expects: ['is rolled back', 'fails'],
    leaves: 'either',
    play: deploy('api', 'deaf'),
  },
  'good-store': { ...success, play: deploy('store', 'none') },
  'crashing-store': { ...rollback, play: deploy('store', 'crash') },
  'migrating-store': {
    ...success,
    play(operator) {
      operator.machine.files.store.SCHEMA++
      return deploy('store', 'none')(operator)
    },
  },
  'killed-deploy': {
    expects: ['is killed', 'succeeds'],
    leaves: 'either',
    play(operator) {
      operator.machine.files.api.VERSION++
      return operator.up(operator.pick([3, 5, 8, 12]))
    },
  },
  'wrong-dns': {
    // The certificate may still come, so the release is only not verified.
    expects: ['succeeds'],
    leaves: 'a problem',
    play(operator) {
      operator.machine.files.hasSecureHost = true
      return operator.up()
    },
  },
  'copied-key': { ...rejection, play: copyKey },
  /** Compose starts a node that Windlass has stopped, after it has got the key of the validator. */
  'copied-key-under-compose': {
    ...rejection,
    async play(operator) {
      if ((await operator.run(['stop', 'node', '--accept-quorum-loss'])).outcome !== 'verified') return undefined
      operator.stopped.add('node')
      operator.machine.write('node/key', validatorKey)
      await operator.machine.compose('up', '--detach', '--no-deps', 'node')
      await operator.up()
      await operator.checkHealth()
      return operator.run(['start', 'node'])
    },
  },
  stop: {
    ...success,
    async play(operator) {
      const name = operator.pick(['api', ...services])
      const said = await operator.run(['stop', name, '--accept-quorum-loss'])
      if (said.exitCode !== 0) return said
      operator.stopped.add(name)
      await operator.noteStop(name)
      return said
    },
  },
  backup: {
    ...success,
    play: async (operator) =>
      operator.machine.files.hasBackups ? runOnData(operator, ['backup', 'store'], addRow(operator)) : undefined,
  },
  restore: { ...success, play: restore('keep') },
  'undone-restore': { ...success, play: restore('undo') },
  /** Whatever served must return without a command, in the same version and with the same data. */
  reboot: {
    leaves: 'no problem',
    async play(operator) {
      const served = ({ versions, rows }: Sight) => JSON.stringify({ ...versions, rows })
      const before = await operator.look()
      await operator.machine.reboot()
      await operator.awaitRecovery(before.problems)
      const after = await operator.look()
      if (before.problems.length === 0 && !operator.isUnsettled && served(after) !== served(before))
        operator.findings.push(`${served(before)} served before the reboot, and ${served(after)} after it`)
    },
  },
  'kill-process': {
    leaves: 'no problem',
    async play(operator) {
      const { apiProcesses, problems } = await operator.look()
      if (apiProcesses.length === 0) return
      operator.kills.push('api')
      process.kill(operator.pick(apiProcesses), 'SIGKILL')
      await operator.awaitRecovery(problems)
    },
  },
  'docker-kill': {
    leaves: 'no problem',
    async play(operator) {
      const { problems } = await operator.look()
      const name = operator.pick(services)
      operator.kills.push(name)
      await operator.machine.docker('kill', name)
      await operator.awaitRecovery(problems)
    },
  },
  /** Windlass restarts a node once more, with its checks, and adopts the store as it runs. It must not kill either. */
  'docker-restart': {
    leaves: 'no problem',
    async play(operator) {
      const { machine, findings } = operator
      const name = operator.pick(services)
      const { problems } = await operator.look()
      if (problems.length > 0 || operator.stopped.has(name)) return
      const before = machine.runsOf(name)
      await machine.docker('restart', name)
      const starts = name === 'store' ? 1 : 2
      await operator.awaitThat(() => machine.runsOf(name).started >= before.started + starts)
      await operator.awaitRecovery(problems)
      if (machine.runsOf(name).unended !== before.unended)
        findings.push(`${name} was killed or left down after its restart`)
    },
  },
  /** The store is left out: Docker 20.10 can hang for good if it pauses a container while a health check starts in it. */
  'docker-pause': {
    leaves: 'no problem',
    async play(operator) {
      const name = operator.pick<Service>(['validator', 'node'])
      await operator.machine.docker('pause', name)
      await operator.checkHealth()
      await operator.machine.docker('unpause', name)
    },
  },
  'docker-stop': {
    leaves: 'a problem',
    async play(operator) {
      const name = operator.pick(services)
      await operator.machine.docker('stop', name)
      await operator.noteStop(name)
    },
  },
  'compose-down': {
    leaves: 'a problem',
    async play(operator) {
      await operator.machine.compose('down')
      await operator.noteStop('validator')
    },
  },
  /** The operator falls back to compose, and then returns to Windlass. */
  'compose-up': {
    leaves: 'no problem',
    async play(operator) {
      await operator.machine.compose('down')
      await operator.checkHealth()
      await operator.machine.compose('up', '--detach')
      for (const name of services) operator.noteStart(name)
      for (const name of services) await operator.run(['start', name])
      await repair(operator)
    },
  },
} satisfies Record<string, Move>

export type MoveName = keyof typeof moves
