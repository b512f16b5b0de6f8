import { canonicalJson } from '@windlass/target/canonical-json'
import { type Rendered, type Resource, secretSourcesAnnotation } from '@windlass/target/resource'

/** Keeps the running version of each Secret that has only read its values from another place. A Secret is named after its values. */
export function withRunningSecrets(desired: Rendered, running: Rendered | undefined): Rendered {
  const withoutSources = ({ body }: Resource) =>
    canonicalJson(
      JSON.parse(JSON.stringify(body, (key, value) => (key === secretSourcesAnnotation ? undefined : value))),
    )
  const resources = desired.resources.map((resource) => {
    const before = resource.id.startsWith('v1/Secret/')
      ? running?.resources.find(({ id }) => id === resource.id)
      : undefined
    const isSame = before !== undefined && withoutSources(before) === withoutSources(resource)
    return isSame ? { ...resource, body: before.body, digest: before.digest } : resource
  })
  return { ...desired, resources }
}
