import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSet } from '@windlass/target/process-set'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { askSync } from './kubernetes/components/ethereum.ts'
import { renderKubernetes } from './kubernetes/render-kubernetes.ts'
import { renderProcesses } from './processes/render-processes.ts'
import { renderWithRunningScripts } from './processes/running-scripts.ts'
import { scriptText } from './script-text.ts'

async function stackOf(chain: string, rest = ''): Promise<Readonly<Record<'local' | 'cluster', Stack>>> {
  const text = `name: eth
components:
  node: { kind: chain, ${chain} }
${rest}environments:
  local: { target: local${rest.includes('watch') ? ', overrides: { components: { watch: { enabled: false } } }' : ''} }
  cluster: { target: { kubernetes: { context: main, namespace: eth } } }
`
  const loaded = await loadEveryStack({ path: '/srv/eth.yaml', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const [local, cluster] = loaded.stacks
  if (local === undefined || cluster === undefined) throw new Error('an environment is missing')
  return { local, cluster }
}

/** Every word with which the programs of a component start, on this machine and in a cluster. */
async function wordsOf(chain: string): Promise<Readonly<Record<'local' | 'cluster', readonly string[]>>> {
  const { local, cluster } = await stackOf(chain)
  const [processes] = renderProcesses({ stack: local }).resources
  const set = renderKubernetes({ stack: cluster }).resources.find(({ id }) => id.includes('StatefulSet'))
  const lists = [...JSON.stringify(set?.body).matchAll(/"args":(\[.*?\])(?=,")/g)].map(([, list = '[]']) => list)
  return {
    local: (processes?.body as { arguments: string[] } | undefined)?.arguments ?? [],
    cluster: lists.flatMap((list) => JSON.parse(list) as string[]),
  }
}

/** The words that the containers of a pod start their clients with, after the scripts before them have run. */
async function startedWith(chain: string, ordinal: number, path = ''): Promise<readonly (readonly string[])[]> {
  const { resources } = renderKubernetes({ stack: (await stackOf(chain)).cluster })
  const set = resources.find(({ id }) => id.includes('StatefulSet'))?.body as IStatefulSet | undefined
  const env = { PATH: `${path}:${process.env['PATH']}`, WINDLASS_ORDINAL: String(ordinal) }
  return (set?.spec?.template.spec?.containers ?? []).slice(0, 2).map(({ command, args = [], env: own = [] }) => {
    if (command?.[0] !== 'sh') return args
    const [flag = '', script = '', name = '', ...words] = args
    return execFileSync('sh', [flag, script, name, 'echo', ...words], {
      env: { ...Object.fromEntries(own.map(({ name, value }) => [name, value])), ...env },
    })
      .toString()
      .trim()
      .split(' ')
  })
}

const clients = ['geth', 'reth', 'besu', 'nethermind'].flatMap((client) =>
  ['lodestar', 'lighthouse', 'prysm', 'teku'].map((beacon) => [client, beacon] as const),
)

describe('a node of Ethereum', () => {
  it.each(clients)('of %s and %s shares a secret, and begins at a checkpoint', async (client, beacon) => {
    const words = await wordsOf(`network: mainnet, client: ${client}, beacon: { client: ${beacon} }`)
    for (const said of [words.local, words.cluster]) {
      expect(said.filter((word) => /^--.*=.*jwt\.hex$/.test(word))).toHaveLength(2)
      expect(said.filter((word) => /^--check.*=https:\/\/mainnet\./i.test(word))).toHaveLength(1)
      expect(said.filter((word) => /^--.*\{.*\}/.test(word))).toEqual([])
    }
  })

  it.each(clients)('of %s and %s announces the address of its replica', async (client, beacon) => {
    const chain = `network: hoodi, client: ${client}, beacon: { client: ${beacon} }, replicas: 2, addresses: [192.0.2.1, 192.0.2.2]`
    const announced = (words: readonly string[]) =>
      words.flatMap((word) => /^--.*[=:](192\.0\.2\.\d)$/.exec(word)?.[1] ?? [])
    expect((await startedWith(chain, 1)).map(announced)).toEqual([['192.0.2.2'], ['192.0.2.2']])
    // An autoscaler may add it.
    expect((await startedWith(chain, 2)).map(announced)).toEqual([[], []])
    const set = renderProcesses({ stack: (await stackOf(chain)).local }).resources[0]?.body as ProcessSet
    expect(set.arguments.filter((word) => word.endsWith('$(WINDLASS_ADDRESS)'))).toHaveLength(2)
    expect(set.replicas.map(({ environment }) => environment['WINDLASS_ADDRESS'])).toEqual(['192.0.2.1', '192.0.2.2'])
  })

  it('of a private network starts without the peers whose names have no address yet', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
    writeFileSync(join(directory.path, 'getent'), '#!/bin/sh\ncase $2 in eth-node-1.*) exit 2; esac', { mode: 0o755 })
    const chain = 'network: { chainId: 7, configMap: net }, client: geth, beacon: { client: lodestar }'
    const [words = []] = await startedWith(chain, 0, directory.path)
    expect(words[0]).toBe('geth')
    expect(words.filter((word) => word.startsWith('--bootnodes'))).toEqual([
      expect.stringMatching(/^--bootnodes=enode:\/\/\w+@eth-node-0\.[^,]+:30303,enode:\/\/\w+@eth-node-2\.[^,]+$/),
    ])
  })

  it('has the metrics of both clients collected', async () => {
    const { cluster } = await stackOf(
      'network: hoodi, client: geth, beacon: { client: teku }',
      '  watch: { kind: monitoring }\n',
    )
    expect(
      renderKubernetes({ stack: cluster }).resources.find(({ id }) => id.includes('ServiceMonitor'))?.body,
    ).toMatchObject({
      spec: {
        endpoints: [
          { port: 'beacon-metrics', path: '/metrics' },
          { port: 'metrics', path: '/debug/metrics/prometheus' },
        ],
      },
    })
  })

  it('of Prysm has different UDP ports for discovery and QUIC, and opens both', async () => {
    const chain = 'network: hoodi, client: geth, beacon: { client: prysm }'
    const { cluster: words } = await wordsOf(chain)
    expect(words).toEqual(expect.arrayContaining(['--p2p-udp-port=13000', '--p2p-quic-port=13001']))
    const { resources } = renderKubernetes({ stack: (await stackOf(chain)).cluster })
    const opening = resources.filter(({ body }) =>
      /13001,("targetPort":13001,)?"protocol":"UDP"/.test(JSON.stringify(body)),
    )
    expect(opening.map(({ id }) => id.split('/').at(-2)).toSorted()).toEqual([
      'NetworkPolicy',
      'Service',
      'StatefulSet',
    ])
  })

  it('of Teku gets a heap that fits its limit', async () => {
    const { cluster } = await stackOf('network: hoodi, client: geth, beacon: { client: teku }')
    expect(JSON.stringify(renderKubernetes({ stack: cluster }))).toContain('{"name":"JAVA_OPTS","value":"-Xmx8192m"}')
  })

  it('with a custom client needs its image', async () => {
    const { cluster } = await stackOf('network: hoodi, client: geth, beacon: { client: custom }')
    expect(() => renderKubernetes({ stack: cluster })).toThrow('a custom `beacon` needs an `image`')
  })

  it('has its own arguments instead of the usual ones', async () => {
    const { local } = await wordsOf(
      "network: hoodi, client: geth, args: ['--http.port=1'], beacon: { client: teku, checkpointSync: false }",
    )
    expect(local.filter((word) => word.startsWith('--http.port'))).toEqual(['--http.port=1'])
    expect(local.join(' ')).not.toContain('checkpoint')
  })

  it('of a private network is prepared from its files, and knows the others', async () => {
    const network = 'network: { chainId: 7, files: ./net, configMap: net }'
    const { local, cluster } = await wordsOf(`${network}, client: geth, beacon: { client: lodestar }`)
    expect(local.join(' ')).toContain('first geth init --datadir=$(WINDLASS_DATA_DIR)/execution ./net/genesis.json')
    expect(cluster).toContain('/etc/windlass/network/genesis.json')
    expect(local.join()).toMatch(/enode:\/\/[0-9a-f]{128}@127.0.0.1:30323/)
  })
})

describe('nodes of Ethereum with an autoscaler', () => {
  it('scale by CPU alone, and get requests only once they are in sync', async () => {
    const { cluster } = await stackOf(
      'network: hoodi, client: geth, beacon: { client: teku }, autoscaling: { maxReplicas: 4 }',
    )
    const { resources, workloads } = renderKubernetes({ stack: cluster })
    const bodyOf = (kind: string) => resources.find(({ id }) => id.includes(`/${kind}/`))?.body
    expect(bodyOf('HorizontalPodAutoscaler')).toMatchObject({ spec: { metrics: [{ resource: { name: 'cpu' } }] } })
    const readinessProbe = askSync(5051)
    expect(bodyOf('StatefulSet')).toMatchObject({
      spec: { template: { spec: { containers: [{ name: 'node', readinessProbe }, { name: 'beacon' }] } } },
    })
    expect(workloads).toMatchObject([{ replicas: 1, maxReplicas: 4 }])
  })
})

describe('a validator of Ethereum', () => {
  const key = `0x${'ab'.repeat(48)}`
  const validator = `  validator:
    kind: validator
    client: lodestar
    node: node
    publicKeys: ['${key}']
    remoteSigner: http://signer:9000
    feeRecipient: '0x${'11'.repeat(20)}'
`
  it.each([
    { keys: 'remoteSigner: http://signer:9000', defined: { type: 'web3signer', url: 'http://signer:9000' } },
    {
      keys: 'keys: { from: file, path: keys }\n    password: { from: file, path: password }',
      defined: {
        type: 'local_keystore',
        voting_keystore_path: expect.stringContaining(`/keystores/${key}.json`),
        voting_keystore_password_path: '/run/password',
      },
    },
  ])('of Lighthouse finds its keys as $defined.type in its definitions', async ({ keys, defined }) => {
    const described = validator.replace('lodestar', 'lighthouse').replace(/remoteSigner.*/, keys)
    const { local } = await stackOf('network: hoodi, client: geth, beacon: { client: lighthouse }', described)
    const set = renderProcesses({ stack: local }).resources.find(({ component }) => component === 'validator')
      ?.body as ProcessSet
    const [flag = '', script = '', name = '', ...words] = set.arguments
    expect(words).toEqual(expect.arrayContaining(['lighthouse', 'vc', '--enable-doppelganger-protection']))
    using data = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
    const keystore = join(data.path, 'keystore')
    writeFileSync(keystore, JSON.stringify({ pubkey: key.slice(2) }))
    const files = { WINDLASS_DATA_DIR: data.path, KEYSTORE_0_FILE: keystore, PASSWORD_FILE: '/run/password' }
    execFileSync('sh', [flag, script, name, 'true'], { env: { ...process.env, ...set.environment, ...files } })
    expect(parse(readFileSync(join(data.path, 'validators/validator_definitions.yml'), 'utf8'))).toEqual([
      { enabled: true, voting_public_key: key, ...defined },
    ])
  })

  it.each([
    ['https://signer.example.org', { to: [{ ipBlock: { cidr: '0.0.0.0/0' } }], ports: [{ port: 443 }] }],
    ['http://signer:9000', { to: [{ namespaceSelector: {} }], ports: [{ port: 9000 }] }],
  ])('may call its signer at %s', async (url, rule) => {
    const described = validator.replace('http://signer:9000', url)
    const { cluster } = await stackOf('network: hoodi, client: geth, beacon: { client: lodestar }', described)
    const rules = renderKubernetes({ stack: cluster })
      .resources.filter(({ component }) => component === 'validator')
      .flatMap(({ body }) => (body as INetworkPolicy).spec?.egress ?? [])
    expect(rules.find(({ ports }) => ports?.[0]?.port === rule.ports[0]?.port)).toMatchObject(rule)
  })

  it('creates a history only until the time for that is over', async () => {
    using data = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
    const keystore = join(data.path, 'keystore')
    writeFileSync(keystore, JSON.stringify({ pubkey: key.slice(2) }))
    const start = async (until: string) => {
      const keys = `keys: { from: file, path: keys }\n    password: { from: file, path: password }\n    newHistoryUntil: '${until}'`
      const described = validator.replace('lodestar', 'lighthouse').replace(/remoteSigner.*/, keys)
      const { local } = await stackOf('network: hoodi, client: geth, beacon: { client: lighthouse }', described)
      const set = renderProcesses({ stack: local }).resources.at(-1)?.body as ProcessSet
      const files = { WINDLASS_DATA_DIR: data.path, KEYSTORE_0_FILE: keystore, PASSWORD_FILE: keystore }
      const env = { ...process.env, ...set.environment, ...files }
      return execFileSync('sh', set.arguments.toSpliced(3, 0, 'echo'), { env, stdio: 'pipe' }).toString()
    }
    await expect(start('2020-01-01T00:00:00Z')).rejects.toThrow('error: its volume has no slashing history, which')
    expect(await start('2999-01-01T00:00:00Z')).toContain('--init-slashing-protection')
    expect(await start('2020-01-01T00:00:00Z')).not.toContain('--init-slashing-protection')
  })

  it('imports a history and starts, with words that are never part of its script', async () => {
    using data = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
    const keystore = join(data.path, 'keystore')
    writeFileSync(keystore, JSON.stringify({ pubkey: key.slice(2) }))
    const files = ['keys', 'password', 'slashingHistory'].map((name) => `${name}: { from: file, path: ${name} }`)
    const odd = `it's "$HOME"; *`
    const keys = [...files, `run: ${JSON.stringify(['printf', '<%s>', odd])}`].join('\n    ')
    const chain = 'network: hoodi, client: geth, beacon: { client: lodestar }'
    const { local } = await stackOf(
      chain,
      validator.replace(/remoteSigner.*/, () => keys),
    )
    const set = renderProcesses({ stack: local }).resources.at(-1)?.body as ProcessSet
    expect(set.arguments[1]).toBe(scriptText('start-validator'))
    const env = {
      ...process.env,
      ...set.environment,
      WINDLASS_DATA_DIR: data.path,
      KEYSTORE_0_FILE: keystore,
      PASSWORD_FILE: keystore,
    }
    const [, importing, starting] = execFileSync('sh', set.arguments, { env }).toString().split(`<${odd}>`)
    expect(importing).toMatch(/^<validator><slashing-protection><import>.*SLASHING_HISTORY_FILE/)
    expect(importing).not.toContain('--doppelgangerProtectionEnabled')
    expect(starting).toMatch(/^<validator><--dataDir=.*--doppelgangerProtectionEnabled/)
  })

  it('keeps the script that it runs with on this machine until its description changes, as its node does', async () => {
    const chain = 'network: hoodi, client: geth, beacon: { client: lodestar }'
    const { local } = await stackOf(chain, validator)
    const present = renderProcesses({ stack: local })
    expect(present.resources.map(({ passesSignal }) => passesSignal)).toEqual([true, true])
    const older = ['-c', 'the script of an earlier version']
    const resources = present.resources.map((one) => ({
      ...one,
      body: { ...(one.body as ProcessSet), program: one.component === 'node' ? 'bash' : 'lodestar', arguments: older },
    }))
    const running = { description: JSON.parse(JSON.stringify(local)), rendered: { ...present, resources } }
    const keeping = (stack: Stack) =>
      renderWithRunningScripts(stack, running).resources.flatMap(({ component, body }) =>
        (body as ProcessSet).arguments === older ? component : [],
      )
    expect(keeping(local)).toEqual(['node', 'validator'])
    expect(renderWithRunningScripts(local, running).resources[1]?.body).toEqual(resources[1]?.body)
    expect(keeping((await stackOf(`${chain}, args: [--cache=1]`, validator)).local)).toEqual(['validator'])
  })

  it('is one process with a volume, which signs only after it has looked for another one', async () => {
    const { local, cluster } = await stackOf('network: hoodi, client: geth, beacon: { client: lodestar }', validator)
    const processes = renderProcesses({ stack: local }).resources.find(({ component }) => component === 'validator')
    expect(processes?.body).toMatchObject({
      environment: { WINDLASS_DOPPELGANGER_WORDS: 'Doppelganger(s) detected' },
      arguments: expect.arrayContaining(['--beaconNodes=http://127.0.0.1:9596', '--doppelgangerProtectionEnabled']),
      replicas: [{ name: 'validator-0' }],
    })
    const { resources } = renderKubernetes({ stack: cluster })
    expect(resources.find(({ id }) => id === 'apps/v1/StatefulSet/eth-validator')?.body).toMatchObject({
      spec: { replicas: 1, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    })
  })
})
