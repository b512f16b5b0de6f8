import { test } from 'vitest'
import { clusterProject } from '../edits/cluster-project.ts'
import { playEdits } from '../edits/play.ts'

test('a sample of the edits fails no request in a cluster', async (context) => {
  await using project = await clusterProject()
  await playEdits(context, project, ({ name }) => name === 'lead the routes to another service')
})
