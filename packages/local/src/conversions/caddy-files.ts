import { CodedError } from '@windlass/errors/coded-error'
import { writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { upstreamPortsOf } from '../state/caddy/upstream-gate.ts'
import { readWrittenConfig, routesOf, withAdditions } from '../state/caddy/written-config.ts'
import { type DesiredSet, readDesiredSets } from '../state/desired-set.ts'

/* Up to 0.4.0, Caddy's configuration was written without the additions, so its routes cannot follow a replica to its spare slot. */

function convertedFileOf(set: DesiredSet | undefined): ReturnType<typeof readWrittenConfig> {
  const written = readWrittenConfig(set)
  const config = withAdditions(written?.config)
  return written && config !== written.config ? { ...written, config } : undefined
}

/** Makes the additions to the file of a Caddy that is about to restart. */
export function convertCaddyFile(set: DesiredSet | undefined): void {
  const converted = convertedFileOf(set)
  if (converted) writeFileAtomic(converted.path, JSON.stringify(converted.config, null, 2), { durable: true })
}

/** Throws `LOCAL_NOT_SIDE_BY_SIDE` if such a Caddy routes to one of the ports of a component. */
export function requireConvertedCaddy(home: Home, component: string, ports: readonly number[]): void {
  const isCaller = (set: DesiredSet) =>
    routesOf(set)
      .flatMap(upstreamPortsOf)
      .some((port) => ports.includes(port))
  const caddy = readDesiredSets(home).find((set) => convertedFileOf(set) && isCaller(set))?.component
  if (caddy === undefined) return
  throw new CodedError(
    'LOCAL_NOT_SIDE_BY_SIDE',
    `Nothing was changed: an earlier version of Windlass has started ${caddy}, so it cannot follow ${component} to another port.`,
    { hint: `Run \`windlass restart ${caddy}\`, and deploy again.` },
  )
}
