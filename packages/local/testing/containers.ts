import { spawnSync } from 'node:child_process'
import type { TestContext } from 'vitest'
import { findContainerRuntime } from '../src/processes/container-runtime.ts'

/**
 * Returns the first of these images that this machine has and can run. Otherwise it skips the test with the reason.
 */
export function runnableImage({ skip }: Pick<TestContext, 'skip'>, images: readonly string[]): string {
  try {
    const runtime = findContainerRuntime('The test runs a container')
    const image = images.find((name) => spawnSync(runtime, ['image', 'inspect', name]).status === 0)
    if (image === undefined) throw new Error(`${runtime} does not have the image ${images.join(' or ')}`)
    const { status, stderr } = spawnSync(runtime, ['run', '--rm', '--entrypoint', 'true', image], { encoding: 'utf8' })
    if (status !== 0) throw new Error(`${runtime} cannot run containers here: ${stderr.trim()}`)
    return image
  } catch (error) {
    return skip((error as Error).message)
  }
}
