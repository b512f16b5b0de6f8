import { isDeepStrictEqual } from 'node:util'
import { mayFail } from '@windlass/errors/may-fail'
import type { UpgradedNode } from '@windlass/target/release-queries'
import { hashFile } from '../files/file-facts.ts'
import { fileOf, scriptOf, whyUnusable } from '../supervisor/start-failure.ts'

/** Says why the program of an upgrade could not start with this `PATH`. Returns `undefined` if no reason is found. */
export function whyUpgradeCannotStart(
  { directory, run = [], upgrade }: Omit<UpgradedNode, 'env'>,
  path: string | undefined,
): string | undefined {
  // Variables get their values only at the start.
  if (directory === undefined || path?.includes('$(')) return undefined
  const whyNot = (file: string) => whyUnusable({ file, directory, path })
  // A start script often gets the program as an argument, in the same place as the old one.
  const isProgram = (word: string, index: number) => {
    const old = run[index] ?? ''
    return (
      index === 0 ||
      (run[0] === upgrade?.run?.[0] &&
        run.length === upgrade?.run?.length &&
        old.includes('/') &&
        word.includes('/') &&
        whyNot(old) === undefined)
    )
  }
  const named = upgrade?.run?.filter((word, index) => isProgram(word, index) && !word.includes('$(')) ?? []
  const started = named.flatMap((file) => binaryBehind({ file, directory, path }) ?? [])
  return [...named, ...started].map(whyNot).find(Boolean)
}

/** Whether an upgrade would run the same scripts and programs, by their content, with the same arguments. */
export async function runsSameProgram(
  { directory, run = [], upgrade }: Omit<UpgradedNode, 'env'>,
  path: string | undefined,
): Promise<boolean> {
  if (directory === undefined) return false
  const contentOf = async (file: string) => {
    const found = fileOf({ file, directory, path })
    return found === undefined ? file : hashFile(found).catch(mayFail({ fallback: file }))
  }
  const identify = async (file: string) => {
    const script = scriptOf({ file, directory, path })
    const binary = script && likelyBinaryBehind({ file, directory, path })
    return script && binary ? script.replaceAll(binary, await contentOf(binary)) : contentOf(file)
  }
  const [before, after] = await Promise.all([run, upgrade?.run ?? run].map((words) => Promise.all(words.map(identify))))
  return isDeepStrictEqual(before, after)
}

const wrapper = /(^|\/)((ba|da|z)?sh|env|nice|ionice|taskset|sudo)$/

/** The binary that a program is, or that a script runs by a plain `exec /PATH`. Undefined if only running it would tell. */
export function binaryBehind(program: Parameters<typeof scriptOf>[0]): string | undefined {
  const script = scriptOf(program)
  const binary = script === undefined ? program.file : /^exec +(["']?)(\/[\w./@+-]+)\1(?=\s|$)/m.exec(script)?.[2]
  if (binary === undefined || binary.includes('$(') || wrapper.test(binary)) return undefined
  // A script that names the file twice may install it.
  return script?.indexOf(binary) === script?.lastIndexOf(binary) ? binary : undefined
}

/** Like {@link binaryBehind}, but also follows `exec NAME` and `exec ./PATH` if the script keeps its PATH and directory. */
export function likelyBinaryBehind(program: Parameters<typeof scriptOf>[0]): string | undefined {
  const script = scriptOf(program) ?? ''
  const name = /^exec +(["']?)([\w.][\w./@+-]*)\1(?=\s|$)/m.exec(script)?.[2]
  const isCertain = name !== undefined && !wrapper.test(name) && !/\bPATH=|\bcd\s/.test(script)
  return binaryBehind(program) ?? (isCertain ? name : undefined)
}
