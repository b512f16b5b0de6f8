/** It takes several milliseconds to create, which a command without a list should not spend. */
let conjunction: Intl.ListFormat | undefined

/** `node-0, node-1 and node-2` */
export function listed(names: readonly string[]): string {
  conjunction ??= new Intl.ListFormat('en-GB')
  return conjunction.format(names)
}

/** Lists the first names, and counts the others: `node-0, node-1 and 3 more` */
export function firstListed(names: readonly string[], most = 5): string {
  return names.length > most ? listed([...names.slice(0, most), `${names.length - most} more`]) : names.join(', ')
}

/** `1 replica`, `2 replicas` */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** `512 bytes`, `12 KiB`, `96 MiB`, `1.5 GiB` */
export function sizeText(bytes: number): string {
  if (bytes < 2 ** 20) return bytes < 2 ** 10 ? counted(bytes, 'byte') : `${Math.round(bytes / 2 ** 10)} KiB`
  return bytes < 2 ** 30 ? `${Math.round(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`
}
