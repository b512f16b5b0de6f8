import { expect, test } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { type Program, signingStack } from '../../../testing/signing-stack.ts'
import { simulate } from '../../../testing/simulation.ts'
import { paragraphOf } from '../../records/paragraph-of.ts'

test.each([
  ['keeps a serving workload whose program was replaced in place', true, ['node']],
  ['restores a workload with any other change', false, ['node', 'signer']],
])('a rollback %s', async (_, isInPlace, restored) => {
  const { deploy, target, releases } = simulate()
  extendTarget(target, { programs: { differOnlyInPrograms: ({ component }) => isInPlace && component === 'signer' } })
  const deployPrograms = (...programs: Program[]) => deploy(signingStack(programs).rendered)
  await deployPrograms({ name: 'node' }, { name: 'signer' })
  const { state } = await deployPrograms({ name: 'node', behaviour: 'stuck' }, { name: 'signer', version: 2 })
  const [, failed] = await releases()
  const applies = failed?.rollback?.operations.filter(({ kind }) => kind === 'apply')
  expect([state, applies?.map(({ component }) => component)]).toEqual(['rolled-back', restored])
  expect((failed && paragraphOf(failed))?.includes('not verified: signer keeps running')).toBe(isInPlace)
})

test('no rollback starts the same programs again', async () => {
  const { deploy, target, releases } = simulate()
  extendTarget(target, { programs: { differOnlyInPrograms: () => true } })
  await deploy(signingStack([{ name: 'node' }]).rendered)
  const { state } = await deploy(signingStack([{ name: 'node', behaviour: 'stuck' }]).rendered)
  const [, failed] = await releases()
  expect([state, failed?.rollback]).toEqual(['failed', undefined])
  expect(failed?.paragraph).toContain('the program of node was replaced in place')
})
