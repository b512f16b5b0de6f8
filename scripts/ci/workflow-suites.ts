/** Prints the arguments of `.ci/run` for the GitHub workflow as JSON: the checks, and each suite that needs no cluster or test data. */
import { suites } from './suites.ts'

const names = suites
  .filter(({ place, needs }) => place !== 'cluster' && !needs?.includes('cases'))
  .map(({ name }) => name)
process.stdout.write(`${JSON.stringify(['--checks', ...names])}\n`)
