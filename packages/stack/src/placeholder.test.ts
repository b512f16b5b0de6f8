import { expect, it } from 'vitest'
import { containsPlaceholder, isPlaceholder } from './placeholder.ts'

it.each([
  '',
  ' ',
  'changeme',
  'CHANGE_ME_NOW',
  'replace-me',
  'REPLACE_ME',
  '<token>',
  '$' + '{TOKEN}',
  'TODO',
  'todo: ask',
  'xxx',
  'XXXXXXXX',
  '...',
  'your-api-key',
  'insert key here',
  'placeholder',
  'PLACEHOLDER_PRIVATE_KEY',
  'dummy_token',
  'TODO_SET_ME',
])('recognizes %j as a placeholder', (value) => {
  expect(isPlaceholder(value)).toBe(true)
})

it.each([
  'hunter2',
  'PASSWORD',
  'keys/node',
  'exchange-me',
  'xx',
  'mastodon',
  'changelog',
  'yourself',
  'todo-app',
  'todo_app',
  'tbd7Hq2x',
  'change-metrics',
])('accepts %j as a value', (value) => {
  expect(isPlaceholder(value)).toBe(false)
})

it.each([
  ['REPLACE_WITH_ACTUAL_KEY', true],
  ['mongodb://shop:CHANGE_ME@mongo:27017/shop', true],
  ['jwt-secret-change-in-production', true],
  ['amqp://broker/exchange-messages', false],
  ['https://shop.example/change-method', false],
  ['# Do not change this line.\nport = 80', false],
])('finds a placeholder in %j: %s', (value, expected) => {
  expect(containsPlaceholder(value)).toBe(expected)
})
