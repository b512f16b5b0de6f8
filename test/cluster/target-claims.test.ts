import { describeClaimsConformance } from '@windlass/target/conformance-claims'
import { makeClusterPlace } from './harness/cluster-place.ts'
import { suiteResource } from './harness/suite-resource.ts'

describeClaimsConformance({
  name: 'a cluster',
  makePlace: makeClusterPlace,
  makeResource: suiteResource,
  patienceMs: 300_000,
})
