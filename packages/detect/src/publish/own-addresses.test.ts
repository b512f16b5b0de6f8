import { expect, test } from 'vitest'
import { runDetector, type Settings } from '../../testing/running-detector.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'

async function alertsWith(settings: Partial<Settings>) {
  await using directory = await temporaryDirectory()
  const sources = [{ kind: 'blocks', path: 'mainnet-sample' } as const]
  await using detector = await runDetector({
    dataDir: directory.path,
    settings: { sources, forest: { trees: 10 }, alertsPerDay: 20_000, ...settings },
  })
  await detector.finished
  return (await detector.anomalies()).anomalies
}

test("the oldest alert is listed first if it concerns the user's address, and names the user's token", async () => {
  const alerts = await alertsWith({})
  const oldest = alerts.findLast(({ amounts }) => amounts?.[0]?.name === null)
  expect(oldest).not.toBe(alerts[0])
  const [first] = await alertsWith({
    ownAddresses: [{ address: oldest?.addresses?.[0]?.address ?? '', name: 'treasury' }],
    assets: [{ address: oldest?.amounts?.[0]?.token ?? '', name: 'EURX', decimals: 6 }],
  })
  expect(first).toMatchObject({ own: ['treasury'], explanation: expect.stringMatching(/ EURX .* your treasury\.$/) })
  expect(alerts.flatMap(({ addresses = [] }) => addresses).filter(({ address }) => address.length !== 42)).toEqual([])
})
