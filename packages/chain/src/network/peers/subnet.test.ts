import { expect, test } from 'vitest'
import { publicSubnet } from './subnet.ts'

test.each([
  ['/ip4/8.8.4.4/tcp/8545', '8.8.4'],
  ['/ip6/2a00:1450:4001:80b::200e/tcp/8545', '2a00:1450:4001'],
  ['/ip6/2a00:1450::1/tcp/8545', '2a00:1450:0'],
  ['/ip4/127.0.0.1/tcp/8545', undefined],
  ['/ip4/10.42.0.7/tcp/8545', undefined],
  ['/ip4/192.168.1.7/tcp/8545', undefined],
  ['/ip4/100.64.3.2/tcp/8545', undefined],
  ['/ip6/::1/tcp/8545', undefined],
  ['/ip6/fd00:10:244::5/tcp/8545', undefined],
  ['/dns4/node-0.example/tcp/8545', undefined],
])('the public subnet of %s is %s', (address, subnet) => {
  expect(publicSubnet(address)).toBe(subnet)
})
