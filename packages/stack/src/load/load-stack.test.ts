import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isCodedError } from '@windlass/errors/coded-error'
import { describe, expect, it } from 'vitest'
import { localStack } from '../../testing/local-stack.ts'
import { describeProblem, invalidStack } from '../problem.ts'
import { checkStack, type LoadedStack, loadStack } from './load-stack.ts'

const fixtures = join(import.meta.dirname, '../fixtures')
const read = (path: string) => readFile(join(fixtures, path), 'utf8')

function fixtureNames(directory: string): string[] {
  return readdirSync(join(fixtures, directory))
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => `${directory}/${name}`)
}

function loadText(text: string, environment?: string): Promise<LoadedStack> {
  return loadStack({
    path: 'stack.yaml',
    readFile: async () => text,
    environment,
  })
}

async function loadedText(text: string, environment?: string) {
  const loaded = await loadText(text, environment)
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}

async function problemsOf(text: string, environment?: string): Promise<readonly string[]> {
  const loaded = await loadText(text, environment)
  return loaded.ok ? [] : loaded.problems.map(describeProblem)
}

describe('an invalid stack file', () => {
  it.each([...fixtureNames('form'), ...fixtureNames('meaning'), ...fixtureNames('syntax'), 'everything.yaml'])(
    'is rejected with all problems at once: %s',
    async (path) => {
      const { problems } = await checkStack({ path, readFile: read })
      expect(problems).not.toEqual([])
      const text = `${problems.map(describeProblem).join('\n')}\n`
      await expect(text).toMatchFileSnapshot(join(fixtures, path.replace(/yaml$/, 'txt')))
    },
  )

  it('is reported without the values of secrets', async () => {
    const problems = await problemsOf(await read('form/literal-secret.yaml'))
    expect(problems.join('\n')).not.toContain('hunter2')
  })

  it('names the most likely component instead of listing thousands', async () => {
    const components = Array.from(
      { length: 100 },
      (_, index) => `  web-${index}: { kind: service, image: ./web.js, needs: [wbe-${(index + 1) % 100}] }`,
    )
    const problems = await problemsOf(`name: x\ncomponents:\n${components.join('\n')}\n`)
    expect(problems).toHaveLength(100)
    expect(problems[7]).toContain('Did you mean `web-8`?')
    expect(Math.max(...problems.map(({ length }) => length))).toBeLessThan(300)
  })

  it('is refused at once if it is too large', async () => {
    expect(await problemsOf(`name: "${'x'.repeat(20_000_000)}"`)).toEqual([
      'stack.yaml: the file has 21 million characters; the maximum is 20. Keep large data in files that programs read themselves.',
    ])
  })

  it('is also rejected if written in TypeScript, with paths but no lines', async () => {
    const path = join(fixtures, 'meaning/typescript-stack.ts')
    const loaded = await loadStack({ path, readFile: read })
    expect(loaded).toEqual({
      ok: false,
      problems: [
        {
          severity: 'error',
          file: path,
          path: 'components.node.needs[0]',
          message: 'there is no component named `cache`',
          hint: 'Use the name of a component in this file.',
        },
      ],
    })
  })

  it('causes one error that contains all problems', async () => {
    const loaded = await loadText('name: x\ncomponents: { node: { kind: chain, replicas: 0, image: a/b } }\n')
    const problems = loaded.ok ? [] : loaded.problems
    const error = invalidStack(problems)
    expect(error.code).toBe('STACK_INVALID')
    expect(error.message).toContain('2 problems')
    expect(error.details['problems']).toBe(problems)
  })
})

describe('an unreadable stack file', () => {
  it('causes an error of its own, with its cause', async () => {
    const cause = new Error('ENOENT')
    const loading = loadStack({ path: 'gone.yaml', readFile: () => Promise.reject(cause) })
    await expect(loading).rejects.toSatisfy((error) => isCodedError(error, 'STACK_UNREADABLE') && error.cause === cause)
  })

  it('does not wrap an abort', async () => {
    const signal = AbortSignal.abort()
    const loading = loadStack({ path: 'a.yaml', signal, readFile: async () => signal.throwIfAborted() ?? '' })
    await expect(loading).rejects.toBe(signal.reason)
  })

  it('causes a problem if a module does not export a stack', async () => {
    const loaded = await loadStack({ path: join(import.meta.dirname, '../quantity.ts'), readFile: read })
    expect(loaded.ok ? [] : loaded.problems.map((problem) => problem.message)).toEqual(['exports no `stack`'])
  })
})

describe('a valid stack file', () => {
  it('needs only a name and the kinds of its components', async () => {
    const { components, target } = await loadedText('name: small\ncomponents: { node: { kind: chain } }\n')
    expect(target).toBe('local')
    expect(components['node']).toMatchObject({
      phase: 'core',
      replicas: 3,
      image: 'builtin:chain',
      ports: { p2p: 8545, rpc: 8546, ws: 8547, metrics: 9090 },
    })
  })

  it('may be a TypeScript file', async () => {
    const loaded = await loadStack({ path: join(fixtures, 'valid/typescript-stack.ts'), readFile: read })
    expect(loaded).toMatchObject({ ok: true, stack: { components: { node: { replicas: 5 } } } })
  })

  it.each([
    ['old Mac line endings', (text: string) => text.replaceAll('\n', '\r')],
    ['Windows line endings', (text: string) => text.replaceAll('\n', '\r\n')],
    ['a document separator without a second document', (text: string) => `---\n${text}---\n`],
  ])('may have %s', async (_, save) => {
    expect(await loadedText(save(localStack))).toEqual(await loadedText(localStack))
  })

  it('may use anchors, aliases and merge keys', async () => {
    const { components } = await loadedText(await read('valid/anchors.yaml'))
    expect(components['second']).toMatchObject({ config: { maxPeers: 7, mining: { maxHashesPerSecond: 1000 } } })
  })

  it('is parsed like kubectl under `objects` of `manifests`, and as YAML 1.2 elsewhere', async () => {
    const object = "{ apiVersion: v1, kind: Secret, metadata: { name: a }, mode: 0400, text: '0400', is: yes }"
    const { components } = await loadedText(
      `name: demo
components:
  files: { kind: manifests, objects: [${object}] }
  web: { kind: service, image: a:1, config: { mode: 0400, is: yes } }
environments: { test: { target: { kubernetes: { context: test, namespace: demo } } } }`,
      'test',
    )
    expect(components['files']).toMatchObject({ objects: [{ mode: 256, text: '0400', is: true }] })
    expect(components['web']).toMatchObject({ config: { mode: 400, is: 'yes' } })
  })

  it('adds the chain that a detector follows to its needs', async () => {
    const { components } = await loadedText(
      'name: x\ncomponents: { node: { kind: chain }, d: { kind: detector, sources: [{ kind: node, component: node }] } }',
    )
    expect(components['d']?.needs).toEqual(['node'])
  })

  it('gives the traffic generator its port and probes', async () => {
    const { components } = await loadedText(
      'name: x\ncomponents: { node: { kind: chain, consensus: { developmentAccounts: 10 } }, t: { kind: service, image: "builtin:traffic", needs: [node] } }',
    )
    expect(components['t']).toMatchObject({
      ports: { metrics: 9190 },
      probes: { ready: { port: 'metrics', path: '/health/ready' } },
    })
  })

  it('does not limit calls from the same machine by default', async () => {
    const limitOf = async (config: string, environment?: string) => {
      const { components } = await loadedText(
        `name: x
components: { node: { kind: chain, config: ${config} } }
environments:
  local: { target: local }
  p: { tier: test, images: { 'builtin:chain': 'a/b:1' }, target: { kubernetes: { context: c, namespace: n } } }`,
        environment,
      )
      const node = components['node']
      return node?.kind === 'chain' ? node.config.rateLimitPerSecond : undefined
    }
    expect(await limitOf('{}')).toBe(100_000)
    expect(await limitOf('{ rateLimitPerSecond: 7 }')).toBe(7)
    expect(await limitOf('{}', 'p'), 'the program has a default').toBeUndefined()
  })
})

describe('an environment', () => {
  const load = async (environment?: string) => {
    const loaded = await loadStack({
      path: join(fixtures, 'valid/environments.yaml'),
      readFile: (path) => readFile(path, 'utf8'),
      environment,
    })
    if (!loaded.ok) throw invalidStack(loaded.problems)
    return loaded.stack
  }

  it('overrides parts of components, removes keys with null, and omits disabled components', async () => {
    const { components } = await load()
    expect(Object.keys(components)).toEqual(['node', 'worker'])
    expect(components['node']).toMatchObject({ image: 'builtin:chain', needs: [], storage: { size: '100Gi' } })
  })

  it('is selected by name', async () => {
    const { environment, target, preflight, components } = await load('production')
    expect(environment).toBe('production')
    expect(target).toEqual({ kubernetes: { context: 'production', namespace: 'chain' } })
    expect(preflight).toMatchObject({ minNodes: 5, minNodeCpus: 4 })
    expect(components['node']).toMatchObject({
      replicas: 5,
      image: 'ghcr.io/example/node:1.4.0',
      needs: ['cache'],
      storage: { size: '500Gi', class: 'fast' },
    })
    expect(components['entry']?.needs).toEqual(['node'])
  })

  it('resolves files relative to the stack file', async () => {
    const { components } = await load()
    const directory = join(fixtures, 'valid')
    expect(components['worker']).toMatchObject({
      image: join(directory, 'worker.ts'),
      secrets: { key: { from: 'file', path: join(directory, 'keys/worker') } },
    })
    expect(components['node']).toMatchObject({ keys: { path: join(directory, 'keys/nodes') } })
    expect(dirname(directory)).toBe(fixtures)
  })

  it('finds a chart beside the stack file, whether its path begins with ./ or not', async () => {
    const chartOf = async (chart: string) => {
      const text = `name: x
components: { agent: { kind: chart, chart: ${chart} } }
environments: { p: { target: { kubernetes: { context: c, namespace: n } } } }`
      const exists = (path: string) => path === '/srv/charts/agent/Chart.yaml'
      const loaded = await loadStack({ path: '/srv/stack.yaml', readFile: async () => text, environment: 'p', exists })
      return loaded.ok ? loaded.stack.components['agent'] : loaded.problems
    }
    expect(await chartOf('charts/agent')).toMatchObject({ chart: '/srv/charts/agent' })
    expect(await chartOf('./charts/agent')).toMatchObject({ chart: '/srv/charts/agent' })
    expect(await chartOf('bitnami/redis')).toMatchObject({ chart: 'bitnami/redis' })
  })

  it('must exist; a similar name is suggested, not used', async () => {
    const text = await read('valid/environments.yaml')
    expect(await problemsOf(text, 'prodction')).toEqual([
      'stack.yaml:21:1: environments: there is no environment named `prodction` (allowed: local, production). Did you mean `production`? Pass one of them with --env.',
    ])
    const onlyProduction =
      'name: x\ncomponents: {}\nenvironments: { p: { target: { kubernetes: { context: c, namespace: n } } } }'
    expect(await problemsOf(onlyProduction)).toHaveLength(1)
    expect(await problemsOf(onlyProduction, 'p')).toEqual([])
  })

  it('is checked alone in a deploy, and with all others by `check`', async () => {
    const path = 'meaning/overrides.yaml'
    const local = await loadStack({ path, readFile: read })
    const all = await checkStack({ path, readFile: read })
    expect(all.environments).toEqual(['local', 'production'])
    expect(all.problems.length).toBeGreaterThan(local.ok ? 0 : local.problems.length)
  })
})
