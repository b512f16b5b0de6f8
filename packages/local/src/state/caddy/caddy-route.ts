import { z } from 'zod'

/** The fields of a route in Caddy's configuration that Windlass reads back. The last handler is the proxy, if there is one. */
export const caddyRouteSchema = z.looseObject({
  match: z.array(z.looseObject({ host: z.array(z.string()), path: z.array(z.string()) })).optional(),
  handle: z.array(
    z.looseObject({
      handler: z.string(),
      strip_path_prefix: z.string().optional(),
      upstreams: z.array(z.looseObject({ dial: z.string() })).optional(),
      headers: z
        .looseObject({ request: z.looseObject({ set: z.looseObject({ Host: z.array(z.string()) }) }) })
        .optional(),
    }),
  ),
})

export type CaddyRoute = z.infer<typeof caddyRouteSchema>
