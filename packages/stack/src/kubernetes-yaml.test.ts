import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { kubernetesScalar, parseKubernetesYaml } from './kubernetes-yaml.ts'

// Expected values are the output of `kubectl annotate --local -o json`.
test.each([
  ['0400', 256],
  ['0o400', 256],
  ['-010', -8],
  ['089', 89],
  ['00', 0],
  ['0b101', 5],
  ['0x1_f', 31],
  ['1_000.5', 1000.5],
  ['1.5e3', 1500],
  ['yes', true],
  ['n', false],
  ['OFF', false],
  ['True', true],
  ['~', null],
  ['60:30', '60:30'],
  ['2001-01-01', '2001-01-01'],
  ['0o8', '0o8'],
  ['_1', '_1'],
])('kubectl reads %s as %j', (source, value) => {
  expect(kubernetesScalar(source, parse(source))).toBe(value)
})

test('objects are read as by kubectl, which takes times and dates as text', () => {
  const text = '---\n# nothing\n---\nmode: 0400\nat: 12:30\nday: 2026-01-01\non: yes\ntext: "yes"\n'
  expect(parseKubernetesYaml(text)).toEqual([{ mode: 256, at: '12:30', day: '2026-01-01', true: true, text: 'yes' }])
  expect(() => parseKubernetesYaml('a: [')).toThrow('end with a ]')
})
