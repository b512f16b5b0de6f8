import * as Hash from 'ox/Hash'

/** The addresses and code hashes of Safe's batch contracts, as published in @safe-global/safe-deployments 1.37. */
const published: ReadonlyMap<string, string> = new Map([
  // MultiSend 1.1.1
  ['0x8d29be29923b68abfdd21e541b9374737b49cdad', '0xe4e9b4d4c1e3ff06cd51afe0b51eb1b22c0bab51eab38d428ee74540a5ff603e'],
  // MultiSend 1.3.0
  ['0xa238cbeb142c10ef7ad8442c6d1f9e89e07e7761', '0x0208282bd262360d0320862c5ac70f375f5ed3b9d89a83a615b4d398415bdc83'],
  ['0x998739bfdaadde7c933b942a68053933098f9eda', '0x81db0e4afdf5178583537b58c5ad403bd47a4ac7f9bde2442ef3e341d433126a'],
  ['0x0dfcccb95225ffb03c6fbb2559b530c2b7c8a912', '0xd9aa004a59b3738a108e747e578ae409b84e9f3ffd689d81b10f4d96000c5f5c'],
  // MultiSendCallOnly 1.3.0
  ['0x40a2accbd92bca938b02010e17a5b8929b49130d', '0xa9865ac2d9c7a1591619b188c4d88167b50df6cc0c5327fcbd1c8c75f7c066ad'],
  ['0xa1dabef33b3b82c7814b6d82a79e50f4ac44102b', '0xa9865ac2d9c7a1591619b188c4d88167b50df6cc0c5327fcbd1c8c75f7c066ad'],
  ['0xf220d3b4dfb23c4ade8c88e526c1353abacbc38f', '0x064ddbf252714bcd4cb79f679e8c12df96d998ce07bbb13b3118c1dbf4a31942'],
  // MultiSend 1.4.1
  ['0x38869bf66a61cf6bdb996a6ae40d5853fd43b526', '0x0e4f7fc66550a322d1e7688e181b75e217e662a4f3f4d6a29b22bc61217c4b77'],
  ['0x309d0b190fecca8e1d5d8309a16f7e3cb133e885', '0xcb372f27aba6983e7b54997ebb4a75c35876b2a279238ab914c5415de1e95137'],
  // MultiSendCallOnly 1.4.1
  ['0x9641d764fc13c8b624c04430c7356c1c7c8102e2', '0xecd5bd14a08c5d2122379900b2f272bdf107a7e92423c10dd5fe3254386c9939'],
  ['0x0408ef011960d02349d50286d20531229bcef773', '0x44c70b30fed5c3a07358a52c2fb028f651031010ef99e4d8c3b45c208e88a264'],
  // MultiSend 1.5.0
  ['0x218543288004cd07832472d464648173c77d7eb7', '0xca1147a12963172a93910c5cb2bfa5ad0e941c7f03fc7eb017dd06a8ea4e5604'],
  // MultiSendCallOnly 1.5.0
  ['0xa83c336b20401af773b6219ba5027174338d1836', '0xcdbdcec38d2f1c7d961b0029ff8416b7e86e9974d6f0e9c9580c7d17fcfb6663'],
])

export function isPublishedMultiSend(address: string): boolean {
  return published.has(address)
}

/** Returns whether a contract has the code of a published one. MultiSend contains its own address, which differs in a copy. */
export function hasMultiSendCode(address: string, code: string): boolean {
  const wordOf = (owner: string) => owner.slice(2).padStart(64, '0')
  return published.entries().some(([original, codeHash]) => {
    const restored = code.slice(2).toLowerCase().replace(wordOf(address), wordOf(original))
    return Hash.keccak256(Buffer.from(restored, 'hex'), { as: 'Hex' }) === codeHash
  })
}
