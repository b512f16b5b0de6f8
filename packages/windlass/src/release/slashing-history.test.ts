import { expect, it } from 'vitest'
import { refuseLostHistory } from './slashing-history.ts'

const file = (path: string) => ({ from: 'file', path })

function stackOf(more: object) {
  const validators = {
    kind: 'validator',
    client: 'lodestar',
    image: 'client:1',
    node: 'node',
    publicKeys: [`0x${'ab'.repeat(48)}`],
    feeRecipient: `0x${'11'.repeat(20)}`,
    keys: file('/keys'),
    password: file('/password'),
    ...more,
  }
  return { name: 'eth', environment: 'local', target: 'local', preflight: {}, components: { validators } }
}

const release =
  (wanted: object, ...earlier: readonly object[]) =>
  () =>
    refuseLostHistory(
      stackOf(wanted),
      earlier.map((one) => ({ description: stackOf(one), status: 'deployed' })),
    )

const stopped = { signing: false }
const moved = { client: 'lighthouse', slashingHistory: file('/history.json') }

it('lets a key change its client only with the history that the last one has exported', () => {
  expect(release({ client: 'lighthouse' }, {})).toThrow('is with lodestar in validators')
  expect(release(moved, {})).toThrow('is with lodestar')
  expect(release({ client: 'lighthouse' }, {}, stopped)).toThrow('is with lodestar')
  expect(release(moved, {}, stopped)).not.toThrow()
  expect(release({ client: 'lighthouse' }, {}, stopped, moved)).not.toThrow()
})

it('never goes back to an older history', () => {
  expect(release({}, {}, stopped, moved)).toThrow('is with lighthouse in validators')
  const exported = [{}, stopped, moved, { ...moved, ...stopped }]
  expect(release({ slashingHistory: moved.slashingHistory }, ...exported)).toThrow('is with lighthouse')
  expect(release({ slashingHistory: file('/later.json') }, ...exported)).not.toThrow()
})
