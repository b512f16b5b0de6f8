import type { ContainerRuntime } from '../processes/container-runtime.ts'

/** A command of the engine's client that runs a container in the foreground, and so has its output and its exit code. */
export interface EngineClient {
  readonly entry: ContainerRuntime
  readonly arguments: string[]
  /** The client passes these variables on to the container. */
  readonly variables?: Readonly<Record<string, string>>
}
