import type { Place } from './place.ts'

/** Returns a program that answers each request with the value of an expression, and drains on SIGTERM. */
export function serverAnswering(expression: string, setup = ''): string {
  return `const fs = require('fs')
${setup}
const server = require('http').createServer((request, response) => response.end(String(${expression})))
server.listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
process.on('SIGTERM', () => server.close())`
}

/** Drives a stack of the user's own programs, whose service `api` runs api/main.js. */
export function programProject(place: Place) {
  const api = { kind: 'service', directory: 'api', run: ['node', 'main.js'], ports: { http: place.ports.api } }
  return {
    describe(settings: object = {}, others: object = {}): void {
      const components = { api: { ...api, ...settings }, ...others }
      place.write('windlass.yaml', JSON.stringify({ name: 'own', components }))
    },
    /** Runs a command with its default output, and returns the exit code followed by all that it has printed. */
    async windlass(line: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
      const environment = { WINDLASS_VERBOSE: '0', ...variables }
      const { exitCode, stdout, stderr } = await place.run(line.split(' '), { environment })
      return `${exitCode} ${stderr}${stdout}`
    },
    async get(path = '/', port = place.ports.api): Promise<string> {
      return (await fetch(`http://127.0.0.1:${port}${path}`, { headers: { connection: 'close' } })).text()
    },
  }
}
