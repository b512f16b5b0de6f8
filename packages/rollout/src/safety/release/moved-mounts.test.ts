import { expect, test } from 'vitest'
import { mountsStay } from './moved-mounts.ts'
import type { ReleaseFacts } from './release-facts.ts'

function reportFor(paths: readonly string[], backedUp: readonly string[]) {
  const holderAt = (places: readonly string[]) => ({
    ...{ id: 'db', name: 'db', component: 'db', resource: 'db', signs: 'no' },
    mountPoints: places.map((at) => ({ volume: 'the volume data', at })),
  })
  const volumes = { backedUp: () => backedUp.map((resource) => ({ resource, component: resource })) }
  const situation = { deployed: [holderAt(['/data'])], wanted: [holderAt(paths)] }
  return mountsStay.riskOf({ situation, changeContext: { target: { volumes } } } as unknown as ReleaseFacts)
}

test('a moved mount is a warning, and with a backup an open check', () => {
  const warnings = [expect.stringContaining('the volume data at /var instead of /data')]
  expect(reportFor(['/var'], ['other'])).toEqual({ warnings, unverified: [] })
  expect(reportFor(['/var'], ['db'])).toMatchObject({ warnings, unverified: [{ kind: 'backup', subject: 'db' }] })
})

test('a second path for the same volume is no move', () => {
  expect(reportFor(['/data', '/var'], ['db'])).toEqual({ warnings: [], unverified: [] })
})
