import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

describe('an invalid command is refused before it changes anything', () => {
  let place: Place

  beforeAll(async () => {
    place = await Place.make()
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('an unknown command', async () => {
    const { exitCode, stderr } = await place.run(['deplay'])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/unknown command 'deplay'\n\(Did you mean deploy\?\)/)
  })

  test.each([
    ['run', '(Did you mean up, or exec --new?)'],
    ['enable', '(Did you mean up --boot?)'],
    ['tune', 'hint:'],
  ])('a word that is no typo of a command: %s', async (word, sequel) => {
    expect((await place.run([word])).stderr).toContain(`unknown command '${word}'\n${sequel}`)
  })

  test.each([
    ['status', 'windlass logs web'],
    ['down', 'windlass stop web'],
    ['health', 'web is a folder'],
  ])('%s with the name of a component that is also a folder', async (command, advice) => {
    mkdirSync(join(place.directory, 'web'), { recursive: true })
    const { exitCode, stderr } = await place.run([command, 'web'])
    expect([exitCode, stderr]).toEqual([64, expect.stringContaining(advice)])
    expect(stderr).not.toContain('EISDIR')
  })

  test.each([
    { words: ['deploy', 'stack.yaml', '--timeout', 'soon'], says: /not a number above 0/ },
    { words: ['logs', '--tail', 'many'], says: /not a whole number/ },
    { words: ['set', 'config', 'node', 'mining.enabled'], says: /`mining.enabled` is not of the form key=value/ },
    { words: ['resync', 'node-0', '--from', 'http://127.0.0.1/chain.tar'], says: /needs --sha256/ },
    { words: ['resync', 'node-0', '--keep', 'keys'], says: /need --from/ },
    { words: ['restore', '--undo', '--beside'], says: /--undo cannot be combined/ },
    { words: ['restore', '--undo', '--at', '2026-03-31'], says: /--undo cannot be combined/ },
    { words: ['status', '--quick'], says: /unknown option '--quick'/ },
  ])('an invalid argument: $words', async ({ words, says }) => {
    place.writeStack()
    expect(await place.run(words)).toMatchObject({ exitCode: 64, stderr: expect.stringMatching(says) })
  })

  test.each(['cosmos', 'node-home'])('init --from %s, which leads to the Cosmos guide', async (source) => {
    place.write('node-home/config/config.toml', '')
    place.write('node-home/config/genesis.json', '{"chain_id": "test"}')
    expect((await place.run(['init', 'new.yaml', '--from', source])).stderr).toContain('docs/chains/cosmos.md')
  })

  test('an unreachable cluster, for which health still prints its report', async () => {
    const kubernetes = { context: 'nowhere', namespace: 'shop' }
    const components = { store: { kind: 'service', image: `example/store@sha256:${'ab'.repeat(32)}` } }
    place.write(
      'shop.json',
      JSON.stringify({ name: 'shop', components, environments: { test: { target: { kubernetes } } } }),
    )
    const words = ['health', '--file', 'shop.json', '--env', 'test']
    const surroundings = { environment: { KUBECONFIG: 'nothing' } }
    const { exitCode, stdout } = await place.run(words, surroundings)
    expect(exitCode).toBe(1)
    expect(stdout).toMatch(
      /^unknown: .*\n {2}unknown: cannot reach the release: .* has no contexts, but this environment needs nowhere/,
    )
    const report = await place.run([...words, '--json'], surroundings)
    expect(report.exitCode).toBe(1)
    expect(JSON.parse(report.stdout)).toMatchObject({ state: 'unknown', release: 'unseen', reasons: [{}] })
  })

  test('a failed login, after the messages of its plugin', async () => {
    const script = 'echo "To sign in, enter the code ABCD-EFGH" >&2; exit 3'
    const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: 'sh', args: ['-c', script] }
    const kubeconfig = {
      clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:1' } }],
      users: [{ name: 'u', user: { exec: { ...exec, interactiveMode: 'IfAvailable' } } }],
      contexts: [{ name: 'test', context: { cluster: 'c', user: 'u' } }],
    }
    place.write('kubeconfig', JSON.stringify(kubeconfig))
    const components = { store: { kind: 'service', image: `example/store@sha256:${'ab'.repeat(32)}` } }
    const target = { kubernetes: { context: 'test', namespace: 'shop' } }
    place.write('login.json', JSON.stringify({ name: 'shop', components, environments: { test: { target } } }))
    const plan = await place.run(['plan', 'login.json', '--env', 'test'], { environment: { KUBECONFIG: 'kubeconfig' } })
    expect(plan.exitCode).not.toBe(0)
    expect(plan.stderr).toMatch(/ABCD-EFGH\n[\s\S]*login plugin sh .* exited with 3/)
  })

  test.each(['check', 'plan', 'deploy', 'up'])(
    'an invalid stack file, by %s, with all of its problems',
    async (command) => {
      const file = place.writeStack({
        file: 'invalid.yaml',
        components: [{ node: { replicas: 0 }, traffic: { needs: ['nodes'] }, detector: { surces: [] } }],
      })
      const { exitCode, stdout, stderr } = await place.run([command, file])
      expect(exitCode).toBe(64)
      const said = stdout + stderr
      expect(said).toMatch(/invalid\.yaml:\d+.*replicas/)
      expect(said).toMatch(/invalid\.yaml:\d+.*nodes/)
      expect(said).toMatch(/invalid\.yaml:\d+.*surces/)
      expect(said).toMatch(/3 problems/)
    },
  )

  test('a missing stack file', async () => {
    const { exitCode, stderr } = await place.run(['deploy', 'missing.yaml'])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/Cannot read the stack file .*missing\.yaml\.\nbecause: ENOENT.*\nhint: /)
  })

  test.each(['check', 'render', 'preflight'])('%s without a stack file in the directory', async (command) => {
    const { exitCode, stderr } = await place.run([command])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/There is no windlass.yaml in this directory.*\nhint: Pass a stack file/)
  })

  test('a command about the last release if there is none', async () => {
    const { exitCode, stderr } = await place.run(['deploy'])
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/There is no release yet/)
  })

  test('and a plan creates neither a process nor a record', async () => {
    const { stdout } = await place.done(['plan', place.writeStack()])
    expect(stdout).toMatch(/3 components change/)
    expect(existsSync(place.home)).toBe(false)
    await place.expectNothingLeft()
  })
})
