import { expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { clusterFault } from '../harness/faults/cluster-fault.ts'
import { kubectl } from '../harness/kubectl.ts'
import { standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

test.runIf(clusterFault)('with CLUSTER_FAULT, a release without a metrics server is healthy, with a note', async () => {
  const components = { api: standInService }
  await using place = await CommandPlace.make({ stack: { components }, images: await standInImages() })
  await place.ends(0, 'deploy')
  const scale = (replicas: number) =>
    kubectl('kube-system', 'scale', 'deployment/metrics-server', `--replicas=${replicas}`)
  await scale(0)
  try {
    await kubectl('kube-system', 'wait', 'apiservice/v1beta1.metrics.k8s.io', '--for=condition=Available=false')
    const { stdout } = await place.ends(0, 'health')
    expect(stdout).toMatch(/^healthy: release 1/m)
    expect(stdout).toContain('CPU and memory usage: the server that measures it does not answer')
  } finally {
    await scale(1)
    await kubectl('kube-system', 'wait', 'apiservice/v1beta1.metrics.k8s.io', '--for=condition=Available')
  }
})
