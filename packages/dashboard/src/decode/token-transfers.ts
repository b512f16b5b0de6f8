import type { EventLog } from '../chain-records.ts'
import type { NamedAddress, TokenTransfer } from '../decoded-records.ts'
import { entryKey } from './contract-abi.ts'
import { decodeLog } from './decoder.ts'
import { tokenAmountText } from './shown-values.ts'
import { erc20, erc721, erc1155 } from './standard-abis.ts'

/** The transfers that an event of ERC-20, ERC-721 or ERC-1155 reports. */
export function transfersIn(log: EventLog, token: NamedAddress): readonly TokenTransfer[] {
  const key = entryKey('event', log.topics[0] ?? '')
  return [erc20, erc721, erc1155].flatMap(({ entries }) => {
    const entry = entries.get(key)
    const fields = entry?.name.startsWith('Transfer') ? decodeLog(entry, log) : undefined
    if (fields === undefined) return []
    const values = Object.fromEntries(fields.map(({ name, value }) => [name, value]))
    const [from, to] = [String(values['from']), String(values['to'])]
    return amountsIn(values, token).map((amount) => ({ token, from, to, amount }))
  })
}

function amountsIn(
  { tokenId, id, ids = [id], value, values = [value] }: Readonly<Record<string, unknown>>,
  token: NamedAddress,
): readonly string[] {
  const item = (number: unknown) => `${token.symbol ?? 'token'} #${number}`
  if (tokenId !== undefined) return [item(tokenId)]
  if (id === undefined && value !== undefined) return [tokenAmountText(value as bigint, token)]
  const counts = values as readonly bigint[]
  return (ids as readonly bigint[]).map((one, index) => `${counts[index]?.toLocaleString('en') ?? '?'} of ${item(one)}`)
}
