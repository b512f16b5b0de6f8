import { statSync } from 'node:fs'
import { isLocalImage, pullTag } from '@windlass/local/pulled-images'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { deniesMigration, migratorsOf } from '@windlass/rollout/may-migrate'
import type { Release } from '@windlass/rollout/release'
import { mayHoldKey } from '@windlass/rollout/unnamed-starts'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Claim, Holder } from '@windlass/target/claim'
import { holdersOf } from '@windlass/target/holders-of'
import { processSetSchema } from '@windlass/target/process-set'
import { type CommandContext, usageError } from '../command.ts'
import { sayLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

interface PullFlags {
  /** `true` pulls all tags that need no naming. */
  readonly pull?: true | readonly string[]
  readonly component?: readonly string[]
  readonly dryRun?: boolean
}

/** A service or component whose image comes from a tag. */
interface TagUser {
  readonly holder: Holder
  readonly image: string
  readonly options: string[]
  readonly isCompose: boolean
  /** Why its tag is pulled only when it is named. */
  readonly caution: string | undefined
}

/** Pulls the tags of the last release again, and names those that it leaves out. Throws `LOCAL_IMAGE_MISSING`. */
export async function pullTags(flags: PullFlags, target: OpenedTarget, context: CommandContext): Promise<void> {
  if (target.place !== undefined)
    throw usageError('--pull is for containers on this machine.', 'In a cluster, pass the new digest with --image.')
  if (flags.component !== undefined)
    throw usageError('--pull cannot be combined with --component.', 'Name the services after it: --pull api web.')
  const release = latestRelease(
    await readIntactReleases({ records: target.records, signal: context.interruption.drain }),
  )
  const users = release ? tagUsersOf(release, target) : []
  const names = flags.pull === true ? [] : (flags.pull ?? [])
  refuseUnknown(names, users)
  const isNamed = (user: TagUser) => names.some((name) => hasName(user, name))
  for (const sharing of Map.groupBy(users, ({ image }) => canonicalTag(image)).values()) {
    const [first] = sharing
    if (first === undefined || (names.length > 0 && !sharing.some(isNamed))) continue
    const { image, options } = first
    const held = sharing.filter((user) => user.caution !== undefined && !isNamed(user))
    const reasons = held.map(({ holder, caution }) => `${holder.name} ${caution}`)
    if (names.length === 0 && isLocalImage(image)) reasons.push('it did not come from a registry')
    if (reasons.length > 0) {
      const all = sharing.map(({ holder }) => holder.name).join(' ')
      sayLines([`${image} is not pulled, because ${reasons.join(', and ')}. To pull it, pass --pull ${all}`], context)
    } else if (flags.dryRun) sayLines([`${image} would be pulled; this plan shows the image that is here.`], context)
    else {
      const components = sharing.flatMap(({ isCompose, holder }) => (isCompose ? [] : holder.component))
      await pullTag(context.home, { image, options, components, isUsedByCompose: components.length < sharing.length })
    }
  }
}

/** Gives one spelling to the names of a tag, such as `postgres` and `docker.io/library/postgres:latest`. */
function canonicalTag(image: string): string {
  return image.replace(/^(docker\.io\/)?(library\/)?/, '').replace(/:latest$/, '')
}

function hasName({ holder }: TagUser, name: string): boolean {
  return holder.name === name || holder.component === name
}

function refuseUnknown(names: readonly string[], users: readonly TagUser[]): void {
  const unknown = names.find((name) => !users.some((user) => hasName(user, name)))
  if (unknown === undefined) return
  const known = users.map(({ holder }) => holder.name).join(', ') || 'none'
  throw usageError(
    `--pull names \`${unknown}\`, which has no tag to pull in the last release.`,
    `These have one: ${known}. A stack file goes before --pull.`,
  )
}

function tagUsersOf(release: Release, target: OpenedTarget): readonly TagUser[] {
  const sets = new Map(release.rendered.resources.map(({ id, body }) => [id, processSetSchema.parse(body)]))
  const replicas = [...sets.values()].flatMap((set) => set.replicas)
  const built = replicas.flatMap(({ compose }) => (compose?.build ? compose.image : []))
  return holdersOf(release).flatMap((holder) => {
    const { container } = sets.get(holder.resource) ?? {}
    const { compose, name } = replicas.find((replica) => replica.compose?.service === holder.name) ?? {}
    const image: string | undefined = compose?.image ?? componentsIn(release.description)[holder.component]?.image
    if (container === undefined || container.build !== undefined || compose?.pull === 'never') return []
    if (image === undefined || image.includes('@') || built.includes(image)) return []
    const hasImageVolume = name !== undefined && Boolean(target.serverFacts?.().anonymousMounts(name).length)
    const dataCaution = isDatabase(holder, release, hasImageVolume) ? 'keeps data' : undefined
    return {
      holder,
      image,
      options: compose?.options.filter((option) => option.startsWith('--platform=')) ?? [],
      isCompose: compose !== undefined,
      caution: mayHoldKey({ target }, holder) ? 'may sign' : dataCaution,
    }
  })
}

/** Whether a new image may convert the data of a service. A mounted file, such as its configuration, is no database. */
function isDatabase({ resource, data, isJob }: Holder, release: Release, hasImageVolume: boolean): boolean {
  if (isJob || deniesMigration(release, resource)) return false
  const isFile = ({ kind, name }: Claim) => kind === 'path' && statSync(name, { throwIfNoEntry: false })?.isFile()
  return hasImageVolume || (migratorsOf(release).get(resource)?.hasOwnData === true && !data.every(isFile))
}
