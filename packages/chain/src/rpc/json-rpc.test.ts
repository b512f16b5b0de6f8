import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { turnMs } from '../turn-time.ts'
import { createJsonRpc, maxBatchCalls } from './server/json-rpc.ts'
import { plainRpcMethod, RpcError, rpcMethod, serverError } from './server/rpc-method.ts'

const failures: { error: unknown; method: string }[] = []
const calls: { method: string; errorCode: number | undefined }[] = []

const rpc = createJsonRpc(
  [
    plainRpcMethod('seven', 'Returns 7.', () => 7),
    plainRpcMethod('long', 'Returns much.', () => 'x'.repeat(13_000_000)),
    plainRpcMethod('nothing', 'Finds nothing.', () => undefined),
    rpcMethod('add', 'Adds.', { left: z.number(), right: z.number().default(1) }, ({ left, right }) => left + right),
    plainRpcMethod('refuse', 'Has no answer.', () => {
      throw serverError('nonce too low')
    }),
    plainRpcMethod('revert', 'Reverts.', () => {
      throw new RpcError(3, 'execution reverted', '0xdead')
    }),
    plainRpcMethod('break', 'Fails.', () => {
      throw new Error('a secret path')
    }),
  ],
  ({ method, errorCode }) => calls.push({ method, errorCode }),
  (error, method) => failures.push({ error, method }),
)

async function answer(request: unknown): Promise<unknown> {
  const text = await rpc.read(typeof request === 'string' ? request : JSON.stringify(request)).answer()
  return text === undefined ? undefined : JSON.parse(String(text))
}

function call(method: string, params?: unknown, id: unknown = 1) {
  return { jsonrpc: '2.0', id, method, ...(params !== undefined && { params }) }
}

describe('a JSON-RPC call', () => {
  test.each([1, 'one', 0, '', null])('is answered under its id %j', async (id) => {
    expect(await answer(call('seven', [], id))).toEqual({ jsonrpc: '2.0', id, result: 7 })
  })

  test('can omit its parameters', async () => {
    expect(await answer(call('seven'))).toMatchObject({ result: 7 })
    expect(await answer(call('add', [2]))).toMatchObject({ result: 3 })
    expect(await answer(call('add', [2, null]))).toMatchObject({ result: 3 })
  })

  test('without a result is answered with null', async () => {
    expect(await answer(call('nothing'))).toEqual({ jsonrpc: '2.0', id: 1, result: null })
  })

  test.each([
    ['invalid JSON', '{"jsonrpc"', { id: null, error: { code: -32700 } }],
    ['a value that is not an object', 7, { id: null, error: { code: -32600 } }],
    ['another version', { ...call('seven'), jsonrpc: '1.0' }, { id: 1, error: { code: -32600 } }],
    ['an id that is an object', { ...call('seven'), id: {} }, { id: null, error: { code: -32600 } }],
    ['an unknown method', call('mine'), { id: 1, error: { code: -32601, message: expect.stringContaining('mine') } }],
    [
      'a missing parameter',
      call('add', []),
      { error: { code: -32602, message: 'missing value for required argument 0' } },
    ],
    [
      'a wrong parameter',
      call('add', ['2']),
      { error: { code: -32602, message: expect.stringContaining('invalid argument 0: ') } },
    ],
    [
      'too many parameters',
      call('add', [1, 2, 3]),
      { error: { code: -32602, message: 'too many arguments, want at most 2' } },
    ],
    ['parameters by name', call('add', { left: 1 }), { error: { code: -32602 } }],
    ['an error of the method', call('refuse'), { error: { code: -32000, message: 'nonce too low' } }],
    ['a reverted contract call', call('revert'), { error: { code: 3, message: 'execution reverted', data: '0xdead' } }],
  ])('is refused for %s', async (_, request, expected) => {
    expect(await answer(request)).toMatchObject({ jsonrpc: '2.0', ...expected })
  })

  test('hides the details of an internal error and reports them to the node', async () => {
    expect(await answer(call('break'))).toEqual({
      jsonrpc: '2.0',
      id: 1,
      error: { code: -32603, message: 'internal error: see the log of the node' },
    })
    expect(failures).toEqual([{ error: new Error('a secret path'), method: 'break' }])
  })

  test('is reported with its result; an unknown method is reported without its name', async () => {
    calls.length = 0
    await answer([call('seven'), call('refuse'), call('mine')])
    expect(calls).toEqual([
      { method: 'seven', errorCode: undefined },
      { method: 'refuse', errorCode: -32000 },
      { method: 'unknown', errorCode: -32601 },
    ])
  })
})

test.each([
  ['other clients', 'one'],
  ['its own client', 'many'],
])('a call waits for few long calls of %s', async (_, client) => {
  // On a busy machine, real turns also end while nothing computes.
  let nowMs = performance.now()
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => clock.mockRestore())
  const begun: string[] = []
  const computing = createJsonRpc(
    [
      rpcMethod('eth_call', 'Computes for longer than a turn.', { name: z.string() }, ({ name }) => {
        begun.push(name)
        nowMs += 2 * turnMs
      }),
    ],
    () => {},
    () => {},
  )
  const callOf = (client: string, name: string) =>
    computing.read(JSON.stringify(call('eth_call', [name]))).answer({ client })
  await Promise.all([...Array.from({ length: 10 }, (_, index) => callOf('many', `${index}`)), callOf(client, 'last')])
  expect(begun.indexOf('last')).toBeLessThan(3)
  expect(begun.indexOf('1')).toBeLessThan(3)
})

describe('a batch', () => {
  test('is answered call by call, including invalid ones', async () => {
    expect(await answer([call('seven', [], 'a'), 1, call('add', [1, 1], 'b')])).toEqual([
      { jsonrpc: '2.0', id: 'a', result: 7 },
      { jsonrpc: '2.0', id: null, error: { code: -32600, message: 'invalid request' } },
      { jsonrpc: '2.0', id: 'b', result: 2 },
    ])
  })

  test('has no answers for notifications', async () => {
    const notification = { jsonrpc: '2.0', method: 'seven' }
    expect(await answer([notification, call('seven')])).toEqual([{ jsonrpc: '2.0', id: 1, result: 7 }])
    expect(await answer([notification, notification])).toBeUndefined()
    expect(await answer(notification)).toBeUndefined()
  })

  test('gets errors for the remaining calls once the response has its maximum length', async () => {
    const answers = await answer([
      call('long'),
      call('long'),
      { jsonrpc: '2.0', method: 'seven' },
      call('seven', [], 3),
    ])
    expect(answers).toMatchObject([
      { id: 1 },
      { id: 1 },
      { id: 3, error: { code: -32003, message: 'response too large' } },
    ])
  })

  test('is refused if it is empty or too large', async () => {
    expect(await answer([])).toMatchObject({ id: null, error: { code: -32600, message: 'empty batch' } })
    const large = Array(maxBatchCalls + 1).fill(call('seven'))
    expect(await answer(large)).toMatchObject({ id: null, error: { code: -32600 } })
  })
})
