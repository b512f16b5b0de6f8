import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { dnsLabelSchema, labelsSchema, objectNameSchema, urlPathSchema } from './name.ts'
import { cidrSchema } from './settings/egress.ts'
import { placementFields } from './settings/placement.ts'
import { secretSourceSchema } from './settings/secret.ts'

const routeSchema = z.strictObject({
  path: urlPathSchema.default('/'),
  component: z.string().describe('Component that serves the path'),
  service: z
    .string()
    .min(1)
    .optional()
    .describe(
      'For a compose project: its service, or one of its `chains`; for a chart with several Services: the name of one',
    ),
  port: z
    .union([z.string(), tcpPortSchema])
    .describe(
      'Name of its port; for a compose service, the number in its container; for a chart, the name or number in its Service',
    ),
  stripPrefix: z.boolean().optional().describe('Whether the component gets requests without `path`: /rpc/x as /x'),
})

const tlsSchema = z
  .union([
    z.strictObject({ secret: objectNameSchema.describe('Secret that contains the certificate') }),
    z.strictObject({ issuer: objectNameSchema.describe('ClusterIssuer of cert-manager that issues the certificate') }),
    z.strictObject({
      acme: z
        .strictObject({
          email: z.email().optional().describe('Where the authority sends notices'),
          directory: z
            .url({ protocol: /^https$/ })
            .optional()
            .describe("Directory of the authority; Let's Encrypt by default"),
          roots: z.string().min(1).optional().describe('File with the root certificates of a private authority'),
        })
        .describe('On one machine: Caddy gets and renews the certificate'),
    }),
  ])
  .meta({ id: 'tls', description: 'Where the certificate comes from' })

const domainSchema = z
  .string()
  .regex(
    /^localhost$|^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])$/,
    'expected a domain name',
  )
  .max(253)
  .describe('Domain name')

const originSchema = z
  .string()
  .regex(
    /^(\*|[a-z][a-z0-9+.-]*:\/\/([a-z0-9*.-]+|\[[0-9a-f:]+\])(:\d+)?)$/,
    'expected an origin: https://wallet.example.com',
  )

export const ingressSchema = z
  .strictObject({
    kind: z.literal('ingress').describe('Access from outside the cluster or the machine'),
    ...placementFields('edge'),
    form: z.enum(['ingress', 'gateway']).default('ingress').describe('Ingress objects, or those of the Gateway API'),
    class: objectNameSchema
      .optional()
      .describe(
        'Ingress class or gateway class; defaults to `nginx`, whose ingress controller is no longer maintained',
      ),
    controller: z
      .strictObject({
        kind: z
          .enum(['nginx', 'traefik'])
          .default('nginx')
          .describe('Controller whose annotations and objects express the limits'),
        namespace: dnsLabelSchema.default('ingress-nginx').describe('Namespace of its pods'),
        labels: labelsSchema.optional().describe('Labels of its pods; defaults to those of its Helm chart'),
        addresses: z
          .array(cidrSchema)
          .default([])
          .describe('Address ranges that it calls from, if it runs on the host network or outside the cluster'),
        middlewares: z
          .boolean()
          .default(true)
          .describe("Whether the cluster supports Traefik's Middleware objects, which express the limits"),
      })
      .prefault({})
      .describe('The ingress controller; its pods may call the components'),
    host: domainSchema,
    tls: tlsSchema.optional(),
    listen: z
      .strictObject({
        address: z.union([z.ipv4(), z.ipv6()]).optional(),
        http: tcpPortSchema.optional(),
        https: tcpPortSchema.optional(),
      })
      .optional()
      .describe('On one machine: where Caddy listens; by default on all addresses, with the ports 80 and 443'),
    loadTest: z.boolean().optional().describe('Whether `windlass load-test` may send requests; not unless it is set'),
    rateLimitPerSecond: z.int().min(1).default(100).describe('Requests per second for each client'),
    connectionsPerClient: z.int().min(1).default(50).describe('Open connections for each client'),
    origins: z.array(originSchema).default([]).describe('Origins that browsers may call from'),
    basicAuth: secretSourceSchema.optional().describe('Users and password hashes, in htpasswd format'),
    healthChecks: z
      .boolean()
      .optional()
      .describe('On one machine: pass over replicas that are down, and with a watcher wrong nodes; on by default'),
    graceful: z
      .boolean()
      .optional()
      .describe(
        'On one machine: reload without a restart, keep a browser on one version, and close idle connections to replicas; on by default',
      ),
    balancing: z
      .enum(['round-robin', 'ewma', 'sticky', 'client-address'])
      .default('round-robin')
      .describe(
        'How replicas are chosen: in turn, by lowest recent latency, by a cookie that lasts 3 hours, or by the address of the client',
      ),
    routes: z.array(routeSchema).min(1, 'expected at least one route').describe('Component for each path'),
  })
  .meta({ id: 'ingress' })
