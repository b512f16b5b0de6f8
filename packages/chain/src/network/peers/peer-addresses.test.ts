import { describe, expect, test } from 'vitest'
import { checkAddresses, readLearnedAddress } from './peer-addresses.ts'

const peerId = '12D3KooWGzxzKZYveHXtpG6AsrUJBcWxHBFS2HsEoGTxrMLvKXtf'
const remotePeer = { remote: '/ip4/10.1.2.3/tcp/8545' }
const localPeer = { remote: '/ip4/127.0.0.1/tcp/50000' }

describe('an address that a peer shares', () => {
  test.each([`/ip4/10.0.0.1/tcp/8545/p2p/${peerId}`, `/dns4/node-0.example/tcp/8545/p2p/${peerId}`])(
    'is accepted: %s',
    (address) => {
      expect(readLearnedAddress(address, remotePeer)).toEqual({ address, peerId })
    },
  )

  test.each([
    '/ip4/10.0.0.1/tcp/8545',
    `/ip4/10.0.0.1/udp/1/p2p/${peerId}`,
    'no address',
    '',
    `/ip4/10.0.0.1/tcp/1/p2p/x`,
  ])('is rejected: %j', (address) => {
    expect(readLearnedAddress(address, remotePeer)).toBeUndefined()
  })

  test('can be a loopback address only if the peer is on this machine', () => {
    const address = `/ip4/127.0.0.1/tcp/8545/p2p/${peerId}`
    expect(readLearnedAddress(address, remotePeer)).toBeUndefined()
    expect(readLearnedAddress(address, localPeer)).toEqual({ address, peerId })
  })
})

test('an invalid bootstrap address is an error that names it', () => {
  expect(() =>
    checkAddresses('bootstrap peer', ['/ip4/10.0.0.1/tcp/8545', `/dns4/node-0.example/tcp/8545/p2p/${peerId}`]),
  ).not.toThrow()
  expect(() => checkAddresses('bootstrap peer', ['10.0.0.1:8545'])).toThrow(
    expect.objectContaining({ code: 'CHAIN_BOOTSTRAP_INVALID', details: { address: '10.0.0.1:8545' } }),
  )
})
