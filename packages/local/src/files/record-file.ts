import { copyFileSync, existsSync, globSync, mkdirSync, statSync, utimesSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { jsonIn } from '@windlass/interfaces/json-text'
import {
  copyNameOf,
  describeDamage,
  type InspectedRecord,
  laterFormatError,
  type RecordDefinition,
} from '@windlass/target/record-definition'
import { readFileIfPresent, syncDirectory, writeFileAtomic } from './atomic-file.ts'
import { type Home, homeAt } from './home.ts'
import { parserWithMemory } from './json-document.ts'

/** The name is a path in the home. */
interface FileDefinition<Value> extends RecordDefinition<Value> {
  /** A record that cannot be rebuilt has a second copy. That stands in for a damaged one, or also for one that is missing. */
  readonly spare?: 'if-damaged' | 'if-damaged-or-missing'
  /** Whether a spare is recent enough to stand in. By default, it is. */
  isSpareCurrent?(spare: Value, home: Home): boolean
  /** Recognises damage that the schema cannot, by the name of the file. The name of a spare ends with it. */
  matchesName?(value: Value, path: string): boolean
  /** The file describes running processes, so it need not survive a crash of the host. */
  readonly isVolatile?: boolean
}

/* Both kinds of copies may hold secrets. */
export const sparesOf = (home: Home) => join(home.secrets, 'spares')
export const damagedCopiesOf = (home: Home) => join(home.secrets, 'damaged')

const flatNameOf = (home: Home, path: string) => encodeURIComponent(relative(home.root, path))

/** Keeps the bytes of a damaged file that is about to be replaced. */
export function copyDamagedFile(home: Home, path: string): void {
  mkdirSync(damagedCopiesOf(home), { recursive: true, mode: 0o700 })
  copyFileSync(path, join(damagedCopiesOf(home), copyNameOf(flatNameOf(home, path))))
}

/** Only the data directory of a container holds records. In that of a program, a file of the same name is the program's. */
function isProgramData({ root }: Home, path: string): boolean {
  return path.startsWith('data/') && !existsSync(join(root, ...path.split('/').slice(0, 2), 'container.json'))
}

/** Reads and writes one kind of JSON file in a home. */
class RecordFile<Value> {
  readonly definition: FileDefinition<Value>
  readonly #parseOnce = parserWithMemory((text, path) => this.parse(text, path))

  constructor(definition: FileDefinition<Value>) {
    this.definition = definition
  }

  pathIn({ root }: Home, key = ''): string {
    return join(
      root,
      this.definition.name.replace('*', () => key),
    )
  }

  /** Lists the files of this kind, including missing ones whose spare stands in. */
  pathsIn(home: Home): readonly string[] {
    const { name, spare } = this.definition
    const present = globSync(name, { cwd: home.root }).filter((path) => !isProgramData(home, path))
    const spares = spare === 'if-damaged-or-missing' ? globSync(encodeURIComponent(name), { cwd: sparesOf(home) }) : []
    return [...new Set([...present, ...spares.map(decodeURIComponent)])].map((path) => join(home.root, path))
  }

  /** Reads a file itself, without regard to its spare. The value may be shared with other readers. */
  inspect(path: string): InspectedRecord<Value> {
    const text = readFileIfPresent(path)
    return text === undefined ? {} : this.#parseOnce(text, path)
  }

  /** Returns the value of the spare, if that stands in for the file. */
  readSpare(path: string): Value | undefined {
    const { spare } = this.definition
    if (spare === undefined) return undefined
    const { value, damage } = this.inspect(path)
    if (value !== undefined) return undefined
    // A record that was deleted with its directory has nothing left to describe.
    if (damage === undefined && (spare === 'if-damaged' || !existsSync(dirname(path)))) return undefined
    const copy = this.inspect(this.sparePathOf(path)).value
    return copy !== undefined && (this.definition.isSpareCurrent?.(copy, this.#homeOf(path)) ?? true) ? copy : undefined
  }

  /** Returns `ROLLOUT_LATER_FORMAT` if a later version of Windlass has written a file. */
  laterFormatOf(path: string): CodedError | undefined {
    const cause = this.inspect(path).damage?.cause
    return cause instanceof CodedError ? cause : undefined
  }

  /** Writes a file again from its spare, if that stands in for it. A file of a later format stays. */
  restore(path: string): void {
    const spare = this.readSpare(path)
    if (spare === undefined || this.laterFormatOf(path)) return
    // The time of some records is that of an event, such as the end of a job.
    const { mtime } = statSync(this.sparePathOf(path))
    this.write(path, spare)
    utimesSync(path, mtime, mtime)
  }

  /** Throws `LOCAL_STATE_UNREADABLE` if the definition refuses damage, and there is no spare. */
  read(path: string): Value | undefined {
    const { value = this.readSpare(path), damage } = this.inspect(path)
    if (value === undefined && damage && this.definition.onDamage === 'refuse') throw damage
    return value
  }

  /** Reads for a purpose that damage must not prevent, whatever the definition says. */
  readIfIntact(path: string): Value | undefined {
    return this.inspect(path).value ?? this.readSpare(path)
  }

  /** Stores a value, unless the file has it already. A damaged file is copied first. */
  write(path: string, value: Value, { durable } = { durable: !this.definition.isVolatile }): void {
    const text = JSON.stringify(value)
    if (text === readFileIfPresent(path)) return
    if (!this.definition.isVolatile && this.inspect(path).damage) copyDamagedFile(this.#homeOf(path), path)
    writeFileAtomic(path, text, { durable })
    try {
      this.updateSpare(path)
    } catch {
      // A full disk must neither fail a write that has succeeded, nor leave an outdated spare.
      deleteOwn(this.sparePathOf(path))
    }
  }

  /** Deletes a file, and first its spare, which would otherwise stand in for it. */
  remove(path: string): void {
    const spare = this.sparePathOf(path)
    if (existsSync(spare)) {
      deleteOwn(spare)
      syncDirectory(dirname(spare))
    }
    deleteOwn(path)
  }

  /** Copies an intact file to its spare. */
  updateSpare(path: string): void {
    const text = this.definition.spare && readFileIfPresent(path)
    if (!text || text === readFileIfPresent(this.sparePathOf(path)) || this.#parseOnce(text, path).damage) return
    mkdirSync(dirname(this.sparePathOf(path)), { recursive: true, mode: 0o700 })
    writeFileAtomic(this.sparePathOf(path), text, { durable: true })
  }

  sparePathOf(path: string): string {
    const home = this.#homeOf(path)
    return join(sparesOf(home), flatNameOf(home, path))
  }

  #homeOf(path: string): Home {
    return homeAt(resolve(path, ...this.definition.name.split('/').map(() => '..')))
  }

  /** Parses a text that was read from `path`. */
  parse(text: string, path: string): InspectedRecord<Value> {
    const content = jsonIn(text)
    const { data: value, error } = this.definition.schema.safeParse(content)
    if (value !== undefined && (this.definition.matchesName?.(value, path) ?? true)) return { value }
    const later = error && laterFormatError(this.definition, content, path)
    // The error of the parser would quote the file, which may hold secrets.
    const { message, hint } = later ?? describeDamage(this.definition, path)
    return { damage: new CodedError('LOCAL_STATE_UNREADABLE', message, { hint, cause: later }) }
  }
}

/** The files of all loaded modules. */
export const recordFiles: RecordFile<unknown>[] = []

export function defineFile<Value>(definition: FileDefinition<Value>): RecordFile<Value> {
  const file = new RecordFile(definition)
  recordFiles.push(file)
  return file
}
