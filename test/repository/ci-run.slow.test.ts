import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import { readPasses } from '../../scripts/ci/passes.ts'
import { processesIn } from '../support/harness/home-processes.ts'

const root = join(import.meta.dirname, '../..')
const everyStep = ['lint', 'typecheck', 'deadcode', 'check:readme', 'deferred', 'first', 'second']
const suites = ['first', 'second'].map((name) => ({ name, minutes: 1, required: true, command: `act ${name}` }))

function reportOf(...statuses: string[]): string {
  return JSON.stringify({ testResults: statuses.map((status) => ({ name: status, assertionResults: [{ status }] })) })
}

/** Makes a repository with the real runner and tiny steps. Each step logs its name, and then runs what `during` gave it. */
function smallProject() {
  const folder = mkdtempSync(join(tmpdir(), 'ci-run-'))
  onTestFinished(() => {
    for (const pid of processesIn(`CI_STEP=${folder}`)) process.kill(pid, 'SIGKILL')
    rmSync(folder, { recursive: true })
  })
  const cwd = join(folder, 'project')
  const env = { PATH: `${folder}/bin:${dirname(process.execPath)}:${process.env.PATH}`, TMPDIR: folder }
  const write = (path: string, content: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content, { mode: 0o755 })
  }
  const program = (name: string, script: string) => write(`bin/${name}`, `#!/bin/sh\n${script}\n`)
  const during = (step: string, script: string) => write(`steps/${step}`, script)
  const git = (...words: string[]) => execFileSync('git', words, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim()
  const commit = () => {
    git('add', '.')
    git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--message', 'Change')
  }

  for (const path of ['.ci', 'scripts/ci']) cpSync(join(root, path), join(cwd, path), { recursive: true })
  write('project/scripts/ci/suites.ts', `export const suites = ${JSON.stringify(suites)}`)
  write('project/scripts/ci/passes.json', '{}')
  program('act', 'echo $1 >>$TMPDIR/log; . $TMPDIR/steps/$1')
  program('npm', 'case $1 in exec) shift 3; exec "$@";; run) exec $TMPDIR/bin/act $3;; esac')
  program('npx', 'act deferred')
  program('actionlint', '')
  // Only root installs tools.
  program('id', 'echo 1000')
  for (const step of everyStep) during(step, '')
  during('check:readme', `echo '${reportOf('passed', 'skipped')}' >$VITEST_REPORT`)
  during('deferred', `echo '${reportOf('passed')}' >$VITEST_REPORT`)
  git('init')
  commit()

  function start(script: string) {
    write('log', '')
    const child = spawn('bash', ['-c', `exec 2>&1; ${script}`], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] })
    const ended = Promise.all([text(child.stdout), once(child, 'exit')]).then(([output, [exitCode]]) => {
      const steps = readFileSync(join(folder, 'log'), 'utf8').split('\n').slice(0, -1)
      return { output, exitCode, steps }
    })
    return { child, ended }
  }
  const run = (script: string) => start(script).ended
  const passes = () => readPasses(join(cwd, 'scripts/ci/passes.json'))
  return { folder, write, during, git, commit, start, run, passes }
}

describe.runIf(process.platform === 'linux')('.ci/run, whose watchdog needs Linux,', () => {
  test('resumes after an interruption, but repeats every step in a plain run or after a change', async () => {
    const project = smallProject()
    project.during('second', 'touch $TMPDIR/hangs; tail -f /dev/null')
    const { child, ended } = project.start('exec .ci/run --resume')
    await expect.poll(() => existsSync(join(project.folder, 'hangs'))).toBe(true)
    child.kill()
    expect(await ended).toMatchObject({ exitCode: 1, steps: everyStep })
    expect(Object.keys(project.passes())).toEqual(['first'])

    project.during('second', '')
    const output = expect.stringMatching(/\n\n11 passed, 0 failed\n$/)
    expect(await project.run('.ci/run --resume')).toEqual({ exitCode: 0, steps: ['second'], output })
    expect(await project.run('.ci/run')).toEqual({ exitCode: 0, steps: everyStep, output })

    project.write('project/new.txt', '')
    expect(await project.run('.ci/run --resume')).toMatchObject({ exitCode: 2, steps: [] })
    project.commit()
    expect(await project.run('.ci/run --resume')).toEqual({ exitCode: 0, steps: everyStep, output })
  })

  test('repeats a step whose tests have failed, even if its command succeeded', async () => {
    const project = smallProject()
    project.during('deferred', `echo '${reportOf('passed', 'failed')}' >$VITEST_REPORT`)
    expect(await project.run('.ci/run --resume')).toMatchObject({ exitCode: 1, steps: everyStep })
    expect(await project.run('.ci/run --resume')).toMatchObject({ exitCode: 1, steps: ['deferred'] })
  })

  test('records the tree and the seed of the frozen copy while the checkout changes', async () => {
    const project = smallProject()
    project.during('first', 'touch $TMPDIR/project/new.txt; test ! -e new.txt')
    await project.run('SEED=7 .ci/run --resume HEAD first')
    const [tree, commit] = [project.git('rev-parse', 'HEAD^{tree}'), project.git('rev-parse', '--short=8', 'HEAD')]
    expect(project.passes()).toEqual({ first: expect.objectContaining({ tree, commit, seed: 7 }) })
    expect((await project.run('SEED=8 .ci/run --resume HEAD first')).steps).toEqual(['first'])
  })

  test('credits no commit with uncommitted files, and no tree with a suite during which it changed', async () => {
    const project = smallProject()
    project.write('project/new.txt', '')
    project.git('add', '.')
    project.during('second', 'echo changed >new.txt')
    expect((await project.run('.ci/run first second')).exitCode).toBe(0)
    expect(project.passes()).toEqual({
      first: { tree: project.git('write-tree'), seed: 1, at: expect.any(String), seconds: expect.any(Number) },
    })
  })

  test('ends after a failure of the linter, and names the required suites that did not run', async () => {
    const project = smallProject()
    project.during('lint', 'false')
    expect(await project.run('.ci/run')).toEqual({
      exitCode: 1,
      steps: ['lint', 'typecheck', 'deadcode'],
      output: expect.stringMatching(/\nRequired suites that did not run: first second\n3 passed, 1 failed\n$/),
    })
  })

  const withSteps = 'work=$TMPDIR; source scripts/ci/watchdog.sh; source scripts/ci/steps.sh'

  test('kills and names a hanging step with its daemons, and spares the servers of earlier steps', async () => {
    const project = smallProject()
    // Each of these holds the output open, so the run would not end if one survived.
    project.during('first', 'trap "" TERM; (setsid tail -f /dev/null &); env -i tail -f /dev/null')
    const { output } = await project.run(`${withSteps}
      load_percent() { echo 0; }
      serve() { tail -f /dev/null & server=$!; }
      step server 1 serve
      min_limit_seconds=1 step hanging 0 act first
      step later 1 kill $server
      echo "$passed passed, $failed failed"`)
    expect(output).toMatch(/FAILED: hanging was killed at its limit of 1 s.*\n2 passed, 1 failed\n$/s)
  })

  test('allows three times the estimate, more for short steps and installations, and more under load', async () => {
    const { output, steps: limits } = await smallProject().run(`${withSteps}
      watch_step() { echo $2 >>$TMPDIR/log; }
      { step long 8 wait; step short 1 wait; installation cold 1 wait; } >/dev/null
      load_percent() { echo $load; }
      for load in 0 100 400; do counted_ms; done`)
    expect(limits).toEqual(['1440', '300', '1200'])
    expect(output).toBe('1000\n1000\n250\n')
  })
})
