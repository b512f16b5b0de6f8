import { join } from 'node:path'
import { rolldown } from 'rolldown'
import { expect, test, vi } from 'vitest'
import { scan } from '../../packages/windlass/src/library/detect.ts'
import { isBack, readFacts } from '../../packages/windlass/src/library/verify.ts'
import { declarationsOf, libraries } from '../../scripts/build/libraries.ts'

test.each([
  {
    name: 'verify',
    foreign: /packages\/(rollout|detect|chain|cluster|dashboard)\/(?!src\/schemas\/)|kafka|redis|fastify/,
  },
  {
    name: 'detect',
    foreign: /packages\/(facts|rollout|stack|render|cluster|local)\/|node_modules.*(kafka|redis|fastify)/,
  },
] as const)('windlass/$name keeps its declarations, and loads only what it needs', async ({ name, foreign }) => {
  const input = libraries[`${name}-library`]
  await expect(declarationsOf(input)).toMatchFileSnapshot(`golden/${name}-declarations.txt`)
  await using bundle = await rolldown({
    cwd: join(import.meta.dirname, '../..'),
    input,
    platform: 'node',
    logLevel: 'silent',
  })
  const modules = (await bundle.generate()).output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
  expect(modules.filter((path) => foreign.test(path))).toEqual([])
})

test('a silent node is a fact, and a wait for it ends with its signal', async () => {
  const chain = { facts: 'evm', nodes: { a: 'http://127.0.0.1:1' } }
  expect(await readFacts(chain)).toEqual([{ name: 'a', answers: false }])
  const stop = new AbortController()
  const waiting = isBack(chain, 'a', { signal: stop.signal, onWait: () => stop.abort(new Error('enough')) })
  await expect(waiting).rejects.toThrow('enough')
})

test('a wait without a time limit prints no warning', async () => {
  using warn = vi.spyOn(process, 'emitWarning')
  const chain = { facts: 'evm', nodes: { a: 'http://127.0.0.1:1' } }
  const stop = new AbortController()
  const onWait = () => stop.abort(new Error('enough'))
  const waiting = isBack(chain, 'a', { timeoutMs: Number.POSITIVE_INFINITY, signal: stop.signal, onWait })
  await expect(waiting).rejects.toThrow('enough')
  expect(warn).not.toHaveBeenCalled()
})

test('a scan that could not judge a monitor fails, unless its caller reads the notes', async () => {
  const monitors = [
    {
      name: 'supply',
      address: `0x${'1'.repeat(40)}`,
      view: 'function totalSupply() view returns (uint256)',
      when: { result: { above: 1 } },
    },
  ]
  const input = { kind: 'file', path: 'nomad-sample' } as const
  await expect(Array.fromAsync(scan(input, { monitors }))).rejects.toMatchObject({ code: 'WINDLASS_SCAN_INCOMPLETE' })
  await expect(Array.fromAsync(scan(input, { monitors, onNote() {} }))).resolves.toBeInstanceOf(Array)
})

test('the mistakes of a script without types are named', async () => {
  const chain = { facts: 'evm', nodes: { a: 'http://127.0.0.1:1' } }
  await expect(readFacts({ ...chain, nodes: { a: undefined as never } })).rejects.toThrow('a has no valid address')
  await expect(readFacts({ ...chain, facts: 'comet' })).rejects.toMatchObject({
    hint: expect.stringContaining('cometbft'),
  })
  await expect(isBack(chain, 'a', { timeoutMs: Number.NaN })).rejects.toThrow('`timeoutMs` is not a number')
  await expect(scan('nomad-sample' as never).next()).rejects.toThrow('no known `kind`')
  await expect(isBack(chain, 'a', { timeout: 1 } as never)).rejects.toThrow('`timeout` is unknown')
  const verdict = { answer: 'yes', baseline: { power: 1 } }
  await expect(isBack(chain, 'a', { baseline: verdict as never })).rejects.toThrow('not the baseline of a node')
  const misspelt = scan({ kind: 'file', path: 'nomad-sample' }, { monitor: [] } as never)
  await expect(misspelt.next()).rejects.toThrow('`monitor` is unknown')
})

test('a misspelt option is not answered with the keys of a stack file', async () => {
  const chain = { facts: 'evm', nodes: { a: 'env:NODE' }, references: 'env:OTHER' }
  await expect(readFacts(chain)).rejects.toMatchObject({
    message: '--references: unknown key.',
    hint: '`windlass verify --help` lists the options.',
  })
})
