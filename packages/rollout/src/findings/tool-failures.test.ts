import { readFileSync } from 'node:fs'
import { crashLines } from '@windlass/interfaces/log-text'
import { expect, test } from 'vitest'
import { partsOfFinding } from './paragraph.ts'

/* The fixtures are the recorded output of each tool for one small mistake. Only the paths are changed, and npm's usage is shortened. */

test.each([
  ['node-pg-migrate', 'relation "tip" does not exist'],
  ['tsc', "Type 'string' is not assignable"],
  ['vite', "Could not resolve './wallet.js'"],
  ['python', "KeyError: 'DATABASE_URL'"],
  ['node', "Cannot find module 'fastify'"],
  ['npm', 'can only install with an existing'],
  ['pnpm', 'pnpm-lock.yaml is absent'],
  ['rustc', 'mismatched types'],
  ['go', 'undefined: serve'],
  ['hardhat', 'Undeclared identifier'],
])('a failure of %s is reported with its own message', (tool, message) => {
  const output = readFileSync(`${import.meta.dirname}/fixtures/${tool}.txt`, 'utf8')
  const finding = ['job-0 exited with code 1. Its last lines:', ...crashLines(output.split('\n'))].join('\n')
  const { parts, lines } = partsOfFinding({ finding })
  expect(parts?.quote ?? lines.at(-1)).toContain(message)
})
