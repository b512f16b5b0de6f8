import { expect, test } from 'vitest'
import { parseComposeCommand } from './compose-commands.ts'

test.for([
  ['start', true],
  ['compose start', true],
  ['compose up -d --build', true],
  ['-f compose.yaml --file=prod.yaml up --wait', true],
  ['start db', false],
  ['up -d db', false],
  ['up', false],
  ['up -d --no-start', false],
  ['--dry-run start', false],
  ['exec api npm start', false],
  ['--profile start stop', false],
] as const)('`%s` starts every service and ends: %s', ([line, startsAll]) => {
  expect(parseComposeCommand(line.split(' '))).toMatchObject({ startsAll })
})
