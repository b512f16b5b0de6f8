import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { renderStack } from '@windlass/render/render-stack'
import { writeRelease } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import { stackSchema } from '@windlass/stack/stack'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import type { CommandContext } from '../command.ts'
import { openLocal } from '../target/open-local.ts'
import { rollback } from './rollback.ts'

const { signal } = new AbortController()

/** A state directory whose second release changed the rules of its chain at height 50; nothing runs any more. */
async function silentChain(): Promise<CommandContext> {
  const directory = await mkdtemp(join(tmpdir(), 'windlass-rollback-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const context: CommandContext = {
    ...{ directory, environment: {}, home: join(directory, '.windlass'), format: 'text' },
    terminal: recordedTerminal().terminal,
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  await using target = openLocal(context)
  for (const [index, upgrades] of [[], [{ height: 50, blockRewardWei: '1' }]].entries()) {
    const description = stackSchema.parse({
      ...{ name: 'local', environment: 'local', target: 'local', preflight: {} },
      components: { node: { kind: 'chain', image: 'builtin:chain', consensus: { upgrades } } },
    })
    const release: Release = {
      number: index + 1,
      status: 'deployed',
      intent: { kind: 'deploy' },
      environment: 'local',
      description,
      rendered: await renderStack(description),
      by: 'a test',
      createdAtMs: 0,
      operations: [],
    }
    await writeRelease({ records: target.records, signal, release })
  }
  return context
}

test('a rollback does not change the rules of a chain whose height is unknown, unless the risk is accepted', async () => {
  const context = await silentChain()
  const flags = { release: 1, dryRun: true, emergency: false, forceConflicts: false }
  for (const mode of [{}, { emergency: true }, { component: ['node'] }])
    await expect(rollback({ ...flags, ...mode, acceptConsensusRisk: false }, context)).rejects.toMatchObject({
      code: 'WINDLASS_HEAD_UNKNOWN',
    })
  await expect(rollback({ ...flags, acceptConsensusRisk: true }, context)).resolves.toMatchObject({ exitCode: 0 })
})
