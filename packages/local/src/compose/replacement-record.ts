import { join } from 'node:path'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Replacement } from '@windlass/target/observation'
import { z } from 'zod'
import { defineFile } from '../files/record-file.ts'

/* That compose has run a service on other data must be known after `docker compose down` has removed its container. */

const replacementFile = defineFile({
  name: 'data/*/replacement.json',
  schema: z.object({ container: z.string(), otherData: z.string() }),
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'It is unknown whether compose has run this service on other data.',
  remedy: 'Run `windlass up --detach`, which takes over what the compose files describe.',
})

const recordOf = (directory: string) => join(directory, 'replacement.json')

export function recordedReplacement(directory: string): Replacement | undefined {
  const recorded = replacementFile.read(recordOf(directory))
  return recorded && { ...recorded, isRunning: false }
}

/** Records a replacement that has other data. One on the data of the release makes an earlier record obsolete. */
export function recordReplacement(directory: string, { container, otherData }: Replacement): void {
  if (otherData === undefined) forgetReplacement(directory)
  else replacementFile.write(recordOf(directory), { container, otherData })
}

export function forgetReplacement(directory: string): void {
  replacementFile.remove(recordOf(directory))
}

export function haveSameMounts(one: ComposeContainer, other: ComposeContainer | undefined): boolean {
  const placesOf = ({ mounts }: ComposeContainer) => canonicalJson(mounts.filter(({ kind }) => kind !== 'text'))
  return other !== undefined && placesOf(one) === placesOf(other)
}
