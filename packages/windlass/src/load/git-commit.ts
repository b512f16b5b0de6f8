import { dirname, resolve, sep } from 'node:path'
import { runProgram } from '@windlass/local/run-program'
import type { Commit } from '@windlass/rollout/release-details'
import type { CommandContext } from '../command.ts'

const answerMs = 5_000
const longestSubject = 200

/** Returns a function that runs Git in the checkout around a file, unless the file belongs to none. */
function gitAround(file: string | undefined, context: CommandContext) {
  if (file === undefined || file === '-') return undefined
  const path = resolve(context.directory, file)
  // The watcher works in the state directory, on files that were stored at another commit.
  if ([path, context.directory].some((one) => one.startsWith(context.home + sep))) return undefined
  const signal = AbortSignal.any([context.interruption.drain, AbortSignal.timeout(answerMs)])
  return (...words: string[]) => {
    const args = ['--no-optional-locks', '-C', dirname(path), ...words]
    return runProgram({ program: 'git', args, purpose: 'read the commit', input: '', env: context.environment, signal })
  }
}

/** Returns the commit that is checked out around a file. There is none without Git, or outside a repository. */
export async function commitAround(file: string | undefined, context: CommandContext): Promise<Commit | undefined> {
  const git = gitAround(file, context)
  if (git === undefined) return undefined
  try {
    const [hash = '', subject = ''] = (await git('log', '-1', '--no-show-signature', '--format=%H%n%s')).split('\n')
    const hasEdits = (await git('status', '--porcelain', '--untracked-files=no')) !== ''
    return { hash, subject: subject.replaceAll(/\p{Cc}/gu, ' ').slice(0, longestSubject), hasEdits }
  } catch {
    return undefined
  }
}

export type CommitRelation = 'included' | 'ahead' | 'diverged' | 'unknown'

/** Says where a commit lies, seen from the checkout around a file. Returns `undefined` without Git, or outside a repository. */
export async function relationOfCommit(
  hash: string,
  file: string,
  context: CommandContext,
): Promise<CommitRelation | undefined> {
  const git = gitAround(file, context)
  const ask = (...words: string[]) =>
    git?.(...words).then(
      (output) => output.trim(),
      () => undefined,
    )
  const head = await ask('rev-parse', 'HEAD')
  if (head === undefined || !/^[0-9a-f]+$/.test(hash)) return undefined
  const base = head === hash ? hash : await ask('merge-base', head, hash)
  if (base === undefined) return 'unknown'
  if (base === hash) return 'included'
  if (base === head) return 'ahead'
  // A rebase gives commits new hashes. Git marks those whose changes this checkout has with a minus.
  const isRebased = (await ask('cherry', head, hash))?.split('\n').every((line) => line.startsWith('-'))
  return isRebased ? 'included' : 'diverged'
}
