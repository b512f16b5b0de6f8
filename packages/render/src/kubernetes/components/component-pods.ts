import type { ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { IEnvVar, IPodTemplateSpec } from 'kubernetes-models/v1'
import type { ObjectContext } from '../../object/context.ts'
import type { KubernetesObject } from '../../object/object.ts'
import { portsOf } from '../../object/ports.ts'
import type { ComponentConfig } from '../objects/config-map.ts'
import type { ComponentSecrets } from '../objects/secrets.ts'
import { serviceAccount } from '../objects/service-account.ts'
import type { ComponentStorage } from '../objects/storage.ts'
import { type MainContainer, plainVariables } from '../pods/main-container.ts'
import { type PodOptions, podTemplate } from '../pods/pod-template.ts'

export interface ComponentPods<Storage = ComponentStorage | undefined> {
  readonly template: IPodTemplateSpec
  readonly storage: Storage
  /** The objects that the pods cannot start without. */
  readonly supporting: readonly KubernetesObject[]
}

interface PodParts<Storage>
  extends Partial<Pick<PodOptions, 'pod' | 'companions' | 'restartPolicy'>>,
    Pick<MainContainer, 'args' | 'ports' | 'probes'> {
  readonly config: ComponentConfig
  readonly secrets: ComponentSecrets
  readonly storage: Storage
  /** Variables of this kind of component; those of the secrets and of the description follow. */
  readonly env: readonly IEnvVar[]
}

/** The pods of a component that runs one image with its configuration and its secrets. */
export function componentPods<Storage extends ComponentStorage | undefined>(
  context: ObjectContext & {
    readonly component: ComponentOf<'broker' | 'cache' | 'database' | 'detector' | 'job' | 'service'>
  },
  parts: PodParts<Storage>,
): ComponentPods<Storage> {
  const { component } = context
  const name = originalNameOf(context.stack, context.name)
  const { config, secrets, storage, args = [], ports = portsOf(component), probes, pod = component.pod } = parts
  const env = [...parts.env, ...secrets.env, ...plainVariables(component.env)]
  const container = { name, image: component.image, args, env, ports, probes, resources: component.resources }
  return {
    template: podTemplate({ ...parts, context, pod, container, volumes: [config, secrets] }),
    storage,
    supporting: [...serviceAccount(context, pod.rights), ...config.objects, ...secrets.objects],
  }
}
