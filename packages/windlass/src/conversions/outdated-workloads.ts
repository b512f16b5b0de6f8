import type { DescribedRelease } from '@windlass/rollout/described-release'
import { componentsIn } from '@windlass/stack/stored-stack'
import { electsMasterAnnotation, followsPasswordAnnotation } from '@windlass/target/pod-traits'
import { objectBody } from '@windlass/target/resource-body'
import { isInGroup } from '@windlass/target/resource-id'

/** A deploy of 0.6.0 or earlier has built an image with such a tag. */
const earlierImage = /\/windlass-(node|detector|traffic|watcher):0\.[1-6]\.\d+-[0-9a-f]{16}-/

/**
 * Lists the components in a cluster whose pods run an image or a script of a Windlass before 0.7.0. No release has recorded which
 * version rendered a workload, so the pods themselves must show it.
 */
export function outdatedWorkloads({ description, rendered }: DescribedRelease): readonly string[] {
  const components = componentsIn(description)
  const outdated = rendered.resources.filter(({ id, component, body }) => {
    const own = components[component]
    const template = isInGroup(id, 'apps') ? objectBody(body).spec?.template : undefined
    if (own === undefined || template === undefined) return false
    const { containers = [], initContainers: [first] = [] } = template.spec ?? {}
    // The caches of 0.3.0 lack both annotations, and those of 0.4.0 the first.
    const mark = Number(own.replicas) > 1 ? electsMasterAnnotation : followsPasswordAnnotation
    // The failover guard of 0.1.0 mistakes a rejected key for a missing repository.
    const guard = first?.name === 'guard' ? String(first.command) : ''
    return (
      containers.some(({ image = '' }) => earlierImage.test(image)) ||
      (own.kind === 'cache' && template.metadata?.annotations?.[mark] === undefined) ||
      (guard.includes('restic') && !guard.includes('no_repository'))
    )
  })
  return [...new Set(outdated.map(({ component }) => component))]
}
