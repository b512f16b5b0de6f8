import { expect, test } from 'vitest'
import { locatedKubernetesYaml } from './kubernetes-yaml.ts'
import { yamlSource } from './load/yaml-source.ts'

const repeated = (alias: string, count: number) => `[${Array(count).fill(alias).join(', ')}]`

test('an anchor that uses another may be used hundreds of times', () => {
  const text = `env: &env { A: "1" }\nservice: &service { env: *env }\nall: ${repeated('*service', 500)}`
  const value = { all: Array(500).fill({ env: { A: '1' } }) }
  expect(yamlSource({ file: 'windlass.yaml', text })).toMatchObject({ value, problems: [] })
  expect(locatedKubernetesYaml(text).documents).toMatchObject([{ value }])
})

const levels = Array.from({ length: 12 }, (_, level) => `a${level + 1}: &a${level + 1} ${repeated(`*a${level}`, 10)}`)

test.each([
  ['contains itself', 'name: a\nenv: &env\n  inner: *env', 3, 'the alias *env is inside its own anchor'],
  ['merges itself', 'env: &env\n  <<: *env', 2, 'the alias *env is inside its own anchor'],
  ['grows tenfold in each line', ['a0: &a0 text', ...levels].join('\n'), 8, 'exceeds 20 million characters'],
])('an anchor that %s is refused with its line', (_, text, line, part) => {
  const reason = expect.stringContaining(part)
  expect(yamlSource({ file: 'windlass.yaml', text }).problems).toMatchObject([{ line, message: reason }])
  expect(locatedKubernetesYaml(text).error).toEqual({ line, reason })
})
