import { nodeImage } from '../edits/system.ts'
import { engineOf } from './docker-engine.ts'
import type { Place } from './place.ts'
import { programProject } from './program-project.ts'

export const service = {
  image: nodeImage,
  init: true,
  restart: 'unless-stopped',
  command: ['sh', '-c', 'echo started; exec sleep 600'],
  healthcheck: { test: ['CMD', 'true'], interval: '1s' },
}

/** Starts a database with an anonymous volume, an API that needs it, and further services under compose. */
export function startShop(place: Place, others: object = {}) {
  const engine = engineOf(place)
  const services = { db: { ...service, volumes: ['/data'] }, api: { ...service, depends_on: ['db'] }, ...others }
  place.write('compose.yaml', JSON.stringify({ services }))
  engine.compose('up', '--detach')
  const inside = (name: string, script: string) =>
    engine.docker('exec', `${engine.project}-${name}-1`, 'sh', '-c', script)
  inside('db', 'echo precious >/data/rows')
  const list = (...words: string[]) =>
    engine
      .docker(
        'ps',
        ...words,
        `--filter=label=com.docker.compose.project=${engine.project}`,
        '--format={{.Label "com.docker.compose.service"}}',
      )
      .split('\n')
      .toSorted()
      .join(' ')
  return {
    ...engine,
    ...programProject(place),
    inside,
    running: () => list(),
    existing: () => list('--all'),
    takeOver: () => place.done(['up', '--detach', '--yes', '--boot=false']),
    [Symbol.dispose]: () => void engine.compose('down'),
  }
}
