import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { kubectl } from '../../cluster/harness/kubectl.ts'
import { copiesServer } from '../../cluster/harness/stacks/copies-server.ts'
import { secretStore } from '../../cluster/harness/stacks/secret-store.ts'
import { clusterPlaceholders } from './cluster-placeholders.ts'
import { Reader } from './reader.ts'
import { smallProduction } from './small-production.ts'
import type { Step } from './steps.ts'
import { clusterSteps, productionSection } from './system-guide.ts'

const client = { user: 'client', password: 'only-for-tests' }

const runs = (command: string) => (step: Step) => step.kind === 'command' && step.line.startsWith(command)

/**
 * Follows "Go to production" with small sizes. The test plays the platform team: it provides the entries of the store and the
 * storage classes that `windlass check` lists, and no others.
 */
export async function followProductionGuide(page: string): Promise<void> {
  const placeholders = await clusterPlaceholders()
  const { YOUR_NAMESPACE: namespace, YOUR_CONTEXT: context } = placeholders
  const receiver = await startReceiver()
  const all = clusterSteps(page, {
    ...placeholders,
    YOUR_PRODUCTION_CONTEXT: context,
    YOUR_PRODUCTION_NAMESPACE: namespace,
    YOUR_SLACK_WEBHOOK: receiver.url.href,
    YOUR_PAGERDUTY_KEY: 'unused',
  })
  const steps = all.filter(({ section }) => section === productionSection)
  const preflight = steps.findIndex(runs('windlass preflight'))
  const goLive = steps.findIndex(runs('windlass go-live'))
  const reader = new Reader()
  await reader.follow([
    ...all.slice(0, all.findIndex(({ kind }) => kind === 'patch') + 1),
    ...steps.slice(0, preflight),
  ])

  const copies = copiesServer(`${namespace}-copies`)
  onTestFinished(async () => void (await copies.remove()))
  await copies.start()
  const file = join(reader.directory, 'windlass.yaml')
  const template = readFileSync(file, 'utf8')
  const brokers = await startBrokers(reader, template, { context, namespace: `${namespace}-kafka` })
  writeFileSync(file, await smallProduction(template, { name: namespace, copies: copies.destination('all'), brokers }))
  await provideNeeds(reader, namespace, receiver.url)
  onTestFinished(async () => void (await reader.run('windlass down --env production --volumes --yes')))

  await reader.follow(steps.slice(preflight, goLive + 1))
  expect(receiver.messages.join(), reader.lastOutput).toMatch(/WindlassTest \([\w-]+\)/)
  const { checks } = JSON.parse(await reader.run('windlass go-live --env production --json 2>/dev/null', 1))
  expect(checks.filter(({ state }: { state: string }) => state === 'fail')).toEqual([])
  await followLoadTestAdvice(reader, namespace, JSON.stringify(checks))
}

/** Runs the printed load test at a low rate. Whether the machine bears it is open, but no request may be refused. */
async function followLoadTestAdvice(reader: Reader, namespace: string, advice: string): Promise<void> {
  const command = /`(windlass load-test .*?)`/.exec(advice)?.[1]
  const address = await kubectl(namespace, 'get', 'gateway', '-o', 'jsonpath={.items[0].status.addresses[0].value}')
  const output = await reader.run(
    `LOGIN=${client.user}:${client.password} ${command} --rate 20 --for 10s --address ${address} || true`,
  )
  expect(output).toContain('20 requests/s for 10 s')
  expect(output).not.toMatch(/status 40\d/)
}

/** Starts a stand-in for Slack and for the service that expects the watcher's heartbeat. */
async function startReceiver() {
  const url = new URL(`http://${process.env['REGISTRY']}`)
  const messages: string[] = []
  const server = createServer(async (request, response) => {
    messages.push(await text(request))
    response.end('ok')
  })
  await once(server.listen(0, url.hostname), 'listening')
  onTestFinished(() => void server.close())
  url.port = String((server.address() as AddressInfo).port)
  return { url, messages }
}

/** Runs the broker of the template's `test` environment, if it has one, in another namespace. Returns its address. */
async function startBrokers(
  reader: Reader,
  template: string,
  kubernetes: { readonly context: string; readonly namespace: string },
): Promise<readonly string[]> {
  const { components, environments } = parse(template, { merge: true })
  if (components.kafka === undefined) return []
  const { namespace } = kubernetes
  const kafka = { kind: 'broker', topics: components.kafka.topics, ...environments.test.overrides.components.kafka }
  const stack = { name: 'outside', components: { kafka }, environments: { test: { target: { kubernetes } } } }
  writeFileSync(join(reader.directory, 'brokers.json'), JSON.stringify(stack))
  onTestFinished(async () => void (await reader.run('windlass down --file brokers.json --env test --volumes --yes')))
  await reader.run('windlass deploy brokers.json --env test')
  await kubectl(namespace, 'delete', 'networkpolicies', '--all')
  return [`outside-kafka.${namespace}.svc:9092`]
}

async function provideNeeds(reader: Reader, namespace: string, receiver: URL): Promise<void> {
  const needs = await reader.run('windlass check --env production --json')
  const values: Record<string, string> = {
    'heartbeat-url': receiver.href,
    htpasswd: `${client.user}:{SHA}${createHash('sha1').update(client.password).digest('base64')}`,
  }
  const entries: Record<string, Record<string, string>> = {}
  for (const [, key = '', property = ''] of needs.matchAll(/the entry (\S+) with the property ([\w-]+)/g))
    entries[key] = { ...entries[key], [property]: values[property] ?? randomBytes(32).toString('hex') }
  const { items } = JSON.parse(await kubectl(namespace, 'get', 'storageclasses', '-o', 'json'))
  const usual = items.find((one: object) => JSON.stringify(one).includes('is-default-class":"true"'))
  const classes = [...needs.matchAll(/the storage class ([\w-]+)/g)].map(([, name]) => ({
    ...usual,
    metadata: { name },
  }))
  // The real receivers listen on port 443, which the watcher may call anyway.
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'test-receiver' },
    spec: {
      podSelector: { matchLabels: { 'app.kubernetes.io/name': 'watcher' } },
      policyTypes: ['Egress'],
      egress: [{ ports: [{ port: Number(receiver.port) }] }],
    },
  }
  const file = join(reader.directory, 'provided.json')
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [secretStore(namespace, entries), ...classes, policy] }),
  )
  onTestFinished(async () => void (await kubectl(namespace, 'delete', '--ignore-not-found', '-f', file)))
  await kubectl(namespace, 'create', '--validate=false', '-f', file)
}
