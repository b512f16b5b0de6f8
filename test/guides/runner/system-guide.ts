import { expect } from 'vitest'
import { freePort } from '../../../packages/interfaces/testing/free-ports.ts'
import { kubectl } from '../../cluster/harness/kubectl.ts'
import { clusterPlaceholders } from './cluster-placeholders.ts'
import { Reader, readGuide } from './reader.ts'
import type { Step } from './steps.ts'

/** The section with which the guide of each system opens. */
export const laptopSection = 'Five minutes on a laptop'
export const productionSection = 'Go to production'

const addOns = {
  YOUR_TRAEFIK_NAMESPACE: 'ingress',
  YOUR_TRAEFIK_LABEL: 'app: traefik',
  YOUR_MONITORING_NAMESPACE: 'monitoring',
}

/** Reads the steps of a system's guide that need a cluster. */
export function clusterSteps(page: string, placeholders: Readonly<Record<string, string>>): readonly Step[] {
  // The test cluster pulls every image from its own registry, and no test may contact another.
  const mirror = { 'windlass preflight': `windlass preflight --mirror '*=http://${process.env['REGISTRY']}'` }
  return readGuide(page, { ...placeholders, ...addOns, ...mirror }).filter(({ section }) => section !== laptopSection)
}

/** Follows the guide of a reference system on the cluster. Prometheus must be quiet before the given section, and `tryMore` runs then. */
export async function followSystemGuide(
  page: string,
  quietBefore: string,
  tryMore?: (reader: Reader) => Promise<void>,
): Promise<void> {
  const placeholders = await clusterPlaceholders()
  // Another guide may forward Prometheus at the same time.
  const port = await freePort()
  const forward = { '9090:9090': `${port}:9090`, '127.0.0.1:9090': `127.0.0.1:${port}` }
  const steps = clusterSteps(page, { ...placeholders, ...forward }).filter(
    ({ section }) => section !== productionSection,
  )
  const split = steps.findIndex(({ section }) => section === quietBefore)
  expect(split).toBeGreaterThan(0)
  const reader = new Reader()
  await reader.follow(steps.slice(0, split))
  await expectNoAlerts(placeholders.YOUR_NAMESPACE)
  await tryMore?.(reader)
  await reader.follow(steps.slice(split))
}

interface RuleGroup {
  readonly file: string
  readonly rules: readonly { readonly name: string; readonly state: string; readonly health: string }[]
}

/** Waits until Prometheus has evaluated every alert of the namespace, and none is pending or firing. */
async function expectNoAlerts(namespace: string): Promise<void> {
  const address = await kubectl('monitoring', 'get', 'service/prometheus', '-o', 'jsonpath={.spec.clusterIP}')
  const activeAlerts = async () => {
    const response = await fetch(`http://${address}:9090/api/v1/rules?type=alert`)
    const { data } = (await response.json()) as { data: { groups: RuleGroup[] } }
    const rules = data.groups.filter(({ file }) => file.includes(namespace)).flatMap((group) => group.rules)
    expect(rules).not.toEqual([])
    return rules.filter(({ state, health }) => state !== 'inactive' || health !== 'ok').map(({ name }) => name)
  }
  await expect.poll(activeAlerts, { timeout: 360_000, interval: 5_000 }).toEqual([])
}
