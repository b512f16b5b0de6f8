import { expect, test } from 'vitest'
import { Reader, readGuide } from './runner/reader.ts'

test("a wallet's export leads to a screened withdrawal, and to one page for a new sweep and for each theft", async () => {
  const reader = new Reader()
  await reader.follow(readGuide('docs/detector/wallet.md'))
  const [, ...pages] = (await reader.run('windlass logs receiver')).split('PAGE')
  const expected = [
    '0x15d3',
    'sent 400 ETH to 0x9965',
    'sent 300 ETH',
    'sent 200,000 PTS',
    'sent 0.01 ETH',
    'sent 0.001 ETH',
  ]
  expect(pages).toEqual(expected.map((text) => expect.stringContaining(text)))
})
