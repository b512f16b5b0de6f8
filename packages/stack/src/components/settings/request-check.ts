import { hasOneMethod, requestFields, valueSchema } from '@windlass/interfaces/chain-requests'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { portNameSchema } from '../name.ts'
import { secretSourceSchema } from './secret.ts'

/** Commands send the requests themselves, so they cannot use the secrets of a cluster. */
const [fromVariable, fromFile, , , literal] = secretSourceSchema.options
const prefix = z.string().optional().describe('Text before the secret, such as "Bearer "')

const headerSchema = z
  .union([
    z.string().regex(/^[ -~]*$/, 'expected one line of ASCII text'),
    z.discriminatedUnion('from', [
      fromVariable.extend({ prefix }),
      fromFile.extend({ prefix }),
      literal.extend({ prefix }),
    ]),
  ])
  .meta({ id: 'checkHeader', description: 'Text, or a secret from env or file' })

const expectationSchema = z
  .strictObject({
    status: z.int().min(200).max(599).optional().describe('Status of the response; any 2xx by default'),
    text: z.string().min(1).optional().describe('Text that the body must contain'),
    field: valueSchema.optional().describe('Path to a JSON field that must exist; `result` by default for `rpc`'),
    equals: z
      .union([z.string().min(1), z.number(), z.boolean()])
      .optional()
      .describe('Value that `field` must have'),
  })
  .refine(({ field, equals }) => equals === undefined || field !== undefined, {
    path: ['equals'],
    message: 'needs `field`, the path to the value',
  })
  .meta({ id: 'expectation', description: 'What the response must be' })

const credentialHeader = /^(authorization|proxy-authorization|x-api-key)$/i

function checkSchema<Port extends z.ZodType>(port: Port) {
  return z
    .strictObject({
      ...requestFields,
      port: port.optional(),
      body: z.string().optional().describe('Body of `post` as text, instead of `params`'),
      headers: z
        .record(z.string().regex(/^[\w-]+$/, 'expected the name of a header'), headerSchema)
        .optional()
        .describe('Headers by name'),
      harmless: z.boolean().optional().describe('Declares that the request changes nothing; `post` and `rpc` need it'),
      expect: expectationSchema.optional(),
    })
    .refine(hasOneMethod, 'expected one of get, post and rpc')
    .superRefine(({ get, post, rpc, params, body, harmless, headers = {} }, context) => {
      const refuse = (path: string[], message: string) => context.addIssue({ code: 'custom', path, message })
      if ((post ?? rpc) !== undefined && !harmless)
        refuse(
          [post ? 'post' : 'rpc'],
          'is sent again and again, so it must change nothing; declare that with `harmless: true`',
        )
      if (/[^!-~]/.test(get ?? post ?? '')) refuse([get ? 'get' : 'post'], 'expected a percent-encoded path')
      if (get !== undefined && params !== undefined)
        refuse(['params'], 'is for `post` and `rpc`; put a query into the path')
      if (body !== undefined && (post === undefined || params !== undefined))
        refuse(['body'], 'is for a `post` without `params`')
      for (const [name, value] of Object.entries(headers))
        if (credentialHeader.test(name) && typeof value === 'string')
          refuse(
            ['headers', name],
            'would be stored with the release; name its source, as in `{from: env, variable: TOKEN}`',
          )
    })
}

const mostChecks = 10

function listSchema<Check extends z.ZodType>(check: Check) {
  return z.union([z.array(check).max(mostChecks), z.literal(false)])
}

const ownCheckSchema = checkSchema(
  portNameSchema.describe('Name of the port; by default that of the route, or else the main one'),
).meta({ id: 'check' })

const composeCheckSchema = checkSchema(
  tcpPortSchema.describe('Port in the container; by default that of the route, or else the first published one'),
).meta({ id: 'composeCheck' })

export const checksSchema = listSchema(ownCheckSchema)
  .optional()
  .describe('Requests that show whether it works; false switches off all test requests to it')

const adoptedCheckSchema = checkSchema(
  z
    .union([z.string().min(1), tcpPortSchema])
    .describe('Name or number of a port of the Service; by default that of the route, or else the first one'),
).meta({ id: 'adoptedCheck' })

export const adoptedChecksSchema = z
  .union([z.record(z.string().min(1), listSchema(adoptedCheckSchema)), z.literal(false)])
  .optional()
  .describe('By Service or workload: requests that show whether it works; false switches off all test requests')

export const composeChecksSchema = z
  .record(z.string().min(1), listSchema(composeCheckSchema))
  .optional()
  .describe('By service: requests that show whether it works; false switches off all test requests to it')

/** A request with the response that a working component gives. */
export type RequestCheck = z.infer<typeof adoptedCheckSchema>

export const testPodSchema = z
  .boolean()
  .optional()
  .describe('On Kubernetes: whether a new version is tested in a pod without clients before its rollout; true')
