import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ChartObject } from '@windlass/render/chart-objects'
import type { Stack } from '@windlass/stack/stack'
import { storedValuesAnnotation } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import { readSources } from './read-sources.ts'
import { checkSetValueFlags, chooseSetValues, type SetValueFlags, setValuesSecret } from './set-values.ts'
import { loadWanted } from './wanted-stack.ts'

const stackOf = (components: object) => ({ components }) as Stack

/** Deploys with these flags and files, after the release that has stored `secret`. */
function choose(secret: ChartObject | undefined, flags: SetValueFlags, merged = {}) {
  const present = { values: {}, merged }
  const chosen = chooseSetValues({ chart: 'shop', earlier: { secret, values: {} }, present, flags })
  return { ...chosen, secret: chosen.record && setValuesSecret('shop', chosen.record), values: chosen.record?.values }
}

test('only keys are named, also of lists and of values with commas', () => {
  const { secret } = choose(undefined, { set: ['tag=1', 'debug=true'] })
  const set = ['tag=2,hosts={a=b,c=d},ports[0].name=http', 'a\\.b=se\\,cr=et']
  expect(choose(secret, { set, setString: ['id=007'] }).notes).toEqual([
    'shop gets these values from --set: tag, hosts, ports[0].name, a\\.b, id.',
    'shop drops the values of an earlier --set: debug. --reuse-values keeps them.',
  ])
})

test.each([
  ['image.tag', { image: { tag: 1 } }, { image: { tag: 3 } }, true],
  ['image.tag', {}, { image: { tag: 3 } }, true],
  ['image.tag', { image: { tag: 1 } }, { image: { tag: null } }, true],
  ['ports[1].a\\.b', { ports: [{}, { 'a.b': 1 }] }, { ports: [{}, { 'a.b': 3 }] }, true],
  ['image.tag', { image: { tag: 1 } }, { image: { tag: 1, name: 'api' } }, false],
  ['image.tag', { image: { tag: 1 } }, {}, false],
])('%s gives way to a change of the files from %j to %j: %s', (key, then, now, givesWay) => {
  const { secret } = choose(undefined, { set: [`${key}=2,other=1`] }, then)
  for (const flags of [{}, { reuseValues: true, set: ['other=1'] }]) {
    const { values, notes } = choose(secret, flags, now)
    expect(values?.set).toEqual(givesWay ? ['other=1'] : [`${key}=2`, 'other=1'])
    expect(notes.join().includes(`which are newer than --set: ${key}.`)).toBe(givesWay)
  }
})

test('--reuse-values replaces a key of either flag, and what it overlaps', () => {
  const { secret } = choose(undefined, { set: ['limits=null,api.tag=1'], setString: ['proxy.tag=1'] })
  expect(choose(secret, { reuseValues: true, set: ['proxy.tag=2', 'limits.cpu=1'] }).values).toEqual({
    set: ['api.tag=1', 'proxy.tag=2', 'limits.cpu=1'],
    setString: [],
  })
})

test('two pipelines that repeat their values change nothing', () => {
  const { secret } = choose(undefined, { set: ['api=1,proxy=1'] }, { api: 0 })
  for (const set of [['api=1'], ['proxy=1']])
    expect(choose(secret, { reuseValues: true, set }, { api: 0 }).secret).toEqual(secret)
})

test('a record of 0.6.0 stays as it is, names what it overrides, and gives way to an edit of `values`', () => {
  const data = { values: btoa('{"set":["tag=2,password=hunter2"],"setString":[]}') }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'shop-windlass-set' }, data }
  const kept = choose(secret, {}, { tag: 3 })
  expect(kept.secret).toEqual(secret)
  expect(kept.warnings).toEqual([expect.stringContaining('overrides what your files set for shop: tag.')])
  const earlier = { secret, values: { tag: 1 } }
  const present = { values: { tag: 3 }, merged: { tag: 3 } }
  expect(chooseSetValues({ chart: 'shop', earlier, present, flags: {} })).toMatchObject({
    record: { values: { set: ['password=hunter2'] } },
    warnings: [],
  })
})

test('lost values are not dropped unasked', () => {
  const lost = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'shop-windlass-set' } }
  for (const flags of [{}, { reuseValues: true, set: ['tag=2'] }])
    expect(() => choose(lost, flags)).toThrow('--set values of `shop` is missing')
  expect(choose(lost, { resetValues: true })).toMatchObject({ record: undefined, notes: [] })
})

test.each([
  [{ api: { kind: 'service' } }, 'tag=2', 'this deploy has none'],
  [{ shop: { kind: 'chart' }, cache: { kind: 'chart' } }, 'tag=2', 'which chart gets the values of --set: shop, cache'],
  [{ shop: { kind: 'chart' } }, 'hunter2', /^An argument of --set or --set-string is not KEY=VALUE\.$/],
  [{ shop: { kind: 'chart' } }, 'password=a,b', 'is not KEY=VALUE'],
])('--set is refused for %j with %s', (components, argument, reason) => {
  expect(() => checkSetValueFlags(stackOf(components), { set: [argument] })).toThrow(reason)
})

const template = `apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { tag: {{ .Values.tag | toJson | quote }} }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
stringData: { password: {{ .Values.password | default "none" }} }
`

test('values reach Helm, stay out of the release, and last until they are reset', async ({ skip }) => {
  skip(spawnSync('helm', ['version']).error !== undefined, 'helm is missing')
  const chart = mkdtempSync(join(tmpdir(), 'windlass-chart-'))
  onTestFinished(() => rmSync(chart, { recursive: true }))
  mkdirSync(join(chart, 'templates'))
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n')
  writeFileSync(join(chart, 'templates/all.yaml'), template)
  const shop = { kind: 'chart', chart, values: { tag: 1 } }
  const staging = { target: { kubernetes: { context: 'c', namespace: 'shop' } } }
  const file = join(chart, 'windlass.yaml')
  writeFileSync(file, JSON.stringify({ name: 'shop', components: { shop }, environments: { staging } }))
  const { signal } = new AbortController()
  const { stack } = await loadWanted(
    { file, env: 'staging' },
    {
      directory: chart,
      home: join(chart, '.windlass'),
      format: 'text',
      terminal: recordedTerminal().terminal,
      environment: {},
      interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
    },
  )
  const stores: string[] = []
  const storedValues = {
    async nameOf(_: string, data: object) {
      if (!stores.includes(JSON.stringify(data))) stores.push(JSON.stringify(data))
      return String(stores.indexOf(JSON.stringify(data)))
    },
    filled: async <Body>(body: Body) => ({
      ...body,
      data: JSON.parse(stores[Object(body).metadata.annotations[storedValuesAnnotation]] ?? ''),
    }),
  }
  const read = (former: Stack | undefined, valueFlags: SetValueFlags) =>
    readSources(stack, { former, valueFlags, cluster: { storedValues }, signal })
  const objectsOf = ({ components }: Stack) => Object(components['shop']).objects
  const tagOf = (read: Stack) => objectsOf(read).find(({ kind }: { kind: string }) => kind === 'ConfigMap').data.tag

  const first = await read(undefined, { set: ['password=hunter2'], setString: ['tag=2'] })
  expect(tagOf(first)).toBe('"2"')
  expect(JSON.stringify(first)).not.toMatch(new RegExp(`hunter2|${btoa('hunter2')}`))
  expect(await read(first, {})).toEqual(first)
  const reset = await read(first, { resetValues: true })
  expect([tagOf(reset), objectsOf(reset).length]).toEqual(['1', 2])
})
