import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'

/** A release that is stored or only wanted, with the stack that it was rendered from if that is known. */
export interface DescribedRelease {
  readonly rendered: Rendered
  readonly description?: Stack | undefined
}
