import { type ComposeContainer, commandProbeSchema } from '@windlass/interfaces/container-settings'
import { shellQuoted } from '@windlass/interfaces/shell-quoted'
import { askRuntimeLater, type ContainerRuntime } from '../processes/container-runtime.ts'

const shell = '/bin/sh'

/**
 * Returns the options with which Docker runs the health check too, because `docker compose start` waits for Docker's result. Docker
 * takes only a command for a shell, so an image without one gets no check: it would always count as unhealthy.
 */
export async function healthCheckOptions(
  runtime: ContainerRuntime,
  { health }: ComposeContainer,
  { image, reveal }: { readonly image: string; readonly reveal: (text: string) => string },
): Promise<readonly string[] | undefined> {
  const probe = commandProbeSchema.safeParse(health).data
  if (runtime !== 'docker' || probe === undefined) return undefined
  if (probe.command[0] !== shell && !(await hasShell(image))) return undefined
  const words = probe.command.map((word) => shellQuoted(reveal(word)))
  return [
    `--health-cmd=exec ${words.join(' ')}`,
    `--health-interval=${Math.ceil(probe.intervalMs)}ms`,
    `--health-timeout=${Math.ceil(probe.timeoutMs)}ms`,
    `--health-start-period=${Math.ceil(probe.startMs)}ms`,
    `--health-retries=${probe.retries}`,
  ]
}

async function hasShell(image: string): Promise<boolean> {
  const options = ['--rm', '--pull=never', '--network=none', '--read-only', '--cap-drop=ALL', '--no-healthcheck']
  return (await askRuntimeLater('docker', ['run', ...options, `--entrypoint=${shell}`, image, '-c', ':'])) !== undefined
}
