import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { renderText, shop } from './testing/render-text.ts'

type Rendered = Awaited<ReturnType<typeof renderText>>

const stepsOf = ({ workflow }: Rendered) => Object.values(workflow.jobs).flatMap(({ steps }) => steps)
const scriptsOf = (rendered: Rendered): readonly string[] => stepsOf(rendered).flatMap(({ run }) => run ?? [])

const shopWithoutImages = shop.replace(/^ci:[\s\S]*/m, '')
const shopElsewhere = shop.replaceAll('ghcr.io/example', 'registry.example.com:5000/shop')
const stack = (name: string) => readFileSync(join(import.meta.dirname, '../../../../stacks', `${name}.yaml`), 'utf8')
const built = `name: shop
components: { node: { kind: chain }, web: { kind: service, build: web, ports: { http: 80 } } }
environments:
  test: { target: { kubernetes: { context: a, namespace: shop } }, registry: 'localhost:5001' }
  staging: { target: { kubernetes: { context: b, namespace: shop } }, registry: ghcr.io/example }
  production: { target: { kubernetes: { context: c, namespace: shop } }, registry: registry.example.com/shop }
`
const variants = {
  'with images': shop,
  'without images': shopWithoutImages,
  'with another registry': shopElsewhere,
  'with builds of its deploy': built,
  'of xai': stack('xai'),
  'of anomaly': stack('anomaly'),
  'of lucid': stack('lucid'),
}

describe('the workflow of a stack', () => {
  it('matches the fixture', async () => {
    const { text } = await renderText(shop)
    await expect(text).toMatchFileSnapshot(join(import.meta.dirname, 'fixtures/shop.workflow.yaml'))
  })

  it('is valid YAML with the intended contents', async () => {
    const { workflow, text } = await renderText(shop)
    expect(parse(text)).toEqual(workflow)
  })

  it('can be started for every environment except a local one', async () => {
    const { workflow } = await renderText(shop)
    expect(workflow.on.workflow_dispatch.inputs['environment']).toMatchObject({
      options: ['test', 'staging', 'production'],
    })
  })

  it('runs one deploy per environment at a time, and does not cancel it for another', async () => {
    const { workflow } = await renderText(shop)
    expect(workflow.concurrency).toEqual({ group: 'shop-${' + '{ inputs.environment }}', 'cancel-in-progress': false })
  })

  it('keeps the role of AWS for as long as a job that assumes it may take', async () => {
    const { jobs } = parse((await renderText(shop)).text)
    const logins = Object.values<{ 'timeout-minutes': number; steps: { with?: Record<string, string> }[] }>(
      jobs,
    ).flatMap((job) =>
      job.steps.flatMap((step) => {
        if (step.with?.['role-to-assume'] === undefined) return []
        return Number(/\|\| (\d+)/.exec(step.with['role-duration-seconds'] ?? '')?.[1]) / 60 - job['timeout-minutes']
      }),
    )
    expect(logins.length).toBeGreaterThan(1)
    expect(Math.min(...logins)).toBeGreaterThanOrEqual(0)
  })

  it.each(['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'])(
    'refuses a secret from %s, which would replace the login',
    async (variable) => {
      await expect(renderText(shop.replace(/variable: \w+/, `variable: ${variable}`))).rejects.toMatchObject({
        code: 'RENDER_WORKFLOW_IMPOSSIBLE',
        hint: expect.stringContaining('COPIES_'),
      })
    },
  )

  it('gives jobs only the permissions that they need', async () => {
    const { workflow } = await renderText(shop)
    expect(workflow.permissions).toEqual({})
    expect(Object.entries(workflow.jobs).map(([name, { permissions }]) => [name, permissions])).toEqual([
      ['check', { contents: 'read' }],
      ['select', {}],
      ['images', { contents: 'read', packages: 'write', 'id-token': 'write', attestations: 'write' }],
      ['plan', { contents: 'read', 'id-token': 'write', packages: 'read' }],
      ['deploy', { contents: 'read', 'id-token': 'write', packages: 'read' }],
      ['notify', {}],
    ])
  })

  it('passes secrets only to the steps that plan and deploy', async () => {
    const rendered = await renderText(shop)
    const receiving = stepsOf(rendered).filter(({ env }) => env !== undefined && 'PRICES_API_KEY' in env)
    expect(receiving.map(({ name }) => name)).toEqual(['Plan', 'Preflight', 'Preflight', 'Deploy'])
  })

  it('lets the deploy push what it builds, and the plan only read', async () => {
    const { workflow, text } = await renderText(built)
    const { plan, deploy } = workflow.jobs
    expect([plan?.permissions['packages'], deploy?.permissions['packages']]).toEqual(['read', 'write'])
    const logins = deploy?.steps.filter(({ name }) => name.includes('registry'))
    expect(logins).toMatchObject([
      { if: expect.stringContaining('["staging"]'), with: { password: expect.stringContaining('GITHUB_TOKEN') } },
      {
        if: expect.stringContaining('["production"]'),
        with: { password: expect.stringContaining('REGISTRY_PASSWORD') },
      },
    ])
    expect(plan?.steps.find(({ name }) => name === 'Plan')?.run).toContain('--update-images')
    expect(text).not.toContain('Containerfile')
  })

  it('can promote beside a waiting deploy, with the approval of the same reviewers', async () => {
    const { concurrency, jobs } = parse((await renderText(stack('lucid'))).text)
    expect(concurrency.group).toContain('inputs.action')
    expect(jobs.decide.environment).toBe(jobs.deploy.environment)
    expect(jobs.decide.needs).toBeUndefined()
    for (const name of ['check', 'plan', 'notify']) expect(jobs[name].if).toContain("inputs.action == 'deploy'")
  })

  it('builds no images if the stack file does not say how', async () => {
    const { workflow } = await renderText(shopWithoutImages)
    expect(Object.keys(workflow.jobs)).toEqual(['check', 'plan', 'deploy', 'notify'])
    expect(Object.keys(workflow.on.workflow_dispatch.inputs)).toEqual([
      'environment',
      'skip_preflight',
      'confirm',
      'keep_outputs',
      'dry_run',
    ])
  })

  it('logs in to registries other than GitHub’s with repository secrets', async () => {
    const { text } = await renderText(shopElsewhere)
    expect(text).toMatch(/registry: registry\.example\.com:5000\n +username: \$\{\{ secrets\.REGISTRY_USERNAME \}\}/)
    expect(text).toContain('#   REGISTRY_USERNAME, REGISTRY_PASSWORD: an account with push access')
  })

  it('requires an environment that runs on Kubernetes', async () => {
    const local = shopWithoutImages.replace(/^ {2}test:[\s\S]*/m, '')
    await expect(renderText(local)).rejects.toMatchObject({ code: 'RENDER_WORKFLOW_IMPOSSIBLE' })
  })

  it.each(['GITHUB_KEY', '7UP', 'A-B', 'A }} B'])('rejects a secret from the variable %s', async (variable) => {
    const text = shop.replace('variable: PRICES_API_KEY', `variable: '${variable}'`)
    await expect(renderText(text)).rejects.toMatchObject({ code: 'RENDER_WORKFLOW_IMPOSSIBLE' })
  })

  it('escapes paths that look like an expression or contain a newline', async () => {
    const path = `a\${{ github.token }}\nb.yaml`
    const { workflow, text } = await renderText(shop, path)
    expect(workflow.env['STACK_FILE']).toBe(`a\${{ '\${{' }} github.token }}\nb.yaml`)
    expect(text).not.toMatch(/^b\.yaml/m)
  })
})

it('quotes a name that YAML would misread', async () => {
  const { workflow, text } = await renderText(shopWithoutImages.replace('name: shop', "name: 'on'"))
  expect(workflow.jobs['notify']?.steps[0]?.env?.['STACK']).toBe('on')
  expect(parse(text)).toEqual(workflow)
})

describe.each(Object.entries(variants))('a workflow %s', (_, text) => {
  let rendered: Rendered

  beforeAll(async () => {
    rendered = await renderText(text)
  })

  it('pins every action to a commit, with its version in a comment', () => {
    const used = [...rendered.text.matchAll(/uses: (.*)$/gm)].map(([, use]) => use)
    expect(used.length).toBe(stepsOf(rendered).filter((step) => 'uses' in step).length)
    for (const use of used) expect(use).toMatch(/^[\w-]+\/[\w-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+$/)
  })

  it('has scripts that stop at their first failure and contain no expressions', () => {
    const scripts = scriptsOf(rendered)
    expect(scripts.length).toBeGreaterThan(8)
    for (const script of scripts) {
      expect(script).toMatch(/^set -euo pipefail\n/)
      expect(script).not.toContain('${{')
    }
  })

  it('passes actionlint', (context) => {
    const actionlint = process.env['ACTIONLINT'] ?? 'actionlint'
    const { error, status, stdout } = spawnSync(actionlint, ['-no-color', '-'], {
      input: rendered.text,
      encoding: 'utf8',
    })
    context.skip(error !== undefined, 'actionlint is missing: add it to PATH, or set ACTIONLINT to its path')
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' })
  })
})

it('The choices are exactly the environments on Kubernetes', async () => {
  const name = fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/)
  const environments = fc.dictionary(name, fc.boolean(), { minKeys: 1, noNullPrototype: true })
  await fc.assert(
    fc.asyncProperty(environments, async (places) => {
      const targets = Object.entries(places).map(([environment, local]) => {
        const target = local ? 'local' : `{ kubernetes: { context: "${environment}", namespace: shop } }`
        return `  "${environment}": { target: ${target} }\n`
      })
      const text = `name: shop\ncomponents: {}\nenvironments:\n${targets.join('')}`
      const offered = Object.keys(places).filter((environment) => !places[environment])
      if (offered.length === 0) {
        await expect(renderText(text)).rejects.toMatchObject({ code: 'RENDER_WORKFLOW_IMPOSSIBLE' })
        return
      }
      const { workflow } = await renderText(text)
      expect(workflow.on.workflow_dispatch.inputs['environment']).toMatchObject({ options: offered })
    }),
    { numRuns: generatedInputs(50) },
  )
})
