import { readFileSync } from 'node:fs'
import { checkStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { applyPatch, parseSteps } from '../guides/runner/steps.ts'

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

test('a comment states what a command must do', () => {
  const page =
    '## Try\n```sh\n# no heading\na \\\n  b # exits with 3, and soon prints: done\nc # until Ctrl-C\n```\n```text\nd\n```'
  expect(parseSteps(page)).toMatchObject([
    { section: 'Try', exitCode: 3, output: 'done', isRepeated: true, isLongRunning: false },
    { exitCode: 0, output: '', isLongRunning: true },
  ])
})

test('a diff adds text without merging keys, and needs exactly one place', () => {
  expect(applyPatch('a:\n  b: 1\n', ' a:\n+  b: 2\n')).toBe('a:\n  b: 2\n  b: 1\n')
  expect(() => applyPatch('a\nb\na\n', '-a\n')).toThrow('2 times')
  expect(() => applyPatch('ab\n', '-a\n')).toThrow('0 times')
})

test('the edits of the tutorial fit its template, and give a valid stack', async () => {
  const page = read('docs/start/tutorial.md').replaceAll(/YOUR_[A-Z]+/g, 'localhost')
  let text = read('stacks/small-cluster.yaml')
  for (const step of parseSteps(page))
    if (step.kind === 'patch' && step.path === 'windlass.yaml') text = applyPatch(text, step.text)
  const { problems, stacks } = await checkStack({ path: 'windlass.yaml', readFile: async () => text })
  expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
  expect(stacks[0]?.components).toHaveProperty('indexer')
})
