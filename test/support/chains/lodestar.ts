import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'

/** This folder has Lodestar 1.5.1 in node_modules, and the Node.js 20 that it needs as `node`. */
export const lodestarHome = process.env['LODESTAR_HOME'] ?? ''
export const node = join(lodestarHome, 'node')
export const lodestar = join(lodestarHome, 'node_modules/.bin/lodestar')
export const env = { LODESTAR_PRESET: 'minimal', NODE_BACKEND: 'js' }

/** Runs the Node.js of Lodestar, and returns its output. */
export async function runNode(...words: string[]): Promise<string> {
  return (await promisify(execFile)(node, words, { cwd: lodestarHome, env, maxBuffer: 2 ** 24 })).stdout
}

/** Returns the last line that a script prints. It can import the packages of Lodestar. */
export async function printed(script: string): Promise<string> {
  return (await runNode('--input-type=module', '--eval', script)).trim().split('\n').at(-1) ?? ''
}

/**
 * After an epoch without blocks, as after a slow start, Lodestar waits for ever for a peer that is ahead. This version has no flag
 * for that limit, so its nodes load this script.
 */
export const bearEmptySlots = `Object.defineProperty(Object.prototype, 'slotImportTolerance', { get: () => 1000, set() {} })`
