import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const program = `
console.log('started')
setInterval(() => {}, 1_000)`

test('the words that people know from compose and kubectl work', async () => {
  await using place = await Place.make()
  const web = { kind: 'service', run: [process.execPath, 'web.cjs'], env: { GREETING: 'hello' } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { web } }))
  place.write('web.cjs', program)
  await place.done(['check', '-f', 'windlass.yaml'])

  const up = await place.run(['up', '-d', '--timeout', '4m30s'], { environment: { WINDLASS_PROGRESS: 'json' } })
  expect(up.stdout).toContain('Release 1 is verified')
  expect(
    up.stderr
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).type),
  ).toContain('operation-started')
  expect((await place.done(['ps'])).stdout).toMatch(/^web +running/m)
  expect((await place.done(['status', 'windlass.yaml'])).stdout).toMatch(/^web +running/m)
  expect((await place.run(['down', 'web', '--yes'])).stderr).toContain('run `windlass stop web`')
  expect((await place.run(['scale', 'web', '0'])).stderr).toContain('use `windlass stop web`')
  expect(await place.run(['status', 'windlass.yaml', '--file', 'other.yaml'])).toMatchObject({ exitCode: 64 })
  expect((await place.run(['stop'])).stderr).toContain('`down`, which stops a stack')
  place.write(
    'ssh.yaml',
    JSON.stringify({ name: 'shop', components: { web }, environments: { far: { target: { ssh: 'host' } } } }),
  )
  expect((await place.run(['check', 'ssh.yaml'])).stdout).toContain('or write local instead of the map')
  expect((await place.done(['logs', '--since', '1h30m'])).stdout).toMatch(/^web-0 \| \S+:\d\d\.\d{3} started\n$/)
  await expect.poll(async () => (await place.done(['logs', '--since', '1s'])).stdout).toBe('')
  const ran = await place.run(['exec', 'web', '--', 'sh', '-c', 'echo "$GREETING" --json; ls web.cjs; exit 7'])
  expect(ran).toMatchObject({ exitCode: 7, stdout: 'hello --json\nweb.cjs\n' })
  expect((await place.done(['exec', 'web', 'echo', '-T', '-h', '-i', '--version'])).stdout).toBe('-T -h -i --version\n')
  for (const own of [[], ['-T']])
    expect((await place.done(['exec', ...own, 'web', '--', 'echo', '-T'])).stdout).toBe('-T\n')
  expect(await place.run(['exec', 'web', 'echo', '-f', 'windlass.yaml'])).toMatchObject({
    exitCode: 64,
    stderr: expect.stringContaining('names a stack file'),
  })
  expect((await place.done(['exec', 'web', '--', 'echo', '-f', 'windlass.yaml'])).stdout).toBe('-f windlass.yaml\n')
  expect((await place.done(['exec', 'web', 'echo', '-f', 'web.cjs'])).stdout).toBe('-f web.cjs\n')
  expect((await place.done(['exec', '-T', 'web', 'ls'])).stdout).toContain('web.cjs')
  expect((await place.run(['deploy', 'production'])).stderr).toContain('--env production')
  await place.done(['stop', 'web'])
  expect((await place.done(['diagnose'])).stdout).toContain('Stopped until `windlass start web`')
  expect((await place.run(['exec', 'web', 'ls'])).stderr).toContain('web does not run')
  place.write('web.cjs', `${program}\n// changed`)
  expect((await place.done(['deploy'])).stderr).toContain('Stopped until `windlass start web`: web-0.')
  expect((await place.done(['ps'])).stdout).toMatch(/^shop \(local\) is stopped.*^web +stopped/ms)
  expect((await place.done(['start', 'web'])).stdout).toContain('`start web` is verified')
  await place.done(['down', '-v', '--yes'])
})

test('a command with the file of another stack leaves the release and its data alone', async () => {
  await using place = await Place.make()
  const components = { web: { kind: 'service', run: [process.execPath, 'web.cjs'] } }
  place.write(
    'windlass.yaml',
    JSON.stringify({
      name: 'shop',
      components,
      environments: { local: { target: 'local' }, trial: { target: 'local' } },
    }),
  )
  place.write('blog.yaml', JSON.stringify({ name: 'blog', components }))
  place.write('web.cjs', program)
  await place.done(['up', '-d'])
  const refused = { exitCode: 1, stderr: expect.stringContaining('is of the stack shop, not blog') }
  expect(await place.run(['status', 'blog.yaml'])).toMatchObject(refused)
  expect(await place.run(['down', '--file', 'blog.yaml', '--yes'])).toMatchObject(refused)
  expect((await place.done(['down', '--file', 'windlass.yaml', '--yes'])).stdout).toContain('everything is stopped')

  await place.done(['down', '--file', 'blog.yaml', '--yes'])
  expect(await place.run(['down', '--file', 'blog.yaml', '-v', '--yes'])).toMatchObject(refused)
  expect((await place.run(['down', '--env', 'trial', '-v', '--yes'])).stderr).toContain('environment local, not trial')
  expect(existsSync(join(place.home, 'data/web-0'))).toBe(true)
  await place.done(['down', '--file', 'windlass.yaml', '-v', '--yes'])
  expect(existsSync(join(place.home, 'data/web-0'))).toBe(false)
})

test('without --env, a stack that has only clusters names its environments', async () => {
  await using place = await Place.make()
  await place.done(['init', '--from', 'xai', '--force'])
  place.write('windlass.yaml', place.read('windlass.yaml').replace(/^ {2}laptop:.*/ms, ''))
  for (const words of [['status'], ['health'], ['scale', 'node', '4'], ['deploy']])
    expect(await place.run(words)).toMatchObject({
      exitCode: 64,
      stderr: expect.stringMatching(/production.*staging.*test/),
    })
})
