import { expect, test } from 'vitest'
import { Reader, readGuide } from './runner/reader.ts'

test("a wallet's export leads to a screened withdrawal, and to one page for a new sweep and for each theft", async () => {
  const reader = new Reader()
  const steps = readGuide('docs/detector/wallet.md')
  const announcing = steps.findIndex(({ section }) => section.includes('Announce'))
  const pages = async () => (await reader.run('windlass logs receiver')).split('PAGE').slice(1)
  await reader.follow(steps.slice(0, announcing))
  const expected = ['0x15d3', 'sent 400 ETH to 0x9965', 'sent 300 ETH', 'sent 200,000 PTS', 'sent 0.01 ETH']
  expect(await pages()).toEqual(expected.map((text) => expect.stringContaining(text)))

  await reader.follow(steps.slice(announcing))
  const unannounced = (await pages()).filter((page) => page.includes('not announced'))
  expect(unannounced).toEqual([expect.stringContaining('sent 0.001 ETH')])
})
