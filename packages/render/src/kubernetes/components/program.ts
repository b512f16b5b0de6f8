import type { ComponentOf } from '@windlass/stack/component'
import { builtinPrograms } from '@windlass/stack/program'
import { imageRepository } from '@windlass/stack/references'
import { outputGates, outputVariables } from '../../job-outputs.ts'
import type { ComponentContext, ComponentObjects, ObjectContext } from '../../object/context.ts'
import { resourceId } from '../../object/object.ts'
import { serviceOf } from '../../object/service-names.ts'
import { endpointGates, serviceProbes } from '../../service-health.ts'
import { portVariable } from '../../variable-names.ts'
import { type ComponentConfig, componentConfig, configFile, jsonFile } from '../objects/config-map.ts'
import { connectionVariables } from '../objects/connection-variables.ts'
import { componentSecrets, secretVariable } from '../objects/secrets.ts'
import { clusterService } from '../objects/services.ts'
import { type ComponentStorage, componentStorage, dataDirectory } from '../objects/storage.ts'
import { cronJob, job } from '../objects/workloads.ts'
import { plainVariables, processVariables } from '../pods/main-container.ts'
import { type ProbeActions, probeActions } from '../pods/probes.ts'
import { componentPods } from './component-pods.ts'
import { servingReplicas, storingReplicas } from './replicas.ts'

type ProgramContext = ObjectContext & { readonly component: ComponentOf<'service' | 'job' | 'database'> }

/** A program of the user that runs permanently: interchangeable replicas, or replicas with a volume each. */
export function serviceObjects(context: ComponentContext<'service'>): ComponentObjects {
  const { component: service } = context
  const storage = service.storage && componentStorage(context, service.storage, dataDirectory)
  return servingReplicas(context, programPods(context, storage), endpointGates(service))
}

/** A program of the user that runs once per release, or on a schedule. */
export function jobObjects(context: ComponentContext<'job'>): ComponentObjects {
  const { schedule, retries, deadlineSeconds } = context.component
  const { supporting, template } = programPods(context, undefined)
  const attempts = { retries, deadlineSeconds }
  if (schedule !== undefined) return { objects: [...supporting, cronJob({ context, schedule, template, attempts })] }
  const run = job(context, template, attempts)
  const rolling = { kind: 'once', withinMs: deadlineSeconds * 1_000 } as const
  return {
    objects: [...supporting, run],
    workload: {
      resource: resourceId(run),
      replicas: 1,
      rolling,
      gates: [{ kind: 'replicas-ready' }, ...outputGates(context.component)],
    },
  }
}

/** A database of the user's choice: each replica has a fixed name and a volume. */
export function databaseObjects(context: ComponentContext<'database'>): ComponentObjects {
  const { component: database } = context
  const pods = programPods(context, componentStorage(context, database.storage, database.dataPath))
  return storingReplicas(context, pods, { services: [clusterService(context, Object.keys(database.ports))] })
}

function programPods<Storage extends ComponentStorage | undefined>(context: ProgramContext, storage: Storage) {
  const { component: program } = context
  const settings = settingsOf(context)
  const hasConfig = Object.keys(settings).length > 0
  const config = componentConfig(context, hasConfig ? { 'config.json': jsonFile(settings) } : {})
  const secrets = componentSecrets(context, program.secrets)
  const secretVariables = Object.entries(program.secretEnv ?? {}).flatMap(([variable, secret]) =>
    secrets.keys[secret] ? [secretVariable(variable, secrets.keys[secret])] : [],
  )
  return componentPods(context, {
    config: withMountedFiles(config, context, program.mounts),
    secrets,
    storage,
    args: program.args,
    env: [
      ...(hasConfig ? processVariables({ configFile, dataDirectory }) : []),
      ...connectionVariables(context),
      ...plainVariables(ownPorts(program)),
      ...secretVariables,
      ...plainVariables(outputVariables(program, '/dev/termination-log')),
    ],
    probes: program.kind === 'job' ? undefined : programProbes(program),
    restartPolicy: program.kind === 'job' ? 'Never' : undefined,
  })
}

/** The traffic generator that a deploy has built also gets the addresses of the chains that it needs. */
function settingsOf({ component: program, stack }: ProgramContext): object {
  const config = 'config' in program ? program.config : {}
  if (!imageRepository(program.image).endsWith(`/${builtinPrograms['builtin:traffic'].repository}`)) return config
  const chains = program.needs.filter((need) => stack.components[need]?.kind === 'chain')
  const urls = chains.map((chain) => serviceOf(stack, chain, 'rpc')).map(({ name, port }) => `http://${name}:${port}`)
  return { urls, ...config }
}

/** Without a port, a program with a command is alive as long as it runs. */
function programProbes(program: ComponentOf<'service' | 'database'>): ProbeActions | undefined {
  const requests = probeActions({ ports: program.ports, probes: serviceProbes(program) })
  if (program.healthCommand === undefined) return requests
  const command = { exec: { command: program.healthCommand } }
  return { startup: command, ready: command, live: requests?.live }
}

/** Variables with the ports that a program must listen on, the same as for a local process. */
function ownPorts(program: ProgramContext['component']): Readonly<Record<string, string>> {
  const ports = 'ports' in program ? Object.entries(program.ports) : []
  return Object.fromEntries(ports.map(([port, number]) => [portVariable(port), String(number)]))
}

const volume = 'mounted-files'
/** Scripts among them can be started. */
const defaultMode = 0o555

/** The configuration of a program, together with the files that it mounts at paths of their own. */
function withMountedFiles(
  config: ComponentConfig,
  context: ObjectContext,
  mounts: ComponentOf<'service'>['mounts'] = {},
): ComponentConfig {
  const files = Object.entries(mounts).map(([path, { text = '' }], index) => ({ path, text, key: `file-${index}` }))
  const { objects } = componentConfig(context, Object.fromEntries(files.map(({ key, text }) => [key, text])))
  return {
    objects: [...config.objects, ...objects],
    volumes: [
      ...config.volumes,
      ...objects.map(({ metadata: { name } }) => ({ name: volume, configMap: { name, defaultMode } })),
    ],
    mounts: [
      ...config.mounts,
      ...files.map(({ path, key }) => ({ name: volume, mountPath: path, subPath: key, readOnly: true })),
    ],
  }
}
