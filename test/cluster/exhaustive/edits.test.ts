import { hash } from 'node:crypto'
import { test } from 'vitest'
import { testSeed } from '../../../packages/interfaces/testing/generated-inputs.ts'
import { playInCloud } from '../../support/edits/cloud.ts'
import { clusterProject } from '../../support/edits/cluster-project.ts'
import { playEdits } from '../../support/edits/play.ts'
import type { Edit } from '../../support/edits/table.ts'

/** Most of the time goes into waiting for pods, so two namespaces share the table. A third would starve Traefik on two cores. */
const parts = [0, 1]
const sampleSize = 6

/** Returns a sample that depends on `SEED`, unless `EDITS` has chosen the edits. */
function sampleOf(edits: readonly Edit[]): readonly Edit[] {
  if (process.env['EDITS']) return edits
  const keyOf = ({ name }: Edit) => hash('sha256', `${testSeed()} ${name}`)
  return edits.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b), 'en')).slice(0, sampleSize)
}

test('no edit in a cluster fails a request', { timeout: 7_200_000 }, async (context) => {
  await Promise.all(
    parts.map(async (part) => {
      await using project = await clusterProject()
      const isInPart = (_: Edit, index: number) => index % parts.length === part
      await playEdits(context, project, (edit, _, edits) => sampleOf(edits).filter(isInPart).includes(edit))
    }),
  )
})

// Each part plays one round of two releases. `SEED` chooses the edits of the second.
test('in a cloud, good releases survive an eviction each', { timeout: 3_600_000 }, async (context) => {
  await Promise.all(parts.map((round) => playInCloud(context, [round])))
})
