import { expect, onTestFinished, test } from 'vitest'
import { apiServer, complaints } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { writeAs } from './harness/faults/write-as.ts'

const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }

test('a conversion webhook that does not answer blocks no deploy that leaves its objects alone', async () => {
  await using place = await CommandPlace.make({ stack: { components: { parts: { kind: 'manifests' } } } })
  const group = `${place.namespace}.example.com`
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `widgets.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v2', schema })),
    },
  }
  expect(complaints(definition, await apiServer().apply({ object: definition }))).toEqual([])
  onTestFinished(async () => void (await apiServer().remove(definition)))
  await expect.poll(async () => (await apiServer().get(`/apis/${group}/v1/widgets`)).status).toBe(200)
  const describe = (color: string, size: number) => {
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { color } }
    const widget = { apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: 'one' }, spec: { size } }
    place.write({ parts: { objects: [settings, widget] } })
  }
  describe('red', 1)
  await place.ends(0, 'deploy')

  const convert = (conversion: object) =>
    writeAs('other', `/apis/${definition.apiVersion}/customresourcedefinitions/widgets.${group}`, {
      spec: { conversion },
    })
  const clientConfig = { service: { namespace: place.namespace, name: 'nowhere' } }
  await convert({ strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } })
  try {
    const widget = `/apis/${group}/v1/namespaces/${place.namespace}/widgets/one`
    await expect.poll(async () => (await apiServer().get(widget)).status).toBe(500)
    describe('blue', 1)
    await place.ends(0, 'deploy')
    const { body } = await apiServer().get(`/api/v1/namespaces/${place.namespace}/configmaps/settings`)
    expect(body).toMatchObject({ data: { color: 'blue' } })

    describe('blue', 2)
    const { stdout } = await place.ends(0, 'plan')
    expect(stdout).toMatch(/The cluster rejects Widget one: conversion webhook for .* failed/)
  } finally {
    await convert({ strategy: 'None', webhook: null })
  }
})
