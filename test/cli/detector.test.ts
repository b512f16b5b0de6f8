import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const key = 'only for this test'

describe('a detector that requires API keys', () => {
  let place: Place

  const ask = (...words: readonly string[]) => place.run([...words, '--key-file', 'admin.key'])
  const asked = (...words: readonly string[]) => place.done([...words, '--key-file', 'admin.key'])
  const models = async () => {
    const { models } = JSON.parse((await asked('models', 'list', '--json')).stdout)
    return models.map(({ id, active }: { readonly id: string; readonly active: boolean }) => [id, active])
  }

  beforeAll(async () => {
    place = await Place.make()
    place.write('admin.key', `${key}\n`)
    const detector = {
      kind: 'detector',
      sources: [{ kind: 'blocks', path: 'mainnet-sample' }],
      ports: { api: place.ports.api },
      secrets: { admin: { from: 'file', path: 'admin.key' } },
      apiKeys: [{ name: 'administrator', role: 'admin', secret: 'admin' }],
    }
    const environments = { local: { target: 'local' } }
    place.write('stack.json', JSON.stringify({ name: 'watch', components: { detector }, environments }))
    await place.done(['deploy', 'stack.json'])
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('gets the key of the stack, refuses commands without one, and its configuration contains none', async () => {
    await place.done(['models', 'list'])
    place.write('admin.key', '')
    for (const words of [['models', 'list'], ['test-alert']])
      expect(await place.run(words)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--key-file') })
    place.write('admin.key', `${key}\n`)
    expect((await place.done(['history', '1', '--json'])).stdout).not.toContain(key)
  })

  test('trains a second model, which can be activated, rolled back and deleted', async () => {
    await asked('models', 'train')
    expect(await models()).toEqual([
      ['model-000001', true],
      ['model-000002', false],
    ])
    await asked('models', 'activate', 'model-000002')
    expect(await ask('models', 'delete', 'model-000002')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('DETECT_MODEL_ACTIVE'),
    })
    await asked('models', 'rollback')
    await asked('models', 'delete', 'model-000002')
    expect(await models()).toEqual([['model-000001', true]])
  })

  test('imports past cases once, and none of a file with an unknown one', async () => {
    const [hash, unknown] = ['c', 'd'].map((digit) => `0x${digit.repeat(64)}`)
    const [payer, thief] = ['a', 'b'].map((digit) => `0x${digit.repeat(40)}`)
    place.write(
      'frauds.csv',
      `hash,time,from,to,asset,token_value\n${hash},2026-03-01 10:15:00,${payer},${thief},USDC,9500`,
    )
    expect((await asked('labels', 'import', 'frauds.csv', '--label', 'attack')).stdout).toContain('1 added')
    expect((await asked('labels', 'import', 'frauds.csv', '--label', 'attack')).stdout).toContain('1 unchanged')
    place.write('hashes.csv', `hash,label\n${hash},benign\n${unknown},attack`)
    expect((await ask('labels', 'import', 'hashes.csv')).stderr).toContain(`${unknown} was not scored`)
    expect((await asked('labels', 'list')).stdout).toContain(`Payments from and to ${thief}`)
  })

  test('suggests transactions, and learns what they are', async () => {
    const suggestions = async (): Promise<readonly { readonly hash: string }[]> =>
      JSON.parse((await asked('labels', 'suggest', '--json')).stdout).transactions
    const [first] = await suggestions()
    const hash = first?.hash ?? ''
    const added = await asked(
      'labels',
      'add',
      hash,
      'benign',
      '--note',
      'payroll',
      '--author',
      'accounts',
      '--expires',
      '30',
    )
    expect(added.stdout).toMatch(/raise no .* alerts|ordinary transaction|No rule reports a loss/)
    expect((await asked('labels', 'list')).stdout).toMatch(
      new RegExp(`^${hash} +benign +\\S+Z +\\S+Z +accounts.* payroll$`, 'm'),
    )
    expect(await suggestions()).not.toContainEqual(expect.objectContaining({ hash }))
    await asked('labels', 'remove', hash)
    expect(await suggestions()).toContainEqual(expect.objectContaining({ hash }))
    expect(await ask('labels', 'add', '0x12', 'attack')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('expected a hash'),
    })
  })
})
