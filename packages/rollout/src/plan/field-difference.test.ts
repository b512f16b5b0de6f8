import { describe, expect, it, test } from 'vitest'
import { fieldDifference, lineDifference, shortenedChange } from './field-difference.ts'

describe('the difference of two bodies', () => {
  it('lists each changed value by its path, in order', () => {
    const from = { config: { level: 'info', peers: 50 }, gone: true, same: [1] }
    const to = { config: { level: 'debug', peers: 50 }, added: { a: 1 }, same: [1] }
    expect(fieldDifference({ from, to })).toEqual([
      { path: 'added', to: '{"a":1}' },
      { path: 'config.level', from: '"info"', to: '"debug"' },
      { path: 'gone', from: 'true' },
    ])
  })

  it('matches list items by name, or else by position', () => {
    const from = {
      env: [
        { name: 'A', value: '1' },
        { name: 'B', value: '2' },
      ],
      args: ['x', 'y'],
    }
    const to = {
      env: [
        { name: 'N', value: '0' },
        { name: 'A', value: '1' },
        { name: 'B', value: '3' },
      ],
      args: ['x', 'z'],
    }
    expect(fieldDifference({ from, to })).toEqual([
      { path: 'args[1]', from: '"y"', to: '"z"' },
      { path: 'env[B].value', from: '"2"', to: '"3"' },
      { path: 'env[N]', to: '{"name":"N","value":"0"}' },
    ])
  })

  it('masks values that look like secrets, wherever their names are', () => {
    const body = (value: string) => ({
      apiKey: value,
      env: [{ name: 'DB_PASSWORD', value }],
      secrets: { tls: { value } },
      new: value === 'new' ? { accessToken: value, user: 'u' } : null,
    })
    const text = JSON.stringify(fieldDifference({ from: body('old'), to: body('new') }))
    expect(text).not.toContain('"old')
    expect(JSON.parse(text)).toEqual([
      { path: 'apiKey', from: '(hidden)', to: '(hidden)' },
      { path: 'env[DB_PASSWORD].value', from: '(hidden)', to: '(hidden)' },
      { path: 'new', from: 'null', to: '{"accessToken":"(hidden)","user":"u"}' },
      { path: 'secrets.tls.value', from: '(hidden)', to: '(hidden)' },
    ])
  })

  it('shows which secret is used', () => {
    const volume = (name: string) => ({ secret: { name }, mounted: { secretName: name } })
    const names = { from: '"keys-1"', to: '"keys-2"' }
    expect(fieldDifference({ from: volume('keys-1'), to: volume('keys-2') })).toEqual([
      { path: 'mounted.secretName', ...names },
      { path: 'secret.name', ...names },
    ])
  })

  it('does not mask ordinary names', () => {
    const names = { maxPeers: 1, keepAlive: 1, keyCount: 1, monkey: 1 }
    const to = Object.fromEntries(Object.keys(names).map((name) => [name, 2]))
    expect(fieldDifference({ from: names, to }).map((change) => change.to)).toEqual(['2', '2', '2', '2'])
  })

  it('compares JSON text by field, and masks secrets in it', () => {
    const file = (config: object) => ({ data: { 'config.json': `${JSON.stringify(config, null, 2)}\n` } })
    const same = { peers: Array.from({ length: 50 }, (_, i) => `node-${i}`) }
    const from = file({ ...same, mining: { maxHashesPerSecond: 100 }, apiKey: 'old-one' })
    const to = file({ ...same, mining: { maxHashesPerSecond: 9000 }, apiKey: 'new-one', rpc: { authToken: 'other' } })
    expect(fieldDifference({ from, to })).toEqual([
      { path: 'data.config.json: apiKey', from: '(hidden)', to: '(hidden)' },
      { path: 'data.config.json: mining.maxHashesPerSecond', from: '100', to: '9000' },
      { path: 'data.config.json: rpc', to: '{"authToken":"(hidden)"}' },
    ])
  })

  it('reports JSON with equal values as a change of layout', () => {
    const change = fieldDifference({ from: { file: '{"a":1,"b":2}' }, to: { file: '{ "b": 2, "a": 1 }' } })
    expect(change).toEqual([{ path: 'file: layout', from: '(the same values)', to: '(written differently)' }])
  })

  it('compares other text line by line', () => {
    const from = { data: { 'redis.conf': 'port 6379\nmaxmemory 100mb\nappendonly yes\n' } }
    const to = { data: { 'redis.conf': 'port 6379\nmaxmemory 200mb\nappendonly yes\n' } }
    expect(fieldDifference({ from, to })).toEqual([
      { path: 'data.redis.conf: line 2', from: '"maxmemory 100mb"', to: '"maxmemory 200mb"' },
    ])
  })

  it('masks secrets in text that only one side has', () => {
    const data = {
      'config.json': '{ "apiKey": "a-secret", "level": "info" }',
      'redis.conf': 'port 1\nrequirepass a-secret',
    }
    expect(fieldDifference({ from: {}, to: data })).toEqual([
      { path: 'config.json', to: JSON.stringify('{"apiKey":"(hidden)","level":"info"}') },
      { path: 'redis.conf', to: JSON.stringify('port 1\nrequirepass (hidden)') },
    ])
    const container = { env: [{ name: 'DB_PASSWORD', value: 'a-secret' }] }
    expect(JSON.stringify(fieldDifference({ from: {}, to: { container } }))).not.toContain('a-secret')
  })

  it('is complete, however large it is', () => {
    const body = (value: string) => Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`field${i}`, value]))
    const changes = fieldDifference({ from: body('a'), to: body('b'.repeat(1000)) })
    expect(changes).toHaveLength(100)
    expect(changes[0]?.to).toBe(JSON.stringify('b'.repeat(1000)))
  })
})

const difference = (from: readonly string[], to: readonly string[]) =>
  lineDifference({ from: from.join('\n'), to: to.join('\n') })

test('a changed line is shown with its old version', () => {
  expect(difference(['a', 'b 1', 'c'], ['a', 'b 2', 'c'])).toEqual([{ path: 'line 2', from: '"b 1"', to: '"b 2"' }])
})

test('added and removed lines do not shift the others', () => {
  expect(difference(['a', 'b', 'c', 'd', 'e'], ['new', 'a', 'b', 'e', 'last'])).toEqual([
    { path: 'line 1', to: '"new"' },
    { path: 'line 3', from: '"c"' },
    { path: 'line 4', from: '"d"' },
    { path: 'line 5', to: '"last"' },
  ])
})

test('two texts without common lines differ in every line', () => {
  expect(difference(['a', 'b'], ['c', 'd', 'e'])).toHaveLength(5)
})

test.each([
  ['requirepass old', 'requirepass new', 'requirepass (hidden)'],
  ['url redis://user:old@cache/0', 'url redis://user:new@cache/0', 'url redis://user:(hidden)@cache/0'],
  ['  apiKey: old', '  apiKey: new', '  apiKey: (hidden)'],
  [
    'geth --jwtsecret a --cache 1 --token=a',
    'geth --jwtsecret b --cache 1 --token=b',
    'geth --jwtsecret (hidden) --cache 1 --token=(hidden)',
  ],
  ['--password "a --b" --http', '--password c d --http', '--password (hidden) --http'],
  ['--use-token --password a --http', '--use-token "b --c', '--use-token (hidden)'],
  ['db.password=old', 'db.password=new', 'db.password=(hidden)'],
  ['"authToken":"old",', '"authToken":"new",', '"authToken":(hidden)'],
  [
    'jaas=Login required password="old";',
    'jaas=Login required password="new";',
    'jaas=Login required password=(hidden)',
  ],
])('the secret in %s is masked', (from, to, shown) => {
  const line = JSON.stringify(shown)
  expect(difference(['x', from], ['x', to])).toEqual([{ path: 'line 2', from: line, to: line }])
})

test('lines indented below the name of a secret are masked too', () => {
  const file = (value: string) => [
    '- name: DB_PASSWORD',
    `  value: ${value}`,
    'privateKey: |',
    `  ${value}`,
    `port: ${value}`,
  ]
  expect(difference(file('1'), file('2'))).toEqual([
    { path: 'line 2', from: '"  (hidden)"', to: '"  (hidden)"' },
    { path: 'line 4', from: '"  (hidden)"', to: '"  (hidden)"' },
    { path: 'line 5', from: '"port: 1"', to: '"port: 2"' },
  ])
})

test('an image name that resembles a secret is shown', () => {
  expect(difference(['', 'image: tokens/token-api:1'], ['', 'image: tokens/token-api:2'])[0]?.to).toContain(
    'token-api:2',
  )
})

test('a short change is shown unchanged', () => {
  const change = { path: 'image', from: `"${'a'.repeat(100)}:1"`, to: `"${'a'.repeat(100)}:2"` }
  expect(shortenedChange(change)).toEqual(change)
})

test('long values are shown around their difference', () => {
  const value = (middle: string) => `${'a'.repeat(500)}${middle}${'z'.repeat(500)}`
  const { from = '', to = '' } = shortenedChange({ path: 'text', from: value('before'), to: value('after') })
  expect(from).toMatch(/^…a{30}beforez+…$/)
  expect(to).toMatch(/^…a{30}after/)
  expect([from.length, to.length]).toEqual([120, 120])
})

test('a long value without a counterpart is shown from its start', () => {
  expect(shortenedChange({ path: 'text', to: `begins${'z'.repeat(500)}` })).toEqual({
    path: 'text',
    to: `begins${'z'.repeat(113)}…`,
  })
})

test('every value of a Kubernetes Secret is masked, whatever it is called', () => {
  const secret = (value: string) => ({
    ...{ apiVersion: 'v1', kind: 'Secret', metadata: { labels: { v: value } } },
    ...{ data: { uri: value, name: value, 'redis.conf': value }, stringData: { host: value } },
  })
  const [from, to] = ['b2xk', 'bmV3'].map((value) => {
    const yaml = `kind: Secret\ndata:\n  uri: ${value}\nlabel: ${value}\n`
    return { items: [secret(value)], applied: JSON.stringify(secret(value)), yaml, [value]: secret(value) }
  })
  const changes = fieldDifference({ from, to })
  const shown = changes.filter((change) => /b2xk|bmV3/.test(`${change.from} ${change.to}`)).map(({ path }) => path)
  expect(changes.map(({ path }) => path)).toEqual(
    expect.arrayContaining(['items[0].data.uri', 'items[0].data.name', 'applied: data.uri', 'yaml: line 3']),
  )
  // Only what is no value of the Secret.
  expect(shown).toEqual(['applied: metadata.labels.v', 'b2xk', 'bmV3', 'items[0].metadata.labels.v', 'yaml: line 4'])
  const whole = changes.find(({ path }) => path === 'b2xk')?.from ?? ''
  expect(JSON.parse(whole)).toMatchObject({ data: '(hidden)', stringData: '(hidden)' })
})

test('a run of inserted arguments is one change, and shifts no other', () => {
  const changes = fieldDifference({ from: { args: [...'axyz'] }, to: { args: [...'abcdefxyz'] } })
  expect(changes).toEqual([{ path: 'args[1]', to: '["b","c","d","e","f"]' }])
})

test('the login in a header is masked', () => {
  const probe = (value: string) => ({ httpHeaders: [{ name: 'Authorization', value }] })
  const shown = (from: unknown, to: unknown) => JSON.stringify(fieldDifference({ from, to }))
  const [first, second] = [btoa('ci:first'), btoa('ci:second')]
  expect(shown(probe(`Basic ${first}`), probe(`Basic ${second}`))).not.toMatch(new RegExp(`${first}|${second}`))
  expect(shown({}, probe(`Basic ${second}`))).not.toContain(second)
  expect(shown({ title: 'Basic settings' }, { title: 'Basic Information' })).toContain('Basic Information')
})
