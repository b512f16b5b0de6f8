import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { offsetBefore } from './client-responses.ts'

test('finds all responses since a time without reading the whole log', () => {
  const directory = mkdtempSync(join(tmpdir(), 'responses-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'responses.log')
  const text = Array.from({ length: 20_000 }, (_, ts) => `{"ts":${ts},"user_id":"shop/","status":200}\n`).join('')
  writeFileSync(path, text)
  const offset = offsetBefore(path, text.length, 15_000_000)
  expect(offset).toBeLessThan(text.indexOf('{"ts":15000,'))
  expect(offset).toBeGreaterThan(text.length / 2)
  expect(offsetBefore(path, text.length, 0)).toBe(0)
})
