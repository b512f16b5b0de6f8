import { spawnSync } from 'node:child_process'
import { expect, inject, test } from 'vitest'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { image } from './machine.ts'
import { play } from './play.ts'

const { AUDIT_STEPS = '26', AUDIT_SEED, AUDIT_COMMAND } = process.env
const seeds = AUDIT_SEED?.split(',').map(Number) ?? [testSeed()]
/** Every command of the audit has a time limit of its own. Much of a game is waiting, so several play at once. */
const options = { timeout: 0, concurrent: true }

test.for(seeds)(
  'an outside auditor shares every verdict of Windlass, with the seed %i',
  options,
  async (seed, { skip }) => {
    if (spawnSync('docker', ['image', 'inspect', image]).status !== 0)
      skip(`Docker does not run here, or lacks ${image}`)
    for (const program of ['caddy', 'docker-compose', 'restic'])
      if (spawnSync(program, ['version']).status !== 0) skip(`${program} is not installed`)
    const findings = await play({
      entry: AUDIT_COMMAND ?? inject('commandEntry'),
      isOtherVersion: AUDIT_COMMAND !== undefined,
      seed,
      steps: /^\d+$/.test(AUDIT_STEPS) ? Number(AUDIT_STEPS) : AUDIT_STEPS.split(','),
      log: (line) => process.stderr.write(seeds.length > 1 ? `seed ${seed}: ${line}\n` : `${line}\n`),
    })
    expect(findings).toEqual([])
  },
)
