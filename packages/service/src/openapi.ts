import type { FastifyInstance, RouteOptions } from 'fastify'
import { z } from 'zod'

/** The description of a route in the OpenAPI document. */
export interface RouteDescription {
  readonly summary: string
  readonly params?: z.ZodObject
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  /** The body of a successful response. */
  readonly answer: z.ZodType
}

type Operation = Readonly<Record<string, unknown>>

/** Serves an OpenAPI document of the routes that are added after this call with a `description` in their `config`. */
export function addOpenApiRoute(
  app: FastifyInstance,
  options: { readonly path: string; readonly title: string; readonly version: string },
): void {
  const { path, title, version } = options
  const paths: Record<string, Record<string, Operation>> = {}
  app.addHook('onRoute', (route) => {
    const description = route.config?.description
    if (description === undefined) return
    const name = route.url.replaceAll(/:(\w+)/g, '{$1}')
    for (const method of [route.method].flat())
      if (method !== 'HEAD') paths[name] = { ...paths[name], [method.toLowerCase()]: operationOf(description, route) }
  })
  app.get(path, { config: { role: 'reader' } }, () => ({
    openapi: '3.1.0',
    info: { title, version },
    paths,
    components: { securitySchemes: { apiKey: { type: 'http', scheme: 'bearer' } } },
  }))
}

function operationOf(description: RouteDescription, { config }: RouteOptions): Operation {
  const { summary, params, query, body, answer } = description
  const parameters = [...parametersOf(params, 'path'), ...parametersOf(query, 'query')]
  return {
    summary,
    parameters: parameters.length > 0 ? parameters : undefined,
    requestBody: body && { required: true, content: jsonOf(body, 'input') },
    responses: {
      200: { description: 'Done', content: jsonOf(answer, 'output') },
      default: { description: 'An error', content: jsonOf(errorSchema, 'output') },
    },
    security: [{ apiKey: [] }, {}],
    'x-role': config?.role ?? 'admin',
  }
}

/** The body of every error response. */
const errorSchema = z.object({ code: z.string(), message: z.string(), hint: z.string().optional() })
export type HttpErrorBody = z.infer<typeof errorSchema>

function parametersOf(schema: z.ZodObject | undefined, place: 'path' | 'query'): Operation[] {
  return Object.entries(schema?.shape ?? {}).map(([name, field]) => ({
    name,
    in: place,
    required: place === 'path',
    schema: schemaOf(field as z.ZodType, 'input'),
  }))
}

function jsonOf(schema: z.ZodType, io: 'input' | 'output'): Operation {
  return { 'application/json': { schema: schemaOf(schema, io) } }
}

function schemaOf(schema: z.ZodType, io: 'input' | 'output'): Operation {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { io, unrepresentable: 'any' })
  return json
}
