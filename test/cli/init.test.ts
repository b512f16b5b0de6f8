import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

describe('windlass init and check', () => {
  let place: Place

  beforeAll(async () => {
    place = await Place.make()
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test.each([
    ['local', 'up'],
    ['programs', 'up'],
    ['programs-anomaly', 'up'],
    ['cometbft', 'up'],
    ['small-cluster', 'deploy'],
    ['xai', 'check'],
    ['anomaly', 'check'],
    ['lucid', 'check'],
  ])('write %s, print the next steps, and find it valid', async (name, command) => {
    const file = `${name}.yaml`
    const { stdout } = await place.done(['init', file, '--from', name], { ownProcess: true })
    const next = stdout.trim().split('\n').at(-1) ?? ''
    expect(next).toContain(`windlass ${command} ${file}`)
    expect(place.read(file).split('\n')[0]).toBe(`# ${next}`)
    expect(place.read(file)).not.toMatch(/\bFILE\b/)
    expect((await place.done(['check', file])).stdout).toContain(`${file} is valid for `)
  })

  test('list what the cluster of an environment needs', async () => {
    await place.done(['init', 'needs.yaml', '--from', 'xai'])
    const { stdout } = await place.done(['check', 'needs.yaml', '--env', 'production'])
    expect(stdout).toMatch(/^The environment production needs in Kubernetes.*^ {2}the storage class fast, for node$/ms)
    const { clusters } = JSON.parse((await place.done(['--json', 'check', 'needs.yaml'])).stdout)
    expect(clusters[0].needs).toContainEqual({ what: 'cert-manager', components: ['entry'] })
  })

  test('use windlass.yaml if no file is named', async () => {
    await place.done(['init'], { ownProcess: true })
    expect((await place.done(['check'])).stdout).toContain('windlass.yaml is valid for ')
    expect((await place.run(['scale', 'node', '4'])).stderr).toContain('Start the stack file in this directory')
  })

  test('say that the example ignores the project, and replace it only while it is unedited', async () => {
    await using project = await Place.make()
    project.write('Procfile', 'web: node server.js\n')
    expect((await project.done(['init'])).stdout).toMatch(/is an example.*Procfile: windlass init --from Procfile/s)
    const example = project.read('windlass.yaml')
    project.write('windlass.yaml', `${example}# mine\n`)
    expect((await project.run(['init', '--from', 'Procfile'])).stderr).toContain('WINDLASS_FILE_EXISTS')
    project.write('windlass.yaml', example)
    await project.done(['init', '--from', 'Procfile'])
    expect(project.read('windlass.yaml')).toContain('node server.js')
    expect((await project.done(['check', '--strict'])).stdout).toContain('no rate limits')
  })

  test('describe a dapp that has a folder of this name, and list its gaps', async () => {
    await using project = await Place.make()
    project.write('dapp/foundry.toml', '')
    expect((await project.done(['init', '--from', 'dapp'])).stdout).toMatch(/contracts: \.\/dapp.*windlass check/s)
    expect((await project.run(['check'])).stdout).toMatch(/^windlass.yaml:\d+:\d+: components.contracts.run: is a gap/m)
  })

  test('write nothing if there is no such template', async () => {
    const end = await place.run(['init', 'other.yaml', '--from', 'lucd'])
    expect(end).toMatchObject({ exitCode: 64, stdout: '' })
    expect(end.stderr).toContain('local, small-cluster, xai, anomaly, lucid')
    expect(existsSync(join(place.directory, 'other.yaml'))).toBe(false)
  })

  test('create the directory of the file, and quote its name for the shell', async () => {
    const { stdout } = await place.done(['init', 'my stacks/chain/first.yaml'])
    expect(stdout).toContain("windlass up 'my stacks/chain/first.yaml'")
    expect(place.read('my stacks/chain/first.yaml')).toContain("windlass check 'my stacks/chain/first.yaml' ")
  })

  test('find a missing program before anything starts', async () => {
    place.write(
      'missing.yaml',
      'name: shop\ncomponents:\n  api: { kind: service, image: ./api.js, ports: { http: 8080 } }\n',
    )
    const checked = await place.run(['check', 'missing.yaml'])
    expect(checked.stdout).toContain('missing.yaml:3:32: components.api.image: the file `./api.js` does not exist')
    expect((await place.run(['up', 'missing.yaml'])).stderr).toContain('the file `./api.js` does not exist')
    place.write('api.js', '')
    await place.done(['check', 'missing.yaml'])
  })

  test('find missing blocks and secrets before anything starts', async () => {
    const detector = (source: string) =>
      `  detector: { kind: detector, sources: [${source}], secrets: { api-key: { from: file, path: api-key } } }\n`
    const chain = 'name: shop\ncomponents:\n  node: { kind: chain }\n'
    place.write('missing.yaml', chain + detector('{ kind: blocks, path: none.json }'))
    expect((await place.run(['check', 'missing.yaml'])).stdout).toContain('the file `none.json` does not exist')
    place.write('missing.yaml', chain + detector('{ kind: blocks, path: mainnet-sample }'))
    expect(await place.run(['up', 'missing.yaml'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/The secret api-key of detector comes from the file .*LOCAL_SECRET_MISSING/s),
    })
    expect((await place.run(['history'])).stdout).toContain('no release yet')
  })

  test('accept warnings, unless --strict is set', async () => {
    place.write(
      'warned.yaml',
      `name: shop
components:
  prices: { kind: service, image: ghcr.io/example/prices:latest, ports: { http: 8080 } }
environments:
  test: { target: { kubernetes: { context: c1, namespace: shop } } }
`,
    )
    const warned = await place.done(['check', 'warned.yaml'])
    expect(warned.stdout).toMatch(/^warned\.yaml:3:\d+: warning: components\.prices\.image: /m)
    expect(warned.stdout).toContain('warned.yaml is valid for test, with 1 warning.')
    const strict = await place.run(['check', 'warned.yaml', '--strict'])
    expect(strict.exitCode).toBe(64)
    expect(strict.stdout).toContain('warned.yaml has 1 warning.')
    const { problems } = JSON.parse((await place.done(['--json', 'check', 'warned.yaml'])).stdout)
    expect(problems).toEqual([expect.objectContaining({ severity: 'warning', path: 'components.prices.image' })])
  })
})
