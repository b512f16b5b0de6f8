import { expect, test } from 'vitest'
import { answers, opened } from '../testing/api-server.ts'
import { createObject, readIfAllowed } from './api/live/collection.ts'
import { rememberRefusals } from './open-cluster.ts'

const request = { path: '/api/v1/nodes/one', signal: new AbortController().signal }

test('a forbidden read is repeated only after permissions have changed', async () => {
  await using api = await opened([answers(403, {}), answers(200, {})])
  const connection = rememberRefusals(api.connection)
  const read = () => readIfAllowed({ ...request, connection })
  expect([await read(), await read()]).toEqual(['forbidden', 'forbidden'])
  await createObject(connection, '/apis/rbac.authorization.k8s.io/v1/clusterroles', {}, { signal: request.signal })
  expect(await read()).toEqual({})
})

test('the refusal of a read that was allowed before is not remembered', async () => {
  await using api = await opened([answers(200, {}), answers(403, {}), answers(200, {})])
  const connection = rememberRefusals(api.connection)
  const read = () => readIfAllowed({ ...request, connection })
  expect([await read(), await read(), await read()]).toEqual([{}, 'forbidden', {}])
})
