import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Stack } from '@windlass/stack/stack'
import { storedValuesAnnotation } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import { readSources } from './read-sources.ts'
import { checkSetValueFlags, chooseSetValues, type SetValueFlags, setValuesSecret } from './set-values.ts'
import { loadWanted } from './wanted-stack.ts'

const stackOf = (components: object) => ({ components }) as Stack

test('only keys are named, also of lists and of values with commas', () => {
  const earlier = setValuesSecret('shop', { set: ['tag=1', 'debug=true'], setString: [] })
  const set = ['tag=2,hosts={a=b,c=d},ports[0].name=http', 'a\\.b=se\\,cr=et']
  expect(chooseSetValues('shop', earlier, { set, setString: ['id=007'] }).notes).toEqual([
    'shop gets these values from --set: tag, hosts, ports[0].name, a\\.b, id.',
    'shop drops the values of an earlier --set: debug.',
  ])
})

test('lost values are not dropped unasked', () => {
  const lost = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'shop-windlass-set' } }
  expect(() => chooseSetValues('shop', lost, {})).toThrow('--set values of `shop` is missing')
  expect(chooseSetValues('shop', lost, { resetValues: true })).toEqual({ values: undefined, notes: [] })
})

test.each([
  [{ api: { kind: 'service' } }, 'tag=2', 'this deploy has none'],
  [{ shop: { kind: 'chart' }, cache: { kind: 'chart' } }, 'tag=2', 'which chart gets the values of --set: shop, cache'],
  [{ shop: { kind: 'chart' } }, 'hunter2', /^An argument of --set or --set-string is not KEY=VALUE\.$/],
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
