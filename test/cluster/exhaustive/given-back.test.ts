import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer } from '../harness/api-server.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { freeLock } from '../harness/faults/cut-off.ts'
import { signalled } from '../harness/faults/signalled.ts'
import { writeAs } from '../harness/faults/write-as.ts'
import type { KubernetesObject } from '../harness/kubernetes-object.ts'
import { applyAll } from '../harness/pods.ts'
import { standIn } from '../harness/stacks/stand-in.ts'
import { missingImage, standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

interface SeenObject {
  readonly metadata: {
    readonly uid: string
    readonly labels?: object
    readonly annotations?: Readonly<Record<string, string>>
    readonly managedFields: readonly { readonly manager: string; readonly subresource?: string }[]
  }
  readonly spec: unknown
}

/** Existing objects of another owner, which a release then adopts. */
async function objects(VERSION: string): Promise<readonly KubernetesObject[]> {
  const { body } = await standIn({ name: 'theirs', env: { VERSION } })
  const spec = { selector: { 'app.kubernetes.io/name': 'theirs' }, ports: [{ name: 'http', port: 8080 }] }
  const metadata = { name: 'theirs', labels: { version: VERSION } }
  return [body as KubernetesObject, { apiVersion: 'v1', kind: 'Service', metadata, spec }]
}

describe.runIf(process.env['KUBECONFIG'])('with KUBECONFIG, objects of others that a release adopted', () => {
  let place: CommandPlace
  let before: unknown
  const paths = () => [
    `/apis/apps/v1/namespaces/${place.namespace}/deployments/theirs`,
    `/api/v1/namespaces/${place.namespace}/services/theirs`,
  ]
  /** Desired state of the objects, and their field managers. */
  const seen = async () => {
    const api = apiServer()
    return Promise.all(
      paths().map(async (path) => {
        const { metadata, spec } = (await api.get(path)).body as SeenObject
        const { 'deployment.kubernetes.io/revision': _, ...annotations } = metadata.annotations ?? {}
        const managers = metadata.managedFields.filter(({ subresource }) => !subresource).map(({ manager }) => manager)
        const who = new Set(managers.filter((manager) => manager !== 'kube-controller-manager'))
        return { uid: metadata.uid, labels: metadata.labels, annotations, spec, who: [...who] }
      }),
    )
  }

  beforeAll(async () => {
    const adopted = { kind: 'manifests', objects: await objects('2') }
    const images = await standInImages()
    // Pods of others run here, so the rules have to be asked for.
    const rules = { podSecurity: 'restricted', defaultDeny: true, quota: true, limits: true }
    place = await CommandPlace.make({
      stack: { components: { adopted, api: standInService } },
      images,
      settings: { rules },
    })
    await applyAll([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: place.namespace } }])
    const made = await objects('1')
    for (const [index, path] of paths().entries()) await writeAs('other', path, made[index], 'apply')
    before = await seen()
  })
  afterAll(() => place?.[Symbol.asyncDispose]())

  test('are restored when that release fails', async () => {
    place.write({ api: { image: await missingImage() } })
    const { stdout } = await place.ends(3, 'deploy', '--force-conflicts')
    expect(stdout).toMatch(/Restored to the previous owner: (Deployment|Service) theirs and \w+ theirs\./)
    expect(await seen()).toEqual(before)
    place.write()
  })

  test('are restored by a removal after the command was killed', async () => {
    const killed = signalled({ signal: 'SIGKILL', beforeWrite: 1, since: /deployments\/tested-api/ })
    expect((await place.start(['deploy', '--force-conflicts'], killed).ended).signal).toBe('SIGKILL')
    expect(await seen()).not.toEqual(before)
    await freeLock(place, 'tested')
    await place.ends(0, 'down', '--yes')
    expect(await seen()).toEqual(before)
  })

  test('belong to the release once it has succeeded, and are deleted with it', async () => {
    await place.ends(0, 'deploy', '--force-conflicts')
    await place.ends(0, 'down', '--yes')
    expect(await place.names('/apis/apps/v1', 'deployments')).toEqual([])
    expect(await place.names('/api/v1', 'services')).toEqual([])
  })
})
