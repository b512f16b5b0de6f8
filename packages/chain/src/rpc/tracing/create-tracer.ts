import { bytesToUnprefixedHex } from '@ethereumjs/util'
import { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { precompileAddresses } from '../../ledger/precompiles.ts'
import { goTypeOf, goTypes, issueText, wrongType } from '../json/json-schema.ts'
import { serverError } from '../server/rpc-method.ts'
import { callTracer, callTracerOptionsSchema } from './call-tracer.ts'
import { flatCallTracer, flatCallTracerOptionsSchema } from './flat-call-tracer.ts'
import { preimageTracer } from './preimage-tracer.ts'
import { prestateTracer, prestateTracerOptionsSchema } from './prestate-tracer.ts'
import { structLogOptionsSchema, structLogTracer } from './struct-log-tracer.ts'
import type { Tracer } from './tracer.ts'
import { userOperationTracer, userOperationTracerOptionsSchema } from './user-operation-tracer.ts'

/** Selects and configures a tracer. Without a name, every instruction is listed. */
export const traceOptionsSchema = z.object(
  {
    ...structLogOptionsSchema.shape,
    tracer: z.string().nullish(),
    tracerConfig: z.unknown().optional(),
    /** Timeout for the trace of one transaction, for example `500ms` or `5s`. */
    timeout: z.string().nullish(),
  },
  { error: wrongType('tracers.TraceConfig') },
)

export type TraceOptions = z.output<typeof traceOptionsSchema>

const muxGoType = 'map[string]json.RawMessage'
const muxTracerOptionsSchema = z
  .record(z.string(), z.unknown(), { error: wrongType(muxGoType) })
  .register(goTypes, { name: muxGoType })

const tracers: Readonly<Record<string, (config: unknown) => Tracer>> = {
  callTracer: (config) => callTracer(read(callTracerOptionsSchema, config)),
  flatCallTracer: (config) => flatCallTracer(read(flatCallTracerOptionsSchema, config)),
  prestateTracer: (config) => prestateTracer(read(prestateTracerOptionsSchema, config)),
  erc7562Tracer: (config) => userOperationTracer(read(userOperationTracerOptionsSchema, config)),
  '4byteTracer': () => selectorTracer(),
  keccak256PreimageTracer: () => preimageTracer(),
  noopTracer: () => ({ report: () => ({}) }),
  muxTracer: (config) => muxTracer(read(muxTracerOptionsSchema, config)),
}

export function createTracer({ tracer, tracerConfig, timeout: _, ...options }: TraceOptions): Tracer {
  return tracer ? namedTracer(tracer, tracerConfig) : structLogTracer(options)
}

function namedTracer(name: string, config: unknown): Tracer {
  const create = Object.hasOwn(tracers, name) ? tracers[name] : undefined
  if (create !== undefined) return create(config)
  const choice = `use one of ${Object.keys(tracers).join(', ')}`
  throw serverError(
    /^\w*$/.test(name)
      ? `tracer ${name.slice(0, 100)} not found: ${choice}`
      : `tracers written in JavaScript are not supported: ${choice}, or none to get every instruction`,
  )
}

/** Parses the options of a tracer. The errors are those of go-ethereum. */
function read<Schema extends z.ZodType>(schema: Schema, config: unknown): z.output<Schema> {
  const { success, data, error } = schema.safeParse(config ?? {})
  if (success) return data
  const [issue] = error.issues
  throw serverError(issue === undefined ? 'invalid options' : issueText(issue, goTypeOf(schema)))
}

/** Counts the calls of each function by its selector and the length of its arguments. */
function selectorTracer(): Tracer {
  const counts: Record<string, number> = {}
  let precompiles: ReadonlySet<string> = new Set()
  return {
    begin({ vm }) {
      precompiles = new Set(precompileAddresses(vm.common))
    },
    enter({ type, input, to }) {
      if (input.length < 4 || !type.endsWith('CALL') || precompiles.has(bytesToUnprefixedHex(to.bytes))) return
      const key = `${bytesToHex(input.subarray(0, 4))}-${input.length - 4}`
      counts[key] = (counts[key] ?? 0) + 1
    },
    report: () => counts,
  }
}

/** Runs several tracers at the same time. */
function muxTracer(config: Readonly<Record<string, unknown>>): Tracer {
  const parts = Object.entries(config).map(([name, options]) => [name, namedTracer(name, options)] as const)
  return {
    async begin(start) {
      for (const [, tracer] of parts) await tracer.begin?.(start)
    },
    async enter(frame) {
      for (const [, tracer] of parts) await tracer.enter?.(frame)
    },
    async exit(frame) {
      for (const [, tracer] of parts) await tracer.exit?.(frame)
    },
    async step(step) {
      for (const [, tracer] of parts) await tracer.step?.(step)
    },
    async report(outcome) {
      const reports = parts.map(async ([name, tracer]) => [name, await tracer.report(outcome)] as const)
      return Object.fromEntries(await Promise.all(reports))
    },
  }
}
