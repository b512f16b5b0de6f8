/** Converts the content of a file with a height into the present format. Version 0.7.0 wrote the bare number. */
export function currentHeightRecord(stored: unknown): unknown {
  return typeof stored === 'number' ? { version: 1, height: stored } : stored
}
