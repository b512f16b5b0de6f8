/**
 * Bundles the programs of a container image into `dist/images/NAME`.
 *
 *   node scripts/build/bundle-image.ts chain
 */
import { join } from 'node:path'
import { bundlePrograms } from './bundle-programs.ts'

const images = {
  chain: { programs: { node: 'packages/chain/src/main.ts', traffic: 'packages/chain/src/traffic/main.ts' } },
  detect: { programs: { detector: 'packages/detect/src/main.ts' }, data: { data: 'packages/detect/data' } },
  'stand-in': { programs: { 'stand-in': 'images/stand-in/main.ts' } },
} as const

const [name = ''] = process.argv.slice(2)
const image = Object.entries(images).find(([known]) => known === name)?.[1]
if (image === undefined) throw new Error(`There is no image ${name}; use ${Object.keys(images).join(', ')}.`)
await bundlePrograms({ ...image, target: join(import.meta.dirname, '../../dist/images', name) })
