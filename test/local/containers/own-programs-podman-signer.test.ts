import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { engineOf } from '../../support/harness/docker-engine.ts'
import { needsProgram } from '../../support/harness/needs-program.ts'
import { Place } from '../../support/harness/place.ts'

test('under Podman, compose starts no signer that was taken over, whether it runs or is stopped', async (context) => {
  for (const program of ['podman', 'docker-compose']) needsProgram(context, program)
  if (spawnSync('docker', ['ps']).status === 0) context.skip('Windlass would use Docker here')
  const image = runnableImage(context, ['docker.io/library/node:24-bookworm-slim'])
  await using place = await Place.make({ ownProcess: true })
  const { project } = engineOf(place)
  const socket = join(place.directory, 'podman.sock')
  using _service = spawn('podman', ['system', 'service', '--time=0', `unix://${socket}`], { stdio: 'ignore' })
  await expect.poll(() => existsSync(socket)).toBe(true)
  const env = { ...process.env, DOCKER_HOST: `unix://${socket}` }
  const compose = (...words: string[]) => spawnSync('docker-compose', words, { cwd: place.directory, env }).status
  const running = () =>
    execFileSync('podman', ['ps', `--filter=name=${project}`, '--format={{.Names}}'], { encoding: 'utf8' }).trim()
  const command = ['sh', '-c', 'trap exit TERM; sleep 600 & wait']
  place.write('compose.yaml', JSON.stringify({ services: { signer: { image, command, network_mode: 'none' } } }))
  expect(compose('up', '--detach')).toBe(0)
  using _project = { [Symbol.dispose]: () => void compose('down') }
  await place.done(['up', '--detach', '--yes', '--boot=false'])

  const runningAfter = (...words: string[]) => {
    compose(...words)
    return running()
  }
  const name = `${project}-signer-1`
  expect([runningAfter('up', '--detach'), runningAfter('start')]).toEqual([name, name])
  await place.done(['stop', 'signer'])
  expect([runningAfter('up', '--detach'), runningAfter('start')]).toEqual(['', ''])
  await place.done(['start', 'signer'])
  expect(running()).toBe(name)
})
