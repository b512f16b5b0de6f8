import type { ComponentOf } from '@windlass/stack/component'
import type { ComponentContext, ComponentObjects, ObjectContext } from '../../object/context.ts'
import { resourceId } from '../../object/object.ts'
import { portsOf } from '../../object/ports.ts'
import { endpointGates, serviceProbes } from '../../service-health.ts'
import { portVariable } from '../../variable-names.ts'
import { componentConfig, configFile, jsonFile } from '../objects/config-map.ts'
import { connectionVariables } from '../objects/connection-variables.ts'
import { componentSecrets } from '../objects/secrets.ts'
import { serviceAccount } from '../objects/service-account.ts'
import { clusterService, headlessService } from '../objects/services.ts'
import { type ComponentStorage, componentStorage } from '../objects/storage.ts'
import { cronJob, disruptionBudget, job, replacedTogether, statefulSet } from '../objects/workloads.ts'
import { plainVariables, processVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'
import { probeActions } from '../pods/probes.ts'
import { backupObjects } from './backup.ts'
import { replicas } from './replicas.ts'

const dataDirectory = '/data'

type ProgramContext = ObjectContext & { readonly component: ComponentOf<'service' | 'job' | 'database'> }

/** A program of the user that runs permanently: interchangeable replicas, or replicas with a volume each. */
export function serviceObjects(context: ComponentContext<'service'>): ComponentObjects {
  const { component: service } = context
  const storage = service.storage && componentStorage(context, service.storage, dataDirectory)
  const { supporting, template } = programPods(context, storage)
  const { objects, workload } = replicas({ context, template, storage, gates: endpointGates(service) })
  return { objects: [...supporting, ...objects, ...backupObjects(context)], workload }
}

/** A program of the user that runs once per release, or on a schedule. */
export function jobObjects(context: ComponentContext<'job'>): ComponentObjects {
  const { schedule, retries, deadlineSeconds } = context.component
  const { supporting, template } = programPods(context)
  const attempts = { retries, deadlineSeconds }
  const runs =
    schedule === undefined ? job(context, template, attempts) : cronJob({ context, schedule, template, attempts })
  return {
    objects: [...supporting, runs],
    ...(schedule === undefined && {
      workload: {
        resource: resourceId(runs),
        replicas: 1,
        rolling: { kind: 'once', withinMs: deadlineSeconds * 1_000 },
        gates: [{ kind: 'replicas-ready' }],
      },
    }),
  }
}

/** A database of the user's choice: each replica has a fixed name and a volume. */
export function databaseObjects(context: ComponentContext<'database'>): ComponentObjects {
  const { component: database } = context
  const storage = componentStorage(context, database.storage, database.dataPath)
  const { supporting, template } = programPods(context, storage)
  const set = statefulSet(context, template, storage)
  return {
    objects: [
      ...supporting,
      ...storage.objects,
      headlessService(context),
      clusterService(context, Object.keys(database.ports)),
      set,
      disruptionBudget(context, 'one'),
      ...backupObjects(context),
    ],
    workload: replacedTogether(context, set),
  }
}

/** The pods of a program, and the objects that they cannot start without. */
function programPods(context: ProgramContext, storage?: ComponentStorage) {
  const { component: program, name } = context
  const hasConfig = 'config' in program && Object.keys(program.config).length > 0
  const config = componentConfig(context, hasConfig ? { 'config.json': jsonFile(program.config) } : {})
  const secrets = componentSecrets(context, program.secrets)
  const template = podTemplate({
    context,
    pod: program.pod,
    container: {
      name,
      image: program.image,
      args: program.args,
      env: [
        ...(hasConfig ? processVariables({ configFile, dataDirectory }) : []),
        ...connectionVariables(context),
        ...plainVariables(ownPorts(program)),
        ...secrets.env,
        ...plainVariables(program.env),
      ],
      ports: portsOf(program),
      probes:
        program.kind === 'job' ? undefined : probeActions({ ports: program.ports, probes: serviceProbes(program) }),
      resources: program.resources,
    },
    storage,
    volumes: [config, secrets],
    ...(program.kind === 'job' && { restartPolicy: 'Never' }),
  })
  return {
    supporting: [...serviceAccount(context, program.pod.rights), ...config.objects, ...secrets.objects],
    template,
  }
}

/** Variables with the ports that a program must listen on, the same as for a local process. */
function ownPorts(program: ProgramContext['component']): Readonly<Record<string, string>> {
  const ports = 'ports' in program ? Object.entries(program.ports) : []
  return Object.fromEntries(ports.map(([port, number]) => [portVariable(port), String(number)]))
}
