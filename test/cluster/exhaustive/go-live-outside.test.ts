import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { GoLiveResult } from '../../../packages/windlass/src/commands/go-live.ts'
import type { Surroundings } from '../../support/harness/running-command.ts'
import { prometheusOf } from '../fixtures/prometheus.ts'
import { writeCertificate } from '../harness/certificate.ts'
import { entryAddress } from '../harness/clients/ask-ingress.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { goLiveChecks } from '../harness/go-live-checks.ts'
import { kubectl } from '../harness/kubectl.ts'
import { applyAll, expectReady, podsOf } from '../harness/pods.ts'
import { standInImages, standInService, standInStore } from '../harness/stacks/stand-in-components.ts'
import { type TemporaryNamespace, temporaryNamespace } from '../harness/temporary-namespace.ts'

const host = 'page.windlass.test'
const resolvedHost = resolve(import.meta.dirname, '../fixtures/resolved-host.ts')
const write = "require('node:fs').writeFileSync('/backup/archive', process.env.STORE_HOST)"

const components = {
  store: {
    ...standInStore,
    backup: { method: 'archive', image: 'node:24-bookworm-slim', args: ['node', '--eval', write], size: '16Mi' },
  },
  page: { ...standInService, phase: 'application', replicas: 2, metrics: { port: 'http', path: '/metrics' } },
  entry: {
    kind: 'ingress',
    class: 'traefik',
    controller: { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' }, middlewares: false },
    host,
    tls: { secret: 'page-certificate' },
    routes: [{ component: 'page', port: 'http' }],
  },
}

const certificateCheck = `certificate-valid/entry/${host}/14`
const metricsCheck = 'metrics-read/page/tested-page/http//metrics'
const backupCheck = 'backup-recent/store/12'

describe('the go-live checks of the surroundings of a release', () => {
  let watchers: TemporaryNamespace
  let place: CommandPlace

  beforeAll(async () => {
    watchers = await temporaryNamespace()
    const watch = { kind: 'monitoring', namespace: watchers.name }
    place = await CommandPlace.make({ stack: { components: { ...components, watch } }, images: await standInImages() })
    await place.ends(0, 'deploy')
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    await watchers?.[Symbol.asyncDispose]()
  })

  const found = async (id: string, surroundings: Surroundings = {}): Promise<GoLiveResult> => {
    const checks = await goLiveChecks(place, { surroundings })
    const check = checks.get(id)
    if (check === undefined) throw new Error(`no ${id} among ${[...checks.keys()].join(', ')}`)
    return check
  }

  test('test the certificate that is actually served', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'windlass-go-live-'))
    const authority = join(directory.path, 'authority.pem')
    const address = await entryAddress(place.namespace)
    const outside = {
      nodeOptions: ['--import', resolvedHost],
      environment: { RESOLVED_HOST: host, RESOLVED_ADDRESS: address },
    }
    const trusting = { ...outside, environment: { ...outside.environment, NODE_EXTRA_CA_CERTS: authority } }
    const serve = async (days: number) => {
      const key = await writeCertificate({ host, days, file: authority })
      const certificate = await readFile(authority, 'utf8')
      const metadata = { name: 'page-certificate', namespace: place.namespace }
      const stringData = { 'tls.crt': certificate, 'tls.key': key }
      await applyAll([{ apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, stringData }])
    }

    expect(await found(certificateCheck)).toMatchObject({
      state: 'fail',
      detail: 'the Secret page-certificate contains no certificate',
    })
    await serve(90)
    expect(await found(certificateCheck)).toMatchObject({
      state: 'confirm',
      detail: expect.stringMatching(
        /^the certificate in its Secret is valid for the host, for another 89 days; this machine could not reach page\.windlass\.test/,
      ),
    })
    expect(await found(certificateCheck, outside)).toMatchObject({
      state: 'fail',
      detail: expect.stringMatching(/^clients do not trust it: .*SELF_SIGNED_CERT/),
    })
    // The controller takes a moment to serve the certificate in the Secret.
    await expect
      .poll(() => found(certificateCheck, trusting), { timeout: 600_000, interval: 1_000 })
      .toMatchObject({ state: 'pass', detail: 'clients trust it, for another 89 days' })
    await serve(5)
    await expect
      .poll(() => found(certificateCheck, trusting), { timeout: 600_000, interval: 1_000 })
      .toMatchObject({ state: 'fail', detail: 'clients trust it, for another 4 days' })
  })

  test('ask Prometheus which replicas it scrapes', async () => {
    // The Prometheus of the operators, if it runs, is not allowed to connect to this release.
    expect((await found(metricsCheck)).state).not.toBe('pass')
    const pages = (await podsOf(place.namespace)).filter(({ name }) => name.startsWith('tested-page-'))
    const targets = pages.map(({ ip }) => `${ip}:8080`)
    const read = { namespace: place.namespace, service: 'tested-page', targets }
    await applyAll(prometheusOf({ namespace: watchers.name, read }))
    await expectReady(watchers.name, ['prometheus'])
    await expect
      .poll(() => found(metricsCheck), { timeout: 600_000, interval: 1_000 })
      .toMatchObject({ state: 'pass', detail: 'Prometheus scrapes 2 replicas' })
  })

  test('test the last backup, which the CronJob creates as the remedy says', async () => {
    const before = await found(backupCheck)
    expect(before).toMatchObject({ state: 'fail', detail: 'there is no backup yet' })
    const [, words = ''] = /`kubectl (.* create job .*)`/.exec(before.how ?? '') ?? []
    await kubectl('default', ...words.split(' '))
    await expect
      .poll(() => found(backupCheck), { timeout: 600_000, interval: 1_000 })
      .toMatchObject({ state: 'pass', detail: 'the last backup is 0 hours old' })
  })
})
