/**
 * Returns the name of the file that the supervisor keeps in the `status` directory of a home while a replica is not ready.
 * Caddy looks for it, and so needs no definition of ready of its own.
 */
export function unreadyMark(replica: string): string {
  return `${replica}.unready`
}

/** Returns the name of the file that lies there, for the first replica of a service, while its replicas run different versions. */
export function mixedMark(replica: string): string {
  return `${replica}.mixed`
}

/** Returns the name of the file that lies there while a replica is ready in this version, and thus on that version's ports. */
export function readyMark(replica: string, digest: string): string {
  return `${replica}.${digest}.ready`
}

/** Whether a file is one of these marks of a replica. */
export function isMarkOf(replica: string, file: string): boolean {
  return /^(.+)\.(?:unready|mixed|[^.]*\.ready)$/.exec(file)?.[1] === replica
}
