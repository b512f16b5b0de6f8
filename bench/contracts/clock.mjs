/** Loaded before a node: each SIGUSR2 lets one block time pass, so that blocks are made on demand. */
const now = Date.now
let aheadMs = 0
process.on('SIGUSR2', () => {
  aheadMs += 601_000
})
Date.now = () => now() + aheadMs
