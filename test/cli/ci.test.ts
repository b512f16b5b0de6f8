import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterEach, beforeEach, describe, expect, inject, test } from 'vitest'
import type { GithubWorkflow } from '../../packages/render/src/workflow/github-workflow.ts'
import { isInstalled, StepRunner } from '../../packages/render/src/workflow/testing/step-runner.ts'
import { Place } from '../support/harness/place.ts'

const fixtures = resolve(import.meta.dirname, '../../packages/render/src/workflow/fixtures')
const entry = inject('commandEntry')
const noJq = !isInstalled('jq')

let place: Place

beforeEach(async () => {
  place = await Place.make()
})

afterEach(() => place[Symbol.asyncDispose]())

describe('windlass ci github', () => {
  const expected = readFileSync(join(fixtures, 'shop.workflow.yaml'), 'utf8')

  beforeEach(() => {
    mkdirSync(join(place.directory, 'stacks'))
    cpSync(join(fixtures, 'shop.yaml'), join(place.directory, 'stacks/shop.yaml'))
  })

  test('prints only the workflow of a stack', async () => {
    const { stdout, stderr } = await place.done(['ci', 'github', 'stacks/shop.yaml'])
    expect({ stdout, stderr }).toEqual({ stdout: expected, stderr: '' })
  })

  test('prints its data', async () => {
    const { stdout } = await place.done(['ci', 'github', 'stacks/shop.yaml', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ name: 'Deploy shop', jobs: { deploy: { needs: ['plan'] } } })
  })

  test('writes it to the requested file', async () => {
    const file = '.github/workflows/deploy.yml'
    await place.done(['ci', 'github', 'stacks/shop.yaml', '--output', file])
    expect(place.read(file)).toBe(expected)
  })

  test('refuses a stack file that a job cannot find', async () => {
    const { exitCode, stderr } = await place.run(['ci', 'github', join(fixtures, 'shop.yaml')])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/is outside this directory/)
  })

  test('refuses a stack without a cluster', async () => {
    const { exitCode, stderr } = await place.run(['ci', 'github', place.writeStack()])
    expect(exitCode).toBe(64)
    expect(stderr).toMatch(/No environment of stack\.yaml runs on Kubernetes/)
  })
})

test('the scripts of a workflow deploy, verify and roll back, with the exit codes of the real command', async (context) => {
  context.skip(noJq, 'jq is missing, which GitHub runners have')
  place.write('good.js', "require('http').createServer((_, r) => r.end()).listen(process.env.WINDLASS_HTTP_PORT)\n")
  place.write('bad.js', 'process.exit(7)\n')
  place.write('package.json', '{"type": "commonjs"}\n')
  const describeApp = (image: string) => place.write('stack.yaml', description(image, place.ports.api))
  describeApp('./good.js')
  const { stdout } = await place.done(['ci', 'github', 'stack.yaml', '--json'])
  const workflow: GithubWorkflow = JSON.parse(stdout)
  using runner = new StepRunner({ workflow, path: process.env['PATH'] ?? '', checkout: place.directory })
  runner.program('windlass', `exec '${process.execPath}' '${entry}' --home '${place.home}' "$@"`)
  runner.program('sleep', '')
  const run = (job: string, step: string, env: Readonly<Record<string, string>> = {}) => {
    const stack = { STACK_FILE: 'stack.yaml', ENVIRONMENT: 'local', WINDLASS_OBSERVE_SECONDS: '1' }
    const noAnswers = { CONFIRM: 'false', KEEP_OUTPUTS: 'false' }
    const {
      exitCode,
      outputs,
      stderr,
      stdout: said,
    } = runner.run({ job, step, env: { ...stack, ...noAnswers, ...env } })
    return { exitCode, outputs, said: said + stderr }
  }
  const record = () => expect(run('deploy', 'Record the running release')).toMatchObject({ exitCode: 0 })
  const follow = (DEPLOY: string) => run('deploy', 'Follow the verdict', { DEPLOY })

  expect(run('check', 'Check the stack file')).toMatchObject({ exitCode: 0 })
  record()
  expect(run('plan', 'Plan')).toMatchObject({ exitCode: 0, said: expect.stringContaining('app is created') })
  expect(runner.read('summary')).toContain('    1 component changes')
  expect(run('deploy', 'Deploy')).toMatchObject({ exitCode: 0, outputs: { outcome: 'deployed' } })
  expect(follow('deployed')).toMatchObject({ exitCode: 0, outputs: { outcome: 'deployed' } })
  record()

  describeApp('./bad.js')
  expect(run('deploy', 'Deploy')).toMatchObject({ exitCode: 3, outputs: { outcome: 'rolled-back' } })
  expect(follow('rolled-back')).toEqual({
    exitCode: 0,
    outputs: { outcome: 'rolled-back' },
    said: expect.not.stringContaining('rollback'),
  })
  record()

  await place.run(['deploy', 'stack.yaml', '--no-rollback'])
  expect(follow('failed')).toMatchObject({
    exitCode: 0,
    outputs: { outcome: 'rolled-back' },
  })
  await place.done(['health'])
})

/** One service on this host, and a cluster environment, which every pipeline needs. */
function description(image: string, port: number): string {
  return `
name: shop
components:
  app:
    kind: service
    image: ${image}
    ports: { http: ${port} }
    probes: { ready: { port: http, path: / } }
environments:
  local: { target: local }
  production:
    target: { kubernetes: { context: production, namespace: shop } }
    overrides: { components: { app: { image: 'ghcr.io/example/app@sha256:${'ab'.repeat(32)}' } } }
`
}
