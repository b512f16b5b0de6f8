import { generateKeyPairSync, randomBytes, randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { type ChartObject, withGeneratedMarked, withoutGeneratedMark } from './chart-objects.ts'
import { type Renderings, randomObjects, withKeptValues } from './kept-values.ts'

const secret = (name: string, fields: object): ChartObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  ...fields,
})

function renderings(one: string, other: string): Renderings {
  const rendering = (key: string) => ({
    objects: [secret('login', { stringData: { key } }), secret('fixed', { data: { key: 'YQ==' } })],
    hooks: [],
  })
  return [rendering(one), rendering(other)]
}

/** The value that a chart gets, if the cluster or earlier releases have the `earlierValues`. */
function kept(one: string, other: string, ...earlierValues: string[]): unknown {
  const sources = earlierValues.map((text) => [
    secret('login', { data: { key: Buffer.from(text).toString('base64') } }),
  ])
  const refuse = ({ metadata }: ChartObject, key: string) => new Error(`${metadata.name} ${key}`)
  const [rendered, again] = withKeptValues(renderings(one, other), sources, refuse)
  expect(again).toEqual(rendered)
  return Object(rendered.objects[0]?.['stringData']).key
}

const filled = (template: string) =>
  ['aB3dE6gH', 'Zy8wV5tS'].map((random) => template.replace('*', random)) as [string, string]

test.each([
  ['*', '*'],
  ['password: *\nlevel: 2\n', 'user: bob\npassword: *\nlevel: 3\n'],
  ['password = "*"\nuser = "database"', 'user = "bob"\npassword = "*"'],
  ['postgres://u:*@db/a', 'postgres://u:*@db/b'],
  ['postgres://u:*@db/a', 'postgres://u:*@db:5433/a?ssl=true'],
  ['postgres://u:*@db/a', 'jdbc:postgres://other:*@db/a'],
  ['user = "zoë"\npassword = "*"\n', 'user = "bob"\npassword = "*"\nlevel = 2\n'],
])('%j keeps its random part when it becomes %j', (before, after) => {
  expect(kept(...filled(after), before.replace('*', 'F1rstOne'))).toBe(after.replace('*', 'F1rstOne'))
})

test.each([
  ['test-*', 'prod-*'],
  ['*.a', '*.b'],
  ['*', 'postgres://u:*@db'],
])('a change from %j to %j is refused, until the cluster has the new form', (before, after) => {
  const [former, byHand] = [before.replace('*', 'F1rstOne'), after.replace('*', 'F1rstOne')]
  expect(() => kept(...filled(after), former)).toThrow('login key')
  expect(kept(...filled(after), byHand, former)).toBe(byHand)
})

test('a password with punctuation is kept whole or refused, but never cut', () => {
  expect(kept(...filled('postgres://u:*@db/a'), 'postgres://u:pa!ss@db/a')).toBe('postgres://u:pa!ss@db/a')
  expect(() => kept(...filled('postgres://u:*@db/b'), 'postgres://u:pa!ss@db/a')).toThrow('login key')
})

test('two random parts, one of them a key of several lines, keep their places', () => {
  const text = (level: number, random: string) =>
    `level: ${level}\ntoken: ${random}1\n-----BEGIN KEY-----\n${random}\nAg==\n-----END KEY-----\n`
  for (const level of [1, 2])
    expect(kept(text(level, 'aB3d'), text(level, 'Zy8w'), text(1, 'F1rst'))).toBe(text(level, 'F1rst'))
})

test.each([
  ['an ID', () => randomUUID()],
  ['hexadecimal text', () => randomBytes(32).toString('hex')],
  [
    'a key',
    () => String(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' })),
  ],
])('%s is kept whole', (_, random) => {
  const former = random()
  expect(kept(random(), random(), former)).toBe(former)
})

test('only a Secret whose values differ between two renderings is marked as generated', () => {
  const both = renderings('a', 'b')
  const marked = withGeneratedMarked(both[0].objects, randomObjects(both))
  expect(marked.map(({ metadata }) => metadata.annotations)).toEqual([{ 'windlass.dev/generated': 'true' }, undefined])
  expect(marked.map(withoutGeneratedMark)).toEqual(both[0].objects)
})

test.each(['*', 'redis://:*@cache'])('a new Secret gets the password that it shares with the kept value %j', (form) => {
  const login = (password: string) => secret('login', { data: { key: btoa(form.replace('*', password)) } })
  const rendering = (password: string, own: string) => ({
    objects: [secret('backup', { stringData: { url: `postgres://u:${password}@db`, own } }), login(password)],
    hooks: [],
  })
  const both = [rendering('aB3dE6gH', 'own1own1'), rendering('Zy8wV5tS', 'own2own2')] as const
  const [{ objects }] = withKeptValues(both, [[login('F1rstOne')]], () => new Error('refused'))
  expect(objects).toEqual(rendering('F1rstOne', 'own1own1').objects)
})
