type Versions = Readonly<Record<string, string>>

/** The fork of December 2025. */
const fusaka: Versions = {
  geth: '1.16.7',
  reth: '1.9.0',
  besu: '25.11.0',
  nethermind: '1.35.2',
  lodestar: '1.36.0',
  lighthouse: '8.0.0',
  prysm: '7.0.0',
  teku: '25.11.0',
}

/** The oldest versions that are expected to know the last fork of each public network. Sepolia forked on 6 October 2026. */
const leastVersions: Readonly<Record<string, Versions>> = {
  mainnet: fusaka,
  hoodi: fusaka,
  sepolia: {
    geth: '1.17.10',
    reth: '2.11.0',
    besu: '26.11.1',
    nethermind: '2.2.2',
    lodestar: '1.50.1',
    lighthouse: '8.3.3',
    prysm: '7.3.1',
    teku: '26.10.3',
  },
}

/** Says that the version of a client is too old for a network; undefined if it is not, or is no version. */
export function tooOldFor(network: unknown, client = '', text = ''): string | undefined {
  const least = leastVersions[String(network)]?.[client]
  const version = /^v?(\d+\.\d+\.\d+)/.exec(text)?.[1]
  if (least === undefined || version === undefined) return undefined
  if (version.localeCompare(least, 'en', { numeric: true }) >= 0) return undefined
  return `${client} ${version} may not know the last fork of ${network}, for which Windlass expects ${least} or later`
}
