import { expect, test } from 'vitest'
import { componentSchemas } from '../component.ts'
import { evictionNotes, standbyNotes } from './detector-notes.ts'

function stackWith(detector: object, cacheConfig: object = {}) {
  const sources = [{ kind: 'kafka', component: 'kafka' }]
  const consumer = componentSchemas.detector.parse({ kind: 'detector', role: 'consumer', sources, ...detector })
  return { components: { consumer, redis: componentSchemas.cache.parse({ kind: 'cache', config: cacheConfig }) } }
}

test('notes a cache that evicts every key only if a detector uses it', () => {
  expect(evictionNotes(stackWith({ cache: 'redis' }))).toEqual([
    expect.stringContaining('components.redis.config.eviction'),
  ])
  expect(evictionNotes(stackWith({ cache: 'redis' }, { eviction: 'volatile-lru' }))).toEqual([])
  expect(evictionNotes(stackWith({}))).toEqual([])
})

test.each([
  [{ replicas: 4 }, 1],
  [{ replicas: 1 }, 0],
  [{ replicas: 4, role: 'api' }, 0],
  [{ replicas: 4, config: { parallelScoring: true } }, 0],
])('notes consumers that only stand by: %j', (detector, notes) => {
  expect(standbyNotes(stackWith(detector), 'consumer')).toHaveLength(notes)
})
