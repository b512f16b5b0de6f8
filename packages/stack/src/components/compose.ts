import { composeContainerSchema } from '@windlass/interfaces/container-settings'
import { followsSchema } from '@windlass/interfaces/follower-spec'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { adoptedChainSchema, adoptedMigratesSchema, adoptedSignsSchema, adoptedVoteSchema } from './adopted-chain.ts'
import { serviceBackupsSchema } from './settings/backup.ts'
import { placementFields } from './settings/placement.ts'
import { composeChecksSchema } from './settings/request-check.ts'

const pathsSchema = z.array(z.string().min(1))

const composeChainSchema = adoptedChainSchema.safeExtend({
  port: tcpPortSchema.optional().describe('Port in the container that answers; that of the preset by default'),
  lastVote: adoptedVoteSchema,
  services: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe('The services that are its nodes. If omitted, the service of this name, and those with the same entry'),
})

export const composeSchema = z
  .strictObject({
    kind: z.literal('compose').describe('The services of compose files, on a local target'),
    ...placementFields('application'),
    files: pathsSchema.default([]).describe('Compose files, later ones override; by default those that compose finds'),
    profiles: z.array(z.string().min(1)).default([]).describe('Profiles to enable'),
    envFiles: pathsSchema.default([]).describe('Files with variables, instead of .env'),
    project: z
      .string()
      .regex(/^[a-z0-9][a-z0-9_-]*$/, 'expected the name of a project: lower-case letters, digits, dashes, underscores')
      .optional()
      .describe('Name of the project, as with `docker compose -p`'),
    directory: z.string().min(1).default('.').describe('Where compose is called; that of the stack file by default'),
    signs: adoptedSignsSchema,
    migrates: adoptedMigratesSchema,
    chains: z.record(z.string().min(1), composeChainSchema).default({}).describe('Gates for services that are nodes'),
    follows: z
      .record(z.string().min(1), followsSchema(tcpPortSchema.describe('Port in the container')))
      .optional()
      .describe('By service: the chain that it indexes, and how to query its height'),
    checks: composeChecksSchema,
    backups: serviceBackupsSchema,
    containers: z
      .array(composeContainerSchema)
      .optional()
      .describe('Set by Windlass: the containers that the files describe'),
  })
  .meta({ id: 'compose' })
