/** Matches what a browser does not run, and each script with its attributes. An element that is never closed ends with the text. */
const scriptPattern =
  /<!--.*?(?:-->|$)|<(noscript|template|textarea)\b.*?(?:<\/\1|$)|<script\b([^>]*).*?(?:<\/script|$)/gis
const runnableType = /^(|module|(text|application)\/javascript)$/i

/** Whether a body is HTML. The reply of a replica has no content type, and no script begins with a tag. */
export function isHtml(body: string): boolean {
  return /^\s*<[!a-z]/i.test(body)
}

/** Lists the URLs of the scripts that a page loads from its own origin. */
export function scriptUrlsIn(html: string, page: URL): readonly string[] {
  const base = URL.parse(attributeIn(/<base\b([^>]*)/i.exec(html)?.[1], 'href') ?? '', page.href) ?? page
  const urls = [...html.matchAll(scriptPattern)].flatMap(([, , attributes]) => {
    const source = attributeIn(attributes, 'src')
    const url = source && runnableType.test(attributeIn(attributes, 'type') ?? '') && URL.parse(source, base.href)
    return url && url.origin === page.origin ? url.href : []
  })
  return [...new Set(urls)]
}

function attributeIn(attributes: string | undefined, name: string): string | undefined {
  const match = new RegExp(`\\s${name}\\s*=\\s*(?:"([^"]*)"|'([^']*)'|(\\S+))`, 'i').exec(attributes ?? '')
  return (match?.[1] ?? match?.[2] ?? match?.[3])?.trim().replaceAll('&amp;', '&')
}
