import { buildContextOf } from '../components/settings/container.ts'
import { builtinPrograms, isBuiltinProgram } from '../program.ts'
import { isBuilt } from '../registry.ts'
import { eachComponent } from './system.ts'

/** Reports images that a deploy to a cluster would have to build, but cannot. */
export const checkBuilds = eachComponent(({ draft, system }) => {
  if (!('image' in draft) || !isBuilt(draft.image)) return []
  const { image, kind } = draft
  // Reported as a custom chain without a program.
  if (image === 'builtin:chain' && 'facts' in draft && draft.facts !== undefined) return []
  if (isBuiltinProgram(image) && builtinPrograms[image].kind !== kind)
    return { path: ['image'], message: `\`${image}\` cannot run as a ${kind}`, hint: 'Set an image.' }
  const build = !isBuiltinProgram(image) && 'build' in draft ? draft.build : undefined
  if (system.hasRegistry === undefined)
    return { path: ['image'], message: 'is built only from a stack file', hint: 'Write it there, and run `deploy`.' }
  if (!system.hasRegistry)
    return {
      path: [build === undefined ? 'image' : 'build'],
      message: `needs an image in ${system.environment}, and there is no registry to push one to`,
      hint: `Write \`registry: registry.example.com/team\` or \`registry: localhost:5001\` under environments.${system.environment}, and \`deploy\` builds it. Or set \`image\`.`,
    }
  if (build === undefined || system.exists(buildContextOf(build))) return []
  const message = `the directory \`${buildContextOf(build)}\` does not exist`
  return { path: ['build'], message, hint: 'Set a path relative to the stack file.' }
})
