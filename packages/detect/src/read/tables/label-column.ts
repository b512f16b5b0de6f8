/** Common names of the label column. */
export const labelNames =
  /^(class|label|y|target|flag|(is_?)?(fraud|anomaly|attack|phishing|scam|illicit|malicious|suspicious))$/i

const trueWords = new Set(
  '1 1.0 1,0 true yes y t wahr ja vrai oui fraud fraudulent phishing phish scam anomaly attack hack exploit illicit malicious suspicious spam bad'.split(
    ' ',
  ),
)
const falseWords = new Set(
  '0 0.0 0,0 -1 false no n f falsch nein faux non normal legitimate legit licit benign ordinary regular clean safe good ok'.split(
    ' ',
  ),
)

/** Returns whether a cell labels its row as an attack; `undefined` if it is no label. */
export function isAttackLabel(cell: unknown): boolean | undefined {
  const word = String(cell).trim().toLowerCase()
  if (trueWords.has(word)) return true
  return falseWords.has(word) ? false : undefined
}
