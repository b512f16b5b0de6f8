import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const sources = join(import.meta.dirname, '../../packages/rollout/src')

/** The start of an id, or a kind between slashes, in a string or a regular expression. */
const idAsText = /['`^(](v1|apps|batch|autoscaling|processes)[\w|)]*\\?\/|\/(\(|\(\?:)?[A-Z][a-z][\w|()?]*\\?\//
const isComment = (line: string) => /^\s*(\/\/|\/?\*)/.test(line)

test.each([
  "id.startsWith('apps/v1/Deployment/')",
  "id.startsWith('processes/')",
  "id.includes('/CronJob/')",
  String.raw`/^(apps|batch)\//.test(id)`,
  String.raw`/\/(Ingress|Gateway)\//.test(id)`,
])('`%s` matches an id as text', (line) => {
  expect(line).toMatch(idAsText)
})

test('rollout asks the predicates of resource-id.ts instead of matching ids as text', () => {
  const files = globSync('**/*.ts', { cwd: sources }).filter((file) => !file.endsWith('.test.ts'))
  const matches = files.flatMap((file) =>
    readFileSync(join(sources, file), 'utf8')
      .split('\n')
      .filter((line) => idAsText.test(line) && !isComment(line))
      .map((line) => `${file}: ${line.trim()}`),
  )
  expect(files).not.toEqual([])
  expect(matches).toEqual([])
})
