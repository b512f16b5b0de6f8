import { hiddenValue } from '@windlass/interfaces/container-settings'
import { expect, test } from 'vitest'
import { nameFrom } from '../components/name.ts'
import { composeContainers } from './compose-containers.ts'
import { isComposeText } from './compose-description.ts'

/** Translates what `docker compose config` prints for files with this `text`. */
function translate(project: object, text = '', variables: Record<string, string> = {}) {
  const hidden: string[] = []
  const output = {
    json: JSON.stringify({ name: 'shop', ...project }),
    texts: [text],
    directory: '/shop',
    variable: (name: string) => variables[name],
  }
  return { containers: composeContainers(output, (value) => hiddenValue(hidden.push(value))), hidden }
}

test('what the files do not contain, or what looks secret, is kept apart', () => {
  const environment = { MODE: 'fast', URL: 'db://from-env', DB_PASSWORD: 'postgres', PRICE: '$$5', UNSET: null }
  const web = { image: 'postgres', environment, command: ['--key=from-env', 'fast'] }
  const { containers, hidden } = translate({ services: { web } }, 'fast postgres $$5')
  expect(JSON.stringify(containers)).not.toContain('from-env')
  expect(hidden).toEqual(['db://from-env', 'postgres', '--key=from-env'])
  expect(containers[0]?.variables).toEqual({
    MODE: 'fast',
    URL: hiddenValue(1),
    DB_PASSWORD: hiddenValue(2),
    PRICE: '$5',
  })
})

test('the value of a variable inside a longer text is kept apart by itself, and a password beside it stays hidden', () => {
  const variables = { RPC: 'https://rpc.example/key', OWNER: 'someone' }
  const web = { image: 'web', command: [`sync ${variables.RPC} --fast`, 'db://someone:written@host'] }
  const { containers, hidden } = translate(
    { services: { web } },
    'sync $RPC --fast db://$OWNER:written@host',
    variables,
  )
  expect([containers[0]?.command[0], hidden[0]]).toEqual([`sync ${hiddenValue(1)} --fast`, variables.RPC])
  expect(JSON.stringify(containers)).not.toMatch(/someone|written/)
})

test('every setting that cannot be kept is refused by name, all at once', () => {
  const web = {
    image: 'web',
    post_start: [{ command: ['x'] }],
    deploy: { update_config: { order: 'start-first' }, placement: {}, resources: {} },
    volumes: [{ type: 'volume', source: 'data', target: '/data', volume: { subpath: 'a' } }],
    secrets: [{ source: 'key' }],
    'x-note': 1,
  }
  const project = { services: { web }, volumes: { data: {} }, secrets: { key: { external: true } } }
  expect(() => translate(project)).toThrow(
    expect.objectContaining({
      code: 'STACK_COMPOSE_UNSUPPORTED',
      details: {
        refusals: [
          'services.web.post_start: is not supported',
          'services.web.volumes[0].volume.subpath: is not supported',
          'services.web.deploy.update_config: is not supported',
          'secrets.key.external: needs a swarm',
        ],
      },
    }),
  )
})

test('user, health check, order, addresses and shared namespaces arrive', () => {
  const services = {
    init: { image: 'init', container_name: 'setup' },
    node: {
      image: 'node',
      user: 'geth',
      restart: 'on-failure:2',
      stop_grace_period: '1m30s',
      healthcheck: { test: ['CMD-SHELL', 'true'], interval: '1.5s' },
      depends_on: { init: { condition: 'service_completed_successfully', required: true } },
      ports: [{ host_ip: '127.0.0.1', published: '1', target: 2, protocol: 'udp' }],
      networks: { back: { ipv4_address: '10.0.0.2' } },
    },
    helper: { image: 'helper', network_mode: 'service:node', links: ['node:chain'] },
  }
  const [init, node, helper] = translate(
    { services, networks: { back: { name: 'outer', external: true } } },
    'true',
  ).containers
  expect(init).toMatchObject({ name: 'setup', kind: 'job', restart: 'no' })
  expect(node).toMatchObject({
    options: ['--user=geth'],
    restart: 'on-failure',
    retries: 2,
    stopGraceMs: 90_000,
    health: { command: ['/bin/sh', '-c', 'true'], intervalMs: 1_500 },
    needs: ['init'],
    published: [{ address: '127.0.0.1', port: '1', inside: 2, protocol: 'udp' }],
    networks: [{ name: 'outer', aliases: ['node', 'chain'], address: '10.0.0.2', creation: undefined }],
  })
  expect(helper).toMatchObject({ options: ['--network=container:shop-node-1'], needs: ['node'], follows: ['node'] })
})

test.each([
  ['services:\r\n  web: !override {}', true],
  ['include: [other.yaml]', true],
  ['{"services": {}}', true],
  ['name: shop\ncomponents: {}\nservices: {}', false],
  ['name: shop\n  services: {}', false],
])('%j is a compose file: %s', (text, expected) => {
  expect(isComposeText(text)).toBe(expected)
})

test('any name of a service becomes that of a component', () => {
  expect(['Web_App', '1.node', '_x_'].map(nameFrom)).toEqual(['web-app', 'compose-1-node', 'compose-x'])
})
