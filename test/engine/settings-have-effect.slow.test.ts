import { describe, expect, test } from 'vitest'
import { renderKubernetes } from '../../packages/render/src/kubernetes/render-kubernetes.ts'
import { renderProcesses } from '../../packages/render/src/processes/render-processes.ts'
import { componentKinds } from '../../packages/stack/src/component.ts'
import { stackJsonSchema } from '../../packages/stack/src/json-schema.ts'
import { checkStack, loadStack } from '../../packages/stack/src/load/load-stack.ts'
import { fieldsOf, type SchemaNode } from '../support/harness/schema-fields.ts'

const targets = { local: 'local', kubernetes: { kubernetes: { context: 'test', namespace: 'test' } } }
type TargetName = keyof typeof targets

const image = 'example.org/program:1'
const ports = { http: 8080, metrics: 8081 }
const secrets = { other: { from: 'env', variable: 'A' }, second: { from: 'env', variable: 'B' } }
const feeRecipient = `0x${'1'.repeat(40)}`
const ethereum = { kind: 'chain', client: 'geth', network: 'hoodi', beacon: { client: 'lodestar' } }
const storage = { size: '1Gi' }

/** The forms of components whose fields are changed one by one. */
const forms: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  'a service in a container': { kind: 'service', image, ports, storage },
  'a service that runs a program': { kind: 'service', image, run: ['program'], ports },
  'a service that is built': { kind: 'service', image, build: 'web', ports },
  'a service that is a file': { kind: 'service', image: './api.js', ports },
  'a job': { kind: 'job', image },
  'a database': { kind: 'database', image, ports },
  'a database that runs a program': { kind: 'database', image, run: ['program'], ports },
  'a chain': { kind: 'chain' },
  'a chain of Ethereum': ethereum,
  'a validator': {
    kind: 'validator',
    client: 'lodestar',
    node: 'ethereum',
    publicKeys: [`0x${'1'.repeat(96)}`],
    remoteSigner: 'https://signer.example.org',
    feeRecipient,
  },
  'a detector': { kind: 'detector', sources: [{ kind: 'blocks', path: 'mainnet-sample' }], secrets, storage },
  'a cache': { kind: 'cache' },
  'a broker': { kind: 'broker' },
  monitoring: { kind: 'monitoring' },
  'a watcher': { kind: 'watcher' },
  'an ingress': { kind: 'ingress', host: 'api.example.org', routes: [{ path: '/', component: 'other', port: 'http' }] },
  manifests: {
    kind: 'manifests',
    objects: [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'one' } },
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'other' }, spec: { ports: [{ port: 80 }] } },
    ],
  },
}

/** Fields that act elsewhere than in what these forms render, each with the place. */
const actElsewhere: readonly (readonly [RegExp, string])[] = [
  [
    /^backup\.(check|recoveryPointHours|recoveryTimeMinutes)$/,
    '`drill`, `health` and the alerts of a monitoring component',
  ],
  [/^backup\.copies\.hostKey$/, 'copies to an SFTP server'],
  [/^metrics\.port$|^autoscaling\.peers$/, 'the objects of a monitoring component'],
  [/^patches\.(kind|name)$/, 'the objects that its `merge` changes'],
  [/^thresholds\.|^namespace$/, 'the alerts and policies for the chains and detectors of a stack'],
  [/^controller\.middlewares$/, 'an ingress with limits, origins or a password'],
  [/^(keys|signers)\.key$/, 'every other use of a Secret, which requires it'],
  [/^(signs|migrates)/, 'the safety rules of every plan'],
  [/^isDeadlineSet$/, 'the Job of a migration, when it is created'],
  [/^replace$/, 'a service with several replicas'],
  [/ownFiles/, '`resync` and `restore`'],
  [/^loadTest/, '`load-test`'],
  [/^routes\.stripPrefix$/, 'a route with another path than /'],
  [/^checks|^testPod$/, 'test requests'],
  [/^keepsFiles$/, 'the files that the supervisor carries'],
]

/** These settings are rendered, but a container does not use the first two, and only a Clique chain uses the others. */
const renderedInVain = /^(directory|image|config\.(allowSignerVotes|signerVotes\.\*|targetGasLimit))$/

async function outcomeOf(component: Readonly<Record<string, unknown>>, target: TargetName) {
  const others = ['other', 'second'].map((name, index) => [
    name,
    { kind: 'service', image, ports: { http: 7000 + index } },
  ])
  const components = {
    it: component,
    ...Object.fromEntries(others),
    ...(component['kind'] === 'validator' && { ethereum }),
  }
  const images = { 'builtin:*': 'example.org/*:1' }
  const environments = { test: { target: targets[target], images: target === 'local' ? {} : images } }
  const text = JSON.stringify({ name: 'shop', components, environments })
  const loaded = await loadStack({ path: '/stack.yaml', readFile: async () => text, environment: 'test' })
  if (!loaded.ok) return undefined
  const { stack, warnings } = loaded
  const unused = warnings.filter(({ message }) => message.startsWith('has no effect'))
  try {
    const rendered = JSON.stringify(target === 'local' ? renderProcesses({ stack }) : renderKubernetes({ stack }))
    return { rendered, unused: unused.map(({ path }) => path.replace('components.it.', '')) }
  } catch (error) {
    if (String(Object(error).code).startsWith('RENDER_')) return undefined
    throw error
  }
}

const { definitions } = stackJsonSchema() as { definitions: Record<string, SchemaNode> }

describe.each(['local', 'kubernetes'] as const)('on the target %s', (target) => {
  const cases = Object.entries(forms).filter(([name, { kind }]) =>
    target === 'local'
      ? !['cache', 'broker', 'monitoring', 'ingress', 'manifests'].includes(String(kind))
      : !/runs a program|is built|is a file/.test(name),
  )

  test.each(cases)('each field of %s changes what is rendered, or check says that it does not', async (_, form) => {
    expect(await outcomeOf(form, target), 'the form itself is valid').toBeDefined()
    const fields = fieldsOf(definitions[String(form['kind'])] ?? {}, definitions)
    const wrong = new Set<string>()
    let judged = 0
    for (const { name, values, set } of fields) {
      const renderings = new Set<string>()
      const reports: boolean[] = []
      for (const value of [undefined, ...values]) {
        const outcome = renderings.size > 1 ? undefined : await outcomeOf(Object(set(form, value)), target)
        if (outcome === undefined) continue
        renderings.add(outcome.rendered)
        reports.push(outcome.unused.some((path) => `${name}.`.startsWith(`${path}.`)))
      }
      // With one accepted value or none, `check` refuses every change.
      if (reports.length < 2) continue
      judged++
      const [hasEffect, isReported] = [renderings.size > 1, reports.at(-1)]
      if (hasEffect && isReported && !renderedInVain.test(name)) wrong.add(`${name} has an effect`)
      if (!hasEffect && !isReported && !actElsewhere.some(([pattern]) => pattern.test(name)))
        wrong.add(`${name} is ignored`)
    }
    expect([...wrong]).toEqual([])
    // These are only valid beside nodes that the forms do not have.
    const ofForm = fields.filter(({ name }) => !/^(backups|chains|facts)\./.test(name))
    expect(judged).toBeGreaterThan(ofForm.length / 4)
  })
})

test('every kind has a form here, except for those that Helm and compose render', () => {
  const kinds = new Set(Object.values(forms).map(({ kind }) => kind))
  expect(componentKinds.filter((kind) => !kinds.has(kind))).toEqual(['chart', 'compose'])
})

describe('a setting without effect on this machine', () => {
  const check = (environments: object) => {
    const api = { kind: 'service', image, storage }
    const text = JSON.stringify({ name: 'shop', components: { api }, environments })
    return checkStack({ path: 'stack.yaml', readFile: async () => text, environment: 'local' })
  }

  test('is a warning if no environment uses it', async () => {
    const { problems, notes } = await check({ local: { target: 'local', mesh: 'istio' } })
    expect(problems.map(({ severity, path }) => `${severity} ${path}`).toSorted()).toEqual([
      'warning components.api.storage',
      'warning environments.local.mesh',
    ])
    expect(notes).toEqual([])
  })

  test('is part of one note if another environment uses it', async () => {
    const { problems, notes } = await check({ local: { target: 'local' }, test: { target: targets.kubernetes } })
    expect(problems).toEqual([])
    expect(notes).toEqual(['No effect in local, only in other environments: storage.'])
  })
})
