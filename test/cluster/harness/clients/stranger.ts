import { handWrittenPod } from '../../fixtures/hand-written-program.ts'
import { applyAll, expectReady } from '../pods.ts'
import { registryImage } from '../registry-image.ts'
import { temporaryNamespace } from '../temporary-namespace.ts'
import { askPod } from './forwarded-port.ts'

/** A pod in another namespace without network policies, which reports the result of connecting to an address. */
export async function stranger() {
  const namespace = await temporaryNamespace()
  const program = { name: 'stranger', image: await registryImage('stand-in'), ports: { http: 8080 }, probes: 'http' }
  await applyAll(handWrittenPod({ namespace: namespace.name, program }))
  await expectReady(namespace.name, ['stranger'])
  return {
    async connect(host: string | undefined, port: number): Promise<unknown> {
      const path = `/call?host=${host}&port=${port}`
      const found = await askPod({ namespace: namespace.name, pod: 'stranger', port: 8080, path })
      return (found as { reason?: string }).reason ?? 'connected'
    },
    [Symbol.asyncDispose]: () => namespace[Symbol.asyncDispose](),
  }
}
