import type { Render } from '@windlass/rollout/redescribe'
import { knownStack } from '@windlass/stack/stored-stack'

/** Renders a stored description. It loads the renderer only now, because most rollbacks need none. */
export const renderDescription: Render = async (description, like) => {
  const { renderStack } = await import('@windlass/render/render-stack')
  return renderStack(knownStack(description), like)
}
