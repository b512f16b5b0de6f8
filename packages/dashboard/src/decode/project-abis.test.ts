import { cp, mkdir, mkdtemp, rm, symlink, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { compiledProjects } from '../../testing/compiled-contracts.ts'
import { ProjectAbis } from './project-abis.ts'

const { signal } = new AbortController()
let project: string
beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), 'windlass-abis-'))
})
afterEach(() => rm(project, { recursive: true }))

async function write(path: string, text = '{"abi": ["function f()"]}') {
  await mkdir(dirname(join(project, path)), { recursive: true })
  await writeFile(join(project, path), text)
}
const namesIn = async (abis: ProjectAbis) => (await abis.read(signal)).contracts.map(({ name }) => name).toSorted()

test.each([
  ['foundry', '.', 'Coin'],
  ['hardhat-2', 'contracts', 'Shop'],
  ['hardhat-3', 'packages/protocol/contracts', 'Shop'],
])('reads what %s compiled in %s', async (tool, folder, name) => {
  await cp(join(compiledProjects, tool), join(project, folder), { recursive: true })
  const { contracts, problems } = await new ProjectAbis([project, join(project, folder)]).read(signal)
  expect(contracts).toMatchObject([{ name, deployedCode: { digits: expect.stringMatching(/^6080/) } }])
  expect(problems).toEqual([])
})

test('names the files that are broken or too large, and reads the others', async () => {
  await write('out/A.sol/A.0.8.28.json', '\uFEFF[{"type": "function", "name": "f", "inputs": []}]')
  await write('out/B.sol/B.json', '{"abi": [')
  await write('out/C.sol/C.json', '{"abi": [{"type": "function", "name": "f", "inputs": [null]}]}')
  await write('out/manifest.json', '{"name": "a web page"}')
  for (const huge of ['out/D.sol/D.json', 'out/build-info/1.json']) {
    await write(huge)
    await truncate(join(project, huge), 2 ** 30)
  }
  const abis = new ProjectAbis([project])
  expect(await namesIn(abis)).toEqual(['A'])
  expect((await abis.read(signal)).problems).toEqual([
    `${project}/out/B.sol/B.json is not valid JSON.`,
    `${project}/out/C.sol/C.json has an \`abi\` that is not valid.`,
    `${project}/out/D.sol/D.json is larger than 32 MiB.`,
  ])
})

test('leaves out installed packages, and follows a linked folder but no loop', async () => {
  await write('foundry.toml', '')
  for (const folder of ['lib/other', 'node_modules/other', '.cache']) await write(`${folder}/out/Other.json`)
  await write('build/Own.json')
  await symlink('build', join(project, 'out'))
  await symlink('..', join(project, 'build/loop'))
  expect(await namesIn(new ProjectAbis([project, join(project, 'missing')]))).toEqual(['Own'])
})

test('follows a new build', async () => {
  await write('artifacts/Old.json')
  await write('artifacts/Changed.json', '{"abi": [')
  const abis = new ProjectAbis([project])
  expect(await namesIn(abis)).toEqual(['Old'])
  await write('artifacts/Changed.json')
  await rm(join(project, 'artifacts/Old.json'))
  await expect.poll(() => namesIn(abis)).toEqual(['Changed'])
})
