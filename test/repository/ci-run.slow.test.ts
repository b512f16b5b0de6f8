import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import { readPasses } from '../../scripts/ci/passes.ts'
import { processesIn } from '../support/harness/home-processes.ts'

const root = join(import.meta.dirname, '../..')
const staticChecks = ['deadcode', 'lint', 'typecheck']
const everyStep = [...staticChecks, 'check:readme', 'deferred', 'first', 'second']
const waiting = ['one', 'two', 'three', 'four']
const suiteOf = (name: string) => ({ name, minutes: 1, command: `act ${name}` })
const suites = [
  ...['first', 'second'].map((name) => ({ ...suiteOf(name), required: true })),
  ...waiting.map((name) => ({ ...suiteOf(name), waits: true })),
]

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
  write('project/package.json', '{ "version": "1.2.0", "type": "module" }')
  appendFileSync(join(cwd, 'scripts/ci/watchdog.sh'), 'load_percent() { cat $TMPDIR/load; }\n')
  write('load', '0')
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
      const logged = readFileSync(join(folder, 'log'), 'utf8').split('\n').slice(0, -1)
      // The static checks run side by side, so they begin in any order.
      const checks = logged.filter((step) => staticChecks.includes(step)).toSorted()
      return { output, exitCode, steps: [...checks, ...logged.slice(checks.length)] }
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
    expect(project.passes()).toEqual({ first: expect.objectContaining({ tree, commit, version: '1.2.0', seed: 7 }) })
    expect((await project.run('SEED=8 .ci/run --resume HEAD first')).steps).toEqual(['first'])
  })

  test('credits no commit with uncommitted files, and no tree with a suite during which it changed', async () => {
    const project = smallProject()
    project.write('project/new.txt', '')
    project.git('add', '.')
    project.during('second', 'echo changed >new.txt')
    expect((await project.run('.ci/run first second')).exitCode).toBe(0)
    expect(project.passes()).toEqual({
      first: expect.objectContaining({ tree: project.git('write-tree'), seed: 1, seconds: expect.any(Number) }),
    })
    expect(project.passes()['first']).not.toHaveProperty('commit')
  })

  test('ends after a failure of the linter, and names the required suites that did not run', async () => {
    const project = smallProject()
    project.during('lint', 'false')
    expect(await project.run('.ci/run')).toEqual({
      exitCode: 1,
      steps: staticChecks,
      output: expect.stringMatching(/\nRequired suites that did not run: first second\n3 passed, 1 failed\n$/),
    })
  })

  /** Returns the most suites that ran at once. A waiting suite ends only when `peers` of them have begun. */
  async function mostAtOnce(project: ReturnType<typeof smallProject>, peers: number) {
    for (const name of waiting)
      project.during(name, `until [ $(grep -cv first $TMPDIR/log) -ge ${peers} ]; do sleep 0.1; done`)
    const { output } = await project.run('.ci/run first optional')
    expect(output).toMatch(/\n6 passed, 0 failed\n$/)
    expect(Object.keys(project.passes()).toSorted()).toEqual(['first', ...waiting].toSorted())
    let running = 0
    const changes = output.match(/^(started|passed)(?=: (?!npm))/gm) ?? []
    return Math.max(...changes.map((change) => (change === 'started' ? ++running : --running)))
  }

  test('runs three waiting suites side by side, but only one on a loaded machine', async () => {
    expect(await mostAtOnce(smallProject(), 3)).toBe(3)
    const loaded = smallProject()
    loaded.write('load', '200')
    expect(await mostAtOnce(loaded, 1)).toBe(1)
  })

  test('keeps the output and the files of a failed and of an interrupted step, and nothing of one that has passed', async () => {
    const project = smallProject()
    project.during('second', 'echo expected 200; echo crashed >$CI_EVIDENCE/api.log; false')
    project.during('one', 'echo expected 404; touch $TMPDIR/hangs; tail -f /dev/null')
    const { child, ended } = project.start('exec .ci/run first second one')
    await expect.poll(() => existsSync(join(project.folder, 'hangs'))).toBe(true)
    child.kill()
    expect((await ended).output).toMatch(/expected 200.*expected 404.*evidence of second is in.*evidence of one is in/s)
    const files = globSync(join(project.folder, 'project/.git/ci/evidence/*/*/*')).toSorted()
    expect(files.map((file) => [file.split('/').slice(-2).join('/'), readFileSync(file, 'utf8')])).toEqual([
      ['one/output.log', expect.stringContaining('expected 404')],
      ['second/api.log', 'crashed\n'],
      ['second/output.log', expect.stringContaining('expected 200')],
    ])
  })

  test('records the CPU time of a suite with that of its daemons', async ({ skip }) => {
    const project = smallProject()
    const { output: group } = await project.run('source scripts/ci/cpu-time.sh; close_cpu_group "$(new_cpu_group)"')
    skip(group === '', 'only root can make a control group')
    const burn = 'while (process.cpuUsage().user < 1e6);'
    project.during('first', `(setsid node --eval '${burn}' &) | cat`)
    await project.run('.ci/run first')
    expect(project.passes()['first']?.cpuSeconds).toBeGreaterThanOrEqual(1)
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
