import { healthPaths } from '@windlass/interfaces/health'
import { trafficConfigSchema } from '@windlass/interfaces/traffic-config'

const metricsProbe = (path: string) => ({ port: 'metrics', path })

/** Settings of the traffic generator that the description controls; the target sets the rest. */
export const trafficSettingsSchema = trafficConfigSchema.omit({
  name: true,
  dataDir: true,
  listenHost: true,
  metricsPort: true,
  urls: true,
})

/** Programs included in Windlass: the kind of component that runs each, the repository of its image, and its defaults. */
export const builtinPrograms = {
  'builtin:chain': { kind: 'chain', repository: 'windlass-node', defaults: {} },
  'builtin:detect': { kind: 'detector', repository: 'windlass-detector', defaults: {} },
  'builtin:watcher': { kind: 'watcher', repository: 'windlass-watcher', defaults: {} },
  'builtin:traffic': {
    kind: 'service',
    repository: 'windlass-traffic',
    defaults: {
      ports: { metrics: 9190 },
      metrics: { port: 'metrics', path: '/metrics' },
      probes: {
        startup: metricsProbe(healthPaths.startup),
        ready: metricsProbe(healthPaths.ready),
        live: metricsProbe(healthPaths.live),
      },
    },
  },
} as const

export type BuiltinProgram = keyof typeof builtinPrograms

export function isBuiltinProgram(image: unknown): image is BuiltinProgram {
  return typeof image === 'string' && Object.hasOwn(builtinPrograms, image)
}

/** Whether an image is the path of a program: a file for Node.js, or an executable that begins with `./`, `../` or `/`. */
export function isProgramFile(image: string): boolean {
  return /^\.{0,2}\/|\.[cm]?[jt]s$/.test(image)
}
