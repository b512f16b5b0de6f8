import { z } from 'zod'
import { nameSchema } from './components/name.ts'
import { buildSchema } from './components/settings/container.ts'
import { isBuiltinProgram } from './program.ts'

/** A name without a dot or a port would be an account on Docker Hub. */
const host = /localhost(:\d+)?|[a-z0-9-]+(\.[a-z0-9-]+)+(:\d+)?|[a-z0-9-]+:\d+/.source
const namespace = /(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*/.source

export const registryNameSchema = z
  .string()
  .regex(new RegExp(`^(${host})${namespace}$`), 'expected a registry and a namespace: registry.example.com/team')

const addressSchema = z
  .string()
  .regex(
    new RegExp(`^(https?://)?(${host})${namespace}$`),
    'expected a host, and a namespace if it has one: registry.example.com/team, localhost:5001, http://10.0.0.5:5000',
  )

export const registrySchema = z
  .union([
    addressSchema,
    z.strictObject({
      push: addressSchema.describe('Its address for this machine'),
      pull: registryNameSchema.describe('Its name for the machines of the cluster'),
    }),
  ])
  .describe('Where `deploy` pushes the images that it builds; http://… without TLS. Defaults to that of `ci`')

/** The images that a deploy builds for a stack. Until it has, each is an {@link unbuiltImage}. */
export const buildsSchema = z.strictObject({
  registry: z.strictObject({ push: z.string(), pull: z.string(), hasTls: z.boolean() }),
  images: z.array(
    z.strictObject({
      component: nameSchema,
      /** Of the setting in the component. */
      path: z.array(z.string()),
      /** Of the repository in the registry. */
      name: z.string(),
      /** Without it, the image is one of Windlass. */
      build: buildSchema.options[1].optional(),
    }),
  ),
  stackFile: z.string(),
  /** Those of all environments. */
  secretFiles: z.array(z.string()),
})

export type Builds = z.infer<typeof buildsSchema>
export type Registry = Builds['registry']

/** As for Docker, a registry on this machine needs no TLS. */
export function registryOf(written: z.infer<typeof registrySchema>): Registry {
  const address = typeof written === 'string' ? written : written.push
  const push = address.replace(/^https?:\/\//, '')
  const hasTls = !/^(http:\/\/|(localhost|[^/:]+\.localhost|127(\.\d+){3})([:/]|$))/.test(address)
  return { push, pull: typeof written === 'string' ? push : written.pull, hasTls }
}

/** What a loaded stack has in place of an image that is still to be built or found. It never reaches a cluster. */
export function unbuiltImage({ pull }: Registry, name: string): string {
  return `${pull}/${name}:unbuilt`
}

/** Stands for the image of a component with `build` while its description is checked. */
export const imageOfBuild = 'build:sources'

/** Stands for the image of backups, like {@link imageOfBuild}. */
export const imageOfBackups = 'build:kubectl'

/** Whether a deploy to a cluster builds the image. */
export function isBuilt(image: unknown): boolean {
  return image === imageOfBuild || image === imageOfBackups || isBuiltinProgram(image)
}

/** Whether a component runs a program of the user. */
export function takesBuild({ kind, facts }: { readonly kind?: unknown; readonly facts?: unknown }): boolean {
  return kind === 'service' || kind === 'job' || kind === 'database' || (kind === 'chain' && facts !== undefined)
}
