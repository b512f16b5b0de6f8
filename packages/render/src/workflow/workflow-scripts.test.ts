import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { renderText, shop } from './testing/render-text.ts'
import { isInstalled, StepRunner } from './testing/step-runner.ts'

const { workflow } = await renderText(shop)
const noJq = !isInstalled('jq')
const withoutJq = 'jq is missing, which GitHub runners have'
const node = `ghcr.io/example/node@sha256:${'ab'.repeat(32)}`
const prices = `ghcr.io/example/prices@sha256:${'cd'.repeat(32)}`

let runner: StepRunner

beforeEach(() => {
  runner = new StepRunner({ workflow, path: process.env['PATH'] ?? '' })
})

afterEach(() => runner[Symbol.dispose]())

describe('the images of a run', () => {
  const choose = (env: Readonly<Record<string, string>>) => {
    const result = runner.run({ job: 'select', step: 'Select the images', env })
    const images: readonly { readonly name: string }[] = JSON.parse(result.outputs['images'] ?? '[]')
    return { ...result, images, names: images.map(({ name }) => name) }
  }

  it.for([
    { ENVIRONMENT: 'production', COMPONENT: 'whole stack', names: ['node', 'prices'] },
    { ENVIRONMENT: 'production', COMPONENT: 'orders', names: ['prices'] },
    { ENVIRONMENT: 'staging', COMPONENT: 'node', names: ['node'] },
    { ENVIRONMENT: 'test', COMPONENT: 'whole stack', names: ['prices'] },
  ])('are those used by $ENVIRONMENT, $COMPONENT', ({ names, ...env }, { skip }) => {
    skip(noJq, withoutJq)
    const chosen = choose(env)
    expect(chosen).toMatchObject({ exitCode: 0, names })
    for (const image of chosen.images)
      expect(Object.keys(image)).toEqual(['name', 'repository', 'context', 'file', 'target', 'platforms'])
  })

  it('are rejected if the component uses none of them there', ({ skip }) => {
    skip(noJq, withoutJq)
    const { exitCode, stdout } = choose({ ENVIRONMENT: 'test', COMPONENT: 'node' })
    expect(exitCode).toBe(1)
    expect(stdout).toContain('node runs no image of this repository in test')
  })

  it.each(['', '.', 'a b', '-rf', 'a/b', '$(id)', `a\nb`, 'x'.repeat(129)])(
    'are rejected if the version is not a valid tag: %j',
    (VERSION) => {
      expect(choose({ VERSION }).exitCode).toBe(1)
    },
  )

  const keep = (DIGEST: string) =>
    runner.run({
      job: 'images',
      step: 'Save the digest',
      env: { NAME: 'node', REPOSITORY: 'ghcr.io/example/node', DIGEST },
    })

  it('are identified by the digest of the build', () => {
    runner.program('docker', 'exit 1')
    expect(keep('sha256:built').exitCode).toBe(0)
    expect(runner.read('images/node')).toBe('ghcr.io/example/node@sha256:built\n')
  })

  it('are identified by their digest in the registry if nothing is built', () => {
    runner.program('docker', 'echo sha256:found')
    expect(keep('').exitCode).toBe(0)
    expect(runner.read('images/node')).toBe('ghcr.io/example/node@sha256:found\n')
    expect(runner.argumentsOf('docker')).toContain('ghcr.io/example/node:1.4.0')
  })

  it('are not deployed if they are missing in the registry', () => {
    runner.program('docker', 'exit 1')
    expect(keep('').exitCode).toBe(1)
    expect(existsSync(join(runner.directory, 'images/node'))).toBe(false)
  })
})

describe('a plan', () => {
  const noAnswers = { CONFIRM: 'false', KEEP_OUTPUTS: 'false' }
  const plan = (env: Readonly<Record<string, string>> = {}) => {
    runner.program('windlass', 'echo "3 components change"')
    return runner.run({ job: 'plan', step: 'Plan', env: { ...noAnswers, ...env } })
  }

  it('uses the stack file with the images of this run, and is what the deploy executes', () => {
    runner.write('images/node', `${node}\n`)
    runner.write('images/prices', `${prices}\n`)
    expect(plan().exitCode).toBe(0)
    const planned = ['deploy', 'stacks/shop.yaml', '--env', 'production', '--image', node, '--image', prices]
    expect(runner.argumentsOf('windlass')).toEqual([...planned, '--dry-run'])
    expect(runner.read('plan/plan.txt')).toBe('3 components change\n')
    expect(runner.read('summary')).toBe('## Plan for production\n\n    3 components change\n')

    runner.program('windlass', 'exit 0')
    runner.write('windlass.arguments', '')
    expect(runner.run({ job: 'deploy', step: 'Deploy' }).exitCode).toBe(0)
    expect(runner.argumentsOf('windlass')).toEqual(planned)
  })

  it('passes the answers of the inputs to the deploy, but not to the preflight', () => {
    expect(plan({ CONFIRM: 'true', KEEP_OUTPUTS: 'true' }).exitCode).toBe(0)
    expect(runner.read('plan/command')).toMatch(/\n--yes\n--keep-outputs\n$/)
    expect(runner.read('plan/arguments')).not.toContain('--yes')
  })

  it('only sets a new image if a single component is selected', () => {
    runner.write('images/prices', `${prices}\n`)
    expect(plan({ COMPONENT: 'orders' }).exitCode).toBe(0)
    const planned = ['set', 'image', 'orders', prices, '--file', 'stacks/shop.yaml', '--env', 'production']
    expect(runner.argumentsOf('windlass')).toEqual([...planned, '--dry-run'])
  })

  it('uses the stack file unchanged if the environment has no image from the repository', () => {
    expect(plan().exitCode).toBe(0)
    expect(runner.argumentsOf('windlass')).toEqual(['deploy', 'stacks/shop.yaml', '--env', 'production', '--dry-run'])
  })

  it('fails if its command fails', () => {
    runner.program('windlass', 'exit 64')
    expect(runner.run({ job: 'plan', step: 'Plan', env: noAnswers }).exitCode).toBe(64)
  })
})

describe('a deploy', () => {
  it.each([
    { code: 0, outcome: 'deployed' },
    { code: 1, outcome: 'failed' },
    { code: 3, outcome: 'rolled-back' },
    { code: 4, outcome: 'locked' },
    { code: 5, outcome: 'rollback-failed' },
    { code: 64, outcome: 'refused' },
    { code: 130, outcome: 'interrupted' },
  ])('that ends with $code: $outcome', ({ code, outcome }) => {
    runner.write('plan/command', 'deploy\nstacks/shop.yaml\n')
    runner.program('windlass', `exit ${code}`)
    expect(runner.run({ job: 'deploy', step: 'Deploy' })).toMatchObject({ exitCode: code, outputs: { outcome } })
  })

  it('is interrupted once by the signals of a runner, which go only to its shell', () => {
    runner.write('plan/command', 'deploy\nstacks/shop.yaml\n')
    const program = `let signals = 0
      process.on('SIGTERM', () => {
        if (++signals > 1) process.exit(1)
        process.kill(process.ppid, 'SIGTERM')
        setImmediate(() => process.exit(130))
      })
      process.kill(process.ppid, 'SIGINT')
      setTimeout(() => process.exit(0), 60_000)`
    runner.write('deploy.cjs', program)
    runner.program('windlass', `exec '${process.execPath}' deploy.cjs`)
    const interrupted = { exitCode: 130, outputs: { outcome: 'interrupted' } }
    expect(runner.run({ job: 'deploy', step: 'Deploy' })).toMatchObject(interrupted)
  })
})

it('a repository without a lockfile is given the way to install Windlass', () => {
  const { exitCode, stdout } = runner.run({ job: 'check', step: 'Install Windlass' })
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining('from its archive or its Git address')])
})

it.each([
  ['package-lock.json', 'npm', 'ci'],
  ['pnpm-lock.yaml', 'corepack', 'pnpm'],
  ['yarn.lock', 'corepack', 'yarn'],
  ['bun.lock', 'npx', 'bun@1'],
])('a repository with %s is installed by its package manager', (lockfile, program, word) => {
  runner.write(lockfile, '')
  runner.program(program, '')
  expect(runner.run({ job: 'check', step: 'Install Windlass' }).exitCode).toBe(0)
  expect(runner.argumentsOf(program)).toContain(word)
})

it.each(['check', 'plan', 'deploy'])('the job %s writes a secret file for its owner, and removes it', async (job) => {
  const rendered = await renderText(shop.replace(/^ci:[\s\S]*/m, 'ci: { secretFiles: { charts/key.yaml: VALUES } }'))
  using own = new StepRunner({ workflow: rendered.workflow, path: process.env['PATH'] ?? '' })
  const file = join(own.directory, 'charts/key.yaml')
  own.run({ job, step: 'Write a secret file', env: { CONTENT: 'key: $1' } })
  expect([own.read('charts/key.yaml'), statSync(file).mode & 0o777]).toEqual(['key: $1\n', 0o600])
  own.run({ job, step: 'Remove the secret files', env: { KUBECONFIG: 'kubeconfig' } })
  expect(existsSync(file)).toBe(false)
})

it.each(['secretFiles: { ../key.yaml: VALUES }', 'secretFiles: { key.yaml: a b }', 'images: { node: {} }'])(
  'ci with only %s is refused',
  async (setting) => {
    await expect(renderText(shop.replace(/^ci:[\s\S]*/m, `ci: { ${setting} }`))).rejects.toMatchObject({
      code: 'STACK_INVALID',
    })
  },
)

describe('the verdict', () => {
  const good = (number: number, outcome = 'verified') => ({ number, status: 'deployed', verdict: { outcome } })
  const bad = (number: number, left: string) => ({ number, status: 'failed', verdict: { outcome: 'failed', left } })
  const history = (...releases: readonly object[]) => ({ releases })
  const killed = history(good(4), { number: 5, status: 'running' })

  function follow(after: object, { before = history(good(4)) as object, deploy = 'failed', rollback = 'exit 0' } = {}) {
    runner.program('windlass', `echo '${JSON.stringify(before)}'`)
    runner.run({ job: 'deploy', step: 'Record the running release' })
    runner.program('sleep', '')
    runner.program('windlass', `if [ "$1" = history ]; then echo '${JSON.stringify(after)}'; else ${rollback}; fi`)
    const { exitCode, outputs } = runner.run({ job: 'deploy', step: 'Follow the verdict', env: { DEPLOY: deploy } })
    const calls = runner
      .argumentsOf('windlass')
      .join(' ')
      .matchAll(/rollback (\d+) --file stacks\/shop.yaml --env (\S+)/g)
    return { exitCode, outcome: outputs['outcome'], rollbacks: [...calls].map(([, to, place]) => `${to} ${place}`) }
  }

  beforeEach(({ skip }) => skip(noJq, withoutJq))

  it.each([
    ['deployed', history(good(5)), 'deployed'],
    ['not-verified', history(good(5, 'not-verified')), 'deployed'],
    ['refused', history(good(4)), 'failed'],
    ['rolled-back', history(good(4), bad(5, 'rolled-back')), 'rolled-back'],
    ['migrating', history(good(4), bad(5, 'migrating')), 'failed'],
  ])('%s leads to no rollback', (outcome, after, deploy) => {
    expect(follow(after, { deploy })).toEqual({ exitCode: outcome === 'migrating' ? 1 : 0, outcome, rollbacks: [] })
  })

  it.each([
    ['was killed', killed],
    ['was left in part', history(good(4), bad(5, 'partial'))],
    ['has kept the release of its jobs', history(good(5), bad(6, 'rolled-back'))],
  ])('of a deploy that %s leads to a rollback', (_, after) => {
    expect(follow(after)).toEqual({ exitCode: 0, outcome: 'rolled-back', rollbacks: ['4 production'] })
  })

  it.each([
    ['rolled-back', ['3 production/eu']],
    ['migrating', []],
  ])('%s in the second of three clusters rolls back %j', (left, rollbacks) => {
    const before = { clusters: { eu: history(good(3)), us: history(good(5)), asia: history(good(1)) } }
    const after = { clusters: { ...before.clusters, eu: history(good(4)), us: history(good(5), bad(6, left)) } }
    expect(follow(after, { before })).toMatchObject({ outcome: left, rollbacks })
  })

  it('of a cluster that no longer answers does not keep the others from their rollback', () => {
    const before = { clusters: { eu: history(good(3)), us: history(good(5)) } }
    const after = { clusters: { eu: history(good(4)), us: { error: {} } } }
    expect(follow(after, { before }).rollbacks).toEqual(['3 production/eu', '5 production/us'])
  })

  it.each([1, 3])('is followed by a rollback that fails with %i', (exitCode) => {
    expect(follow(killed, { rollback: `exit ${exitCode}` })).toMatchObject({ exitCode, outcome: 'rollback-failed' })
  })

  it('is followed once the lock of a killed deploy has expired', () => {
    const rollback = '[ "$(grep --count rollback "$RUNNER_TEMP/windlass.arguments")" -eq 3 ] || exit 4'
    expect(follow(killed, { deploy: '', rollback })).toMatchObject({ exitCode: 0, outcome: 'rolled-back' })
  })

  it('is failed, and not migrating, if the first new replica has failed a check that must not be undone', () => {
    const kept = { number: 5, status: 'failed', verdict: { left: 'migrating', mustStay: true } }
    expect(follow(history(good(4), kept))).toEqual({ exitCode: 1, outcome: 'failed', rollbacks: [] })
  })

  it('is migrating if the rollback of a killed deploy is refused for a migration', () => {
    const rollback = 'echo "pass --abandon-migration" >&2; exit 1'
    expect(follow(killed, { deploy: '', rollback })).toMatchObject({ exitCode: 1, outcome: 'migrating' })
  })

  it('of a first release has nothing to return to', () => {
    expect(follow(history(bad(1, 'partial')), { before: history() })).toMatchObject({ exitCode: 1, outcome: 'failed' })
  })
})

describe('the kubeconfig', () => {
  it('is readable by its owner only, and removed afterwards', () => {
    const KUBECONFIG = join(runner.directory, 'kubeconfig')
    const env = { KUBECONFIG, CONTENT: 'clusters: []\nusers: []' }
    expect(runner.run({ job: 'deploy', step: 'Write the kubeconfig', env }).exitCode).toBe(0)
    expect(statSync(KUBECONFIG).mode & 0o777).toBe(0o600)
    expect(runner.read('kubeconfig')).toBe('clusters: []\nusers: []\n')
    expect(runner.run({ job: 'deploy', step: 'Remove the kubeconfig', env }).exitCode).toBe(0)
    expect(existsSync(KUBECONFIG)).toBe(false)
  })

  it('is required in the environment', () => {
    const env = { KUBECONFIG: join(runner.directory, 'kubeconfig'), CONTENT: '' }
    const { exitCode, stdout } = runner.run({ job: 'deploy', step: 'Write the kubeconfig', env })
    expect(exitCode).toBe(1)
    expect(stdout).toContain('no secret KUBECONFIG')
  })
})

describe('a notification', () => {
  const notify = (env: Readonly<Record<string, string>>) => {
    runner.program('curl', 'cat > "$RUNNER_TEMP/body"')
    return runner.run({
      job: 'notify',
      step: 'Notify',
      env: {
        WEBHOOK: 'https://hooks.example.com/x',
        OUTCOME: '',
        DEPLOY: 'skipped',
        RESULTS: '',
        ACTOR: 'ada',
        RUN: 'https://run',
        ...env,
      },
    })
  }

  it.for([
    { OUTCOME: 'not-verified', RESULTS: 'success success', says: 'is not verified' },
    { OUTCOME: 'migrating', RESULTS: 'success failure', says: 'needs a person' },
    { OUTCOME: 'deployed', RESULTS: 'success success', says: 'was deployed, started' },
    { OUTCOME: 'rolled-back', RESULTS: 'success failure', says: 'failed and was rolled back' },
    { OUTCOME: 'rollback-failed', RESULTS: 'success failure', says: 'its rollback failed too' },
    { OUTCOME: 'locked', RESULTS: 'success failure', says: 'another command is changing it' },
    { OUTCOME: '', RESULTS: 'failure skipped', says: 'failed before anything was changed' },
    { OUTCOME: '', RESULTS: 'cancelled skipped', says: 'was cancelled before' },
    { OUTCOME: '', DEPLOY: 'cancelled', RESULTS: 'success cancelled', says: 'may have been changed' },
    { OUTCOME: '', DEPLOY: 'failure', RESULTS: 'success failure', says: 'may have been changed' },
    { OUTCOME: '', DEPLOY: 'success', RESULTS: 'success success', says: 'may have been changed' },
    { OUTCOME: '', RESULTS: 'success success skipped', says: 'was planned; nothing was changed' },
  ])('reports the result: $OUTCOME $RESULTS', ({ says, ...env }, { skip }) => {
    skip(noJq, withoutJq)
    expect(notify(env).exitCode).toBe(0)
    const { text } = JSON.parse(runner.read('body'))
    expect(text).toMatch(/^shop in production .*, started by ada: https:\/\/run$/)
    expect(text).toContain(says)
  })

  it('keeps the address of the webhook out of the process list', ({ skip }) => {
    skip(noJq, withoutJq)
    notify({})
    expect(runner.argumentsOf('curl').join(' ')).not.toContain('hooks.example.com')
  })

  it('is skipped without a webhook', () => {
    const { exitCode, stdout } = notify({ WEBHOOK: '' })
    expect(exitCode).toBe(0)
    expect(stdout).toContain('no secret DEPLOYMENTS_WEBHOOK_URL')
    expect(existsSync(join(runner.directory, 'body'))).toBe(false)
  })
})
