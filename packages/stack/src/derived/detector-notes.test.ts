import { expect, test } from 'vitest'
import { componentSchemas } from '../component.ts'
import { standbyNotes } from './detector-notes.ts'

function stackWith(detector: object) {
  const sources = [{ kind: 'kafka', component: 'kafka' }]
  const consumer = componentSchemas.detector.parse({ kind: 'detector', role: 'consumer', sources, ...detector })
  return { components: { consumer } }
}

test.each([
  [{ replicas: 4 }, 1],
  [{ replicas: 1 }, 0],
  [{ replicas: 4, role: 'api' }, 0],
  [{ replicas: 4, config: { parallelScoring: true } }, 0],
])('notes consumers that only stand by: %j', (detector, notes) => {
  expect(standbyNotes(stackWith(detector), 'consumer')).toHaveLength(notes)
})
