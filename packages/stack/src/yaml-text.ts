/**
 * Prepares a text for the YAML parser without moving any character: old line ends (CR) become line feeds, and a
 * trailing `---` without a document after it is blanked.
 */
export function yamlText(text: string): string {
  return text.replace(/\r(?!\n)/g, '\n').replace(/\n---(?=\s*$)/, '\n   ')
}

/** A character that is no YAML syntax but looks like it, or is not visible at all. */
interface FalseCharacter {
  readonly offset: number
  /** `a no-break space (U+00A0)` */
  readonly name: string
  /** What it is taken for: `a plain space`. */
  readonly instead: string
}

/**
 * A character that looks like a space but is none in YAML, in a position that needs one: before a key, or after a colon
 * or dash.
 */
const falseSpace = /(?<=^ *(?:- +)*(?:[\w.-]+:|-)? *)[\u00a0\u2000-\u200b\u202f\u3000\ufeff]/gm

/** The characters that look like a space where YAML needs a real one. */
export function falseSpaces(text: string): readonly FalseCharacter[] {
  return [...text.matchAll(falseSpace)].map(({ 0: character, index }) =>
    falseCharacter(index, character, {
      kind: character === '\u00a0' ? 'a no-break space' : 'an invisible character',
      instead: 'a plain space',
    }),
  )
}

/** A dash or bullet of a word processor in front of a list item, and a full-width colon after a key. */
const falseMark = /(?<=^ *)[\u2013\u2014\u2022](?= )|(?<=^ *(?:- +)?[\w.-]+)\uff1a/gm

/** The characters that may be the reason why a text is not valid YAML. */
export function falseMarks(text: string): readonly FalseCharacter[] {
  return [...text.matchAll(falseMark)].map(({ 0: character, index }) =>
    character === '\uff1a'
      ? falseCharacter(index, character, { kind: 'a full-width colon', instead: 'a colon and a space' })
      : falseCharacter(index, character, { kind: 'a dash or bullet', instead: 'a hyphen' }),
  )
}

function falseCharacter(
  offset: number,
  character: string,
  { kind, instead }: { readonly kind: string; readonly instead: string },
): FalseCharacter {
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
  return { offset, name: `${kind} (U+${code})`, instead }
}
