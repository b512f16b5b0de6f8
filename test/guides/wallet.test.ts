import { expect, test } from 'vitest'
import { Reader, readGuide } from './runner/reader.ts'

test("a wallet's export leads to a screened withdrawal, one page for a new sweep, and one for a theft", async () => {
  const reader = new Reader()
  await reader.follow(readGuide('docs/detector/wallet.md'))
  const [, ...pages] = (await reader.run('windlass logs receiver')).split('PAGE')
  expect(pages).toEqual([expect.stringContaining('0x15d3'), expect.stringContaining('sent 400 ETH to 0x9965')])
})
