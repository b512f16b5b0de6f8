import { expect, test } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { Summaries } from './summaries.ts'

test('a summary links its worst match and quotes the last five, also after a restart and a reorganisation', () => {
  const summaries = new Summaries()
  for (let height = 1; height <= 150; height++) {
    const alert = anomaly(height, 0)
    const transaction = { ...alert.transaction, blockNumber: BigInt(height) }
    summaries.add(
      { ...alert, transaction, severity: 'high', monitors: ['fee'], explanation: `It is ${height}.` },
      600,
      height === 149 ? 9 : Number(height === 70),
    )
  }
  const restarted = new Summaries(undefined, JSON.parse(JSON.stringify(summaries.stored)))
  restarted.revertTo(148)
  expect(restarted.takeDue(600, 0)).toMatchObject([
    {
      explanation: 'fee matched 148 more times in blocks 1 to 148. The worst: It is 70. The last: It is 148.',
      transaction: { hash: '0x70' },
      summary: { latest: [144, 145, 146, 147, 148].map((at) => ({ hash: `0x${at}`, explanation: `It is ${at}.` })) },
    },
  ])
})
