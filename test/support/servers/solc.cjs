#!/usr/bin/env node
// Gives the compiler of the npm package `solc` the command line that forge expects. Copy it beside that package's node_modules.
const { readFileSync } = require('node:fs')
const solc = require(`${__dirname}/node_modules/solc`)

process.stdout.write(
  process.argv.includes('--version') ? `Version: ${solc.version()}\n` : solc.compile(readFileSync(0, 'utf8')),
)
