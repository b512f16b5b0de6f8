import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parseDocument } from 'yaml'
import { Place } from './harness/place.ts'

test('the first stack file of the README starts', async () => {
  await using place = await Place.make()
  const [, text = ''] =
    /^```yaml\n(.*?)^```$/ms.exec(readFileSync(new URL('../README.md', import.meta.url), 'utf8')) ?? []
  const stack = parseDocument(text)
  const { p2p, rpc, metrics, api } = place.ports
  stack.setIn(['components', 'node', 'ports'], { p2p, rpc, ws: rpc + 1, metrics })
  stack.setIn(['components', 'detector', 'ports'], { api })
  place.write('windlass.yaml', String(stack))
  expect((await place.done(['up', '--detach'])).stdout).toContain('all gates passed')
})
