/** Matches the password in a destination of copies, such as `rest:https://user:password@host/`. */
const password = /(?<=\b(?:(?:rest|s3):https?|sftp):\/\/[^:/@\s]*:)[^/\s"]+(?=@)/g

export function hasPassword(destination: string): boolean {
  return destination.search(password) >= 0
}

/** Hides the password of every destination of copies in a text. */
export function withoutPasswords(text: string): string {
  return text.includes('@') ? text.replaceAll(password, '(hidden)') : text
}
