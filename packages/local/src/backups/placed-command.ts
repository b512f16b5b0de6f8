/** A command with the variables and the directory in which it runs. */
export interface PlacedCommand {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
}
