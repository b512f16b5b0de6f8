import { test } from 'vitest'
import { clusterProject } from '../../support/edits/cluster-project.ts'
import { playEdits } from '../../support/edits/play.ts'

/** Most of the time goes into waiting for pods, so two namespaces share the table. A third would starve Traefik on two cores. */
const parts = [0, 1]

test('no edit in a cluster fails a request', { timeout: 7_200_000 }, async (context) => {
  await Promise.all(
    parts.map(async (part) => {
      await using project = await clusterProject()
      await playEdits(context, project, (_, index) => index % parts.length === part)
    }),
  )
})
