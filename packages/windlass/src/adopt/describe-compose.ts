import { statSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { counted } from '@windlass/interfaces/wording'
import { composeFileNames, isComposeText } from '@windlass/stack/compose-description'
import { isStoreImage } from '@windlass/stack/database-images'
import { recogniseNode } from '@windlass/stack/known-nodes'
import { nameFrom } from '@windlass/stack/name'
import { imageRepository } from '@windlass/stack/references'
import { uncheckedContainerAdvice } from '@windlass/stack/unchecked-services'
import type { CommandContext } from '../command.ts'
import { composeMigrationHints } from '../compose/migration-hints.ts'
import { composeStack, namedComposeSource } from '../load/compose-flags.ts'
import { readComposeProjects } from '../load/compose-projects.ts'
import { stackFiles } from '../load/text-file.ts'
import { type DescribedSource, yamlOf } from './describe-source.ts'
import { lastVoteIn, lastVoteRemark } from './last-vote.ts'

/** Describes compose files, with the nodes in them, for a stack file in `directory`; undefined if the paths are none. */
export async function describeCompose(
  paths: readonly string[],
  directory: string,
  context: CommandContext,
): Promise<DescribedSource | undefined> {
  const files = paths.flatMap((path) => (statSync(path).isDirectory() ? filesIn(path) : [path]))
  const [first] = files
  if (first === undefined || !isComposeText(await stackFiles.readFile(first, {}))) return undefined
  const source = await namedComposeSource({ files })
  const named = source && (await composeStack(source, {}, context))
  const stack = named && (await readComposeProjects(named, context)).stack
  const read = stack?.components['compose']
  const containers = (read?.kind === 'compose' && read.containers) || []
  // The image of a node also runs its tools, which listen nowhere and are not restarted.
  const serving = containers.filter(
    ({ kind, restart, published }) => kind === 'service' && (restart !== 'no' || published.length > 0),
  )
  const chains = [...Map.groupBy(serving, ({ image }) => imageRepository(image))].flatMap(([image, nodes]) => {
    const node = recogniseNode(image)
    if (node?.role !== 'node') return []
    const services = [...new Set(nodes.map(({ service }) => service))]
    const port = node.ports.find((one) => nodes.some(({ published }) => published.some(({ inside }) => inside === one)))
    const entry = {
      facts: node.facts,
      port: port ?? node.ports[0],
      quorum: node.follows ? 'none' : undefined,
      lastVote: node.facts === 'cometbft' ? lastVoteIn(nodes) : undefined,
      services,
    }
    return [[services.length === 1 ? nameFrom(services.join()) : `${nameFrom(basename(image))}-nodes`, entry] as const]
  })
  const applications = serving.filter(({ image }) => recogniseNode(imageRepository(image)) === undefined)
  const reached = applications.flatMap(({ service, image, published }) =>
    published.length > 0 && !isStoreImage(image) ? service : [],
  )
  const component = {
    kind: 'compose',
    files: files.map((file) => relative(directory, file)),
    chains: chains.length > 0 ? Object.fromEntries(chains) : undefined,
  }
  return {
    text: `# yaml-language-server: $schema=windlass.schema.json\n${yamlOf({ name: named?.name, components: { compose: component } }, { compose: reached })}`,
    remarks: [
      `Found ${counted(containers.length, 'container')}. Add \`profiles\` if you use any.`,
      ...chains.map(
        ([name, { services }]) =>
          `The gates of the chain ${name} check ${services.join(', ')}. Check its \`port\`, and set its \`blockSeconds\`.`,
      ),
      ...chains.flatMap(([name, { lastVote }]) => (lastVote === undefined ? [] : lastVoteRemark(name, lastVote))),
      ...uncheckedContainerAdvice(applications),
      ...composeBackupHints(containers),
      ...(stack ? composeMigrationHints(stack) : []),
    ],
  }
}

/** Finds the files as compose does: the first of the default names, and the file that overrides it. */
function filesIn(directory: string): readonly string[] {
  const found = composeFileNames.map((name) => join(directory, name)).find(stackFiles.exists)
  const overrides = composeFileNames.map((name) => join(directory, name.replace('.', '.override.')))
  return found === undefined ? [] : [found, ...overrides.filter(stackFiles.exists).slice(0, 1)]
}

const databases = [
  {
    preset: 'postgres',
    name: 'PostgreSQL',
    image: /(^|\/)(postgres|postgis|pgvector)$/,
    data: /^\/var\/lib\/postgresql\b/,
  },
  { preset: 'mongodb', name: 'MongoDB', image: /(^|\/)(mongo|mongodb-community-server)$/, data: /^\/data\/db\b/ },
] as const

/** Suggests a backup with a preset for each compose service that runs a known database. */
function composeBackupHints(containers: readonly ComposeContainer[]): readonly string[] {
  const hints = containers.flatMap(({ kind, service, image, mounts }) => {
    const database = databases.find((one) => one.image.test(imageRepository(image)))
    if (database === undefined || kind !== 'service') return []
    const path = mounts.find(({ target }) => database.data.test(target))?.target
    const paths = path !== undefined && mounts.length > 1 ? `paths: [${path}], ` : ''
    const copies = '{ to: /mnt/backups, password: { from: file, path: copies-password } }'
    return [
      `${service} runs ${database.name}. To back it up without a stop, add a component of kind watcher, and this under \`backups\`:`,
      `  ${service}: { method: copy, preset: ${database.preset}, ${paths}copies: ${copies} }`,
    ]
  })
  return [...new Set(hints)]
}
