import { createHash } from 'node:crypto'
import { closeSync, openSync, write, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline, type Transform } from 'node:stream'
import { promisify } from 'node:util'
import { constants, createGunzip, createZstdDecompress } from 'node:zlib'
import { ByteReader } from './byte-reader.ts'
import { download } from './download.ts'
import { lz4Frame } from './lz4.ts'
import { confined, Staging } from './staging.ts'
import { type TarEntry, tarEntries } from './tar.ts'
import { DataProblem, damagedArchive, type Report, type UnpackTask } from './task.ts'
import { receive } from './upload.ts'

/** Others write to the disk too, so the free space is checked again within a large file. */
const checkedBytes = 64 * 2 ** 20
/** A smaller piece is written sooner than another thread could take it. */
const largePieceBytes = 2 ** 18
const writeInPool = promisify(write)

/** Streams an archive into an empty directory, and returns its digest. */
export async function unpack(task: UnpackTask, report: Report): Promise<string> {
  const staging = new Staging(task.to, task.files)
  const hash = createHash('sha256')
  async function* received(): AsyncGenerator<Buffer> {
    const transfer = {
      url: task.url,
      hasDigest: Boolean(task.sha256),
      report,
      onSize: (bytes: number) => staging.requireRoom(bytes),
    }
    for await (const chunk of task.listen ? receive(task.listen, transfer) : download(transfer)) {
      hash.update(chunk)
      yield chunk
    }
  }
  const reader = new ByteReader(decompress(new ByteReader(received())))
  await refuseOtherKind(reader)
  for await (const entry of tarEntries(reader)) {
    const path = stagedPath(entry.path, task)
    if (path === undefined || staging.isOwn(path)) await reader.skip(entry.bytes)
    else if (entry.kind === 'file') await writeFile({ ...entry, path }, reader, staging)
    else if (entry.kind === 'directory') staging.addDirectory(path, entry.mode)
    else if (entry.kind === 'link') staging.addLink(path, entry.link)
    else staging.addHardLink(path, stagedPath(entry.link, task) ?? entry.link)
  }
  await reader.skipRest()
  const digest = hash.digest('hex')
  if (task.sha256 && digest !== task.sha256)
    throw new DataProblem(
      `The archive has the SHA-256 digest ${digest}, not ${task.sha256}.`,
      'It is damaged, or its publisher has replaced it. Check --sha256, or use another archive.',
    )
  staging.finish()
  return digest
}

/** As with tar, a leading `.` counts as a component. Returns `undefined` if nothing is left of the path. */
function stagedPath(path: string, { into = '', stripComponents = 0 }: UnpackTask): string | undefined {
  const names = confined(path).split('/').filter(Boolean).slice(stripComponents)
  return names.every((name) => name === '.') ? undefined : join(into, ...names)
}

async function writeFile({ path, mode, bytes }: TarEntry, reader: ByteReader, staging: Staging): Promise<void> {
  const file = openSync(staging.placeOf(path), 'w', (mode & 0o777) | 0o600)
  try {
    for (let left = bytes; left > 0; left -= checkedBytes) {
      staging.requireRoom(left)
      for await (const piece of reader.pieces(Math.min(left, checkedBytes))) await writePiece(file, piece)
    }
  } finally {
    closeSync(file)
  }
}

/** The digest keeps this thread busy, so another one writes the large pieces. */
async function writePiece(file: number, piece: Buffer): Promise<void> {
  const written = piece.length < largePieceBytes ? 0 : (await writeInPool(file, piece)).bytesWritten
  if (written < piece.length) writeFileSync(file, piece.subarray(written))
}

const pipe = (command: string) => `Pipe it in: \`${command} FILE | windlass resync NODE --from - --yes\`.`
const checkAddress = 'Check that the address leads to the archive itself, and needs no login.'

/** Each entry has the first bytes of something that is no tar archive, in hexadecimal. */
const otherKinds = [
  { start: /^fd377a585a/, what: 'a file compressed with xz', hint: pipe('xz -dc') },
  { start: /^425a683.3141/, what: 'a file compressed with bzip2', hint: pipe('bzip2 -dc') },
  { start: /^504b0304/, what: 'a ZIP archive', hint: 'Unpack it, and pipe the output of `tar -c` into `--from -`.' },
  { start: /^(efbbbf)?(20|0a|0d|09)*3c/, what: 'a web page or XML', hint: checkAddress },
  { start: /^(7b|5b)(22|7b|20|0a|0d)/, what: 'JSON', hint: checkAddress },
]

/** Says what has arrived, if its first bytes show that it is no tar archive. */
async function refuseOtherKind(reader: ByteReader): Promise<void> {
  if (await reader.hasEnded())
    throw new DataProblem('The source is empty.', 'Check --from, or the command that feeds it.')
  const start = (await reader.peek(8)).toString('hex')
  const kind = otherKinds.find((other) => other.start.test(start))
  if (kind) throw new DataProblem(`The source is ${kind.what}, not a tar archive that Windlass can read.`, kind.hint)
}

const magic = { gzip: 0x8b1f, zstd: 0xfd2fb528, lz4: 0x184d2204, skippable: 0x184d2a5 }
/** Large buffers let the decoder work in its own thread while files are written. */
const buffering = { chunkSize: 2 ** 20, highWaterMark: 4 * 2 ** 20 }
/** Archives of `zstd --long=31` need this window. */
const params = { [constants.ZSTD_d_windowLogMax]: 31 }

/** Decodes gzip, zstd or lz4, which it tells by their first bytes. Anything else passes unchanged. */
async function* decompress(reader: ByteReader): AsyncGenerator<Buffer> {
  while (!(await reader.hasEnded())) {
    const start = (await reader.peek(4)).readUInt32LE()
    if (start === magic.lz4) yield* lz4Frame(reader)
    else if (start === magic.zstd) yield* through(zstdFrame(reader), createZstdDecompress({ ...buffering, params }))
    else if (start >>> 4 === magic.skippable) await reader.skip((await reader.exactly(8)).readUInt32LE(4))
    else if ((start & 0xffff) === magic.gzip) yield* through(reader.rest(), createGunzip(buffering))
    else yield* reader.rest()
  }
}

async function* through(input: AsyncIterable<Buffer>, decoder: Transform): AsyncGenerator<Buffer> {
  try {
    // An error of the input also ends the decoder, and is thrown from there.
    yield* pipeline(inLargeChunks(input), decoder, () => undefined)
  } catch (error) {
    throw error instanceof DataProblem ? error : damagedArchive((error as Error).message)
  }
}

/** Each chunk costs a change of threads. */
async function* inLargeChunks(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of input) {
    pieces.push(piece)
    bytes += piece.length
    if (bytes < buffering.chunkSize) continue
    yield Buffer.concat(pieces.splice(0))
    bytes = 0
  }
  if (bytes > 0) yield Buffer.concat(pieces)
}

/** The undecoded bytes of one frame. Parallel compressors write many frames, and each gets a decoder of its own. */
async function* zstdFrame(reader: ByteReader): AsyncGenerator<Buffer> {
  const descriptor = (await reader.peek(5)).readUInt8(4)
  const isSingleSegment = (descriptor & 0x20) !== 0
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6] ?? 0
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3] ?? 0
  yield await reader.exactly(5 + (isSingleSegment ? 0 : 1) + dictionaryBytes + sizeBytes)
  for (let isLast = false; !isLast; ) {
    const header = await reader.exactly(3)
    const fields = header.readUIntLE(0, 3)
    const repeatsOneByte = ((fields >> 1) & 3) === 1
    isLast = (fields & 1) === 1
    yield header
    yield* reader.pieces(repeatsOneByte ? 1 : fields >> 3)
  }
  const hasChecksum = (descriptor & 4) !== 0
  if (hasChecksum) yield await reader.exactly(4)
}
