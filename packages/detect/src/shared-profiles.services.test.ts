import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { redisSpace } from '../testing/redis-space.ts'
import { runDetector, type Settings } from '../testing/running-detector.ts'
import { servicesOf } from '../testing/services.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import { Topic } from '../testing/topic.ts'
import { addressFrom, custodian, hotWallet, ledgerText, usdcTransfer, walletMonth } from '../testing/wallet-chain.ts'
import { predictionSchema } from './analyse/record-verdict.ts'

const { brokers, redisUrl, missing } = servicesOf(process.env)
const patience = { timeout: 120_000 }

beforeEach(({ skip }) => skip(missing !== undefined, missing))

test("an API replica screens a withdrawal by a consumer's file and topic, and says when it cannot", async () => {
  await using directory = await temporaryDirectory()
  await using redis = redisSpace(redisUrl)
  await using topic = await Topic.create({ brokers, partitions: 1 })
  const path = join(directory.path, 'month.csv')
  await writeFile(path, ledgerText(walletMonth(900)))
  const common = { redis: redis.config, ownAddresses: [{ name: 'hot wallet', address: hotWallet }] }
  const run = (name: string, settings: Settings) =>
    runDetector({ name, dataDir: join(directory.path, name), settings: { ...common, ...settings } })
  await using api = await run('api', { role: 'api' })
  await api.finished
  const predict = async (body: object) => predictionSchema.parse((await api.send('POST', '/api/v1/predict', body)).body)
  const theft = usdcTransfer({ to: addressFrom('thief'), dollars: 150_000 })
  expect(await predict(theft)).toMatchObject({ history: null, note: expect.stringContaining('without history') })

  await using _ = await run('consumer', { role: 'consumer', sources: [{ kind: 'blocks', path }, topic.source] })
  await expect
    .poll(() => predict(theft), patience)
    .toMatchObject({ isAnomaly: true, history: { kind: 'profiles', knowsPayer: true } })
  expect(await predict(usdcTransfer({ to: custodian, dollars: 200_000 }))).toMatchObject({ isAnomaly: false })
  const lookAlike = `${custodian.slice(0, 6)}${'a'.repeat(32)}${custodian.slice(-4)}`
  expect((await predict(usdcTransfer({ to: lookAlike, dollars: 50 }))).finding?.detector).toBe('poisoned-payment')
  const ofOther = usdcTransfer({ from: addressFrom('treasury'), to: custodian, dollars: 50 })
  expect(await predict(ofOther)).toMatchObject({ history: { knowsPayer: false } })

  const { score } = await predict(theft)
  await topic.send([JSON.stringify({ ...theft, blockNumber: 1 })])
  await expect.poll(async () => (await predict(theft)).score, patience).not.toBe(score)
})
