import { z } from 'zod'
import { defineFile } from '../files/record-file.ts'

/** The `config` of a component, which its program reads when it starts. */
export const configFile = defineFile({
  name: 'config/*.json',
  schema: z.record(z.string(), z.unknown()),
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'Its program would restart without its `config`.',
  remedy: 'Deploy a change of that component, which writes the file again.',
})
