import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, test } from 'vitest'
import { findContainerRuntime } from '../../../packages/local/src/processes/container-runtime.ts'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { nodeChain, nodeKey, nodeProgram, validatorKey } from '../../audit/programs.ts'
import { Place } from '../../support/harness/place.ts'

test('a silent engine is noted, a node with a copied key stays stopped, and it returns with its files', async (context) => {
  const image = runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
  const runtime = findContainerRuntime('The test runs a container')
  const engine = (...words: string[]) => execFileSync(runtime, words, { encoding: 'utf8' }).trim()
  await using place = await Place.make({ ownProcess: true })
  const serviceWith = (name: string, key: string) => {
    mkdirSync(join(place.directory, name))
    place.write(`${name}/key`, key)
    return { image, command: ['node', '--eval', nodeProgram], volumes: [`./${name}:/data`] }
  }
  const services = { validator: serviceWith('validator', validatorKey), node: serviceWith('node', nodeKey) }
  const chains = {
    validator: { ...nodeChain, services: ['validator'], signs: true },
    node: { ...nodeChain, services: ['node'], signs: false },
  }
  place.write('compose.yaml', JSON.stringify({ services }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { all: { kind: 'compose', chains } } }))
  await place.done(['up', '--detach'])
  const name = `${basename(place.directory).toLowerCase()}-node-1`
  const running = () => engine('ps', '--quiet', `--filter=name=${name}`)
  const id = running()
  engine('exec', id, 'touch', '/outside-the-mounts')

  mkdirSync(join(place.directory, 'broken'))
  writeFileSync(join(place.directory, 'broken', runtime), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  const environment = { PATH: `${join(place.directory, 'broken')}:${process.env['PATH']}` }
  expect((await place.done(['health'], { environment })).stdout).toContain(
    'a second instance of a node would not be seen',
  )

  place.write('node/key', validatorKey)
  const { verdict } = JSON.parse((await place.run(['restart', 'node', '--json'])).stdout)
  expect(verdict.cause.kind).toBe('key-shared')
  expect(spawnSync(runtime, ['start', name]).status).not.toBe(0)
  // Only Docker can refuse this start.
  spawnSync(runtime, ['start', id])
  await expect.poll(running).toBe('')

  place.write('node/key', nodeKey)
  await place.done(['start', 'node', '--accept-double-signing'])
  expect(engine('exec', name, 'ls', '/')).toContain('outside-the-mounts')
})
