/** Names a role for a person. An amount alone, as a limit or a model sees it, shows no theft. */
export function roleText(role: string, detector = ''): string {
  const isAboutAmount = detector === 'unusual-outflow' || detector.startsWith('model-')
  return (isAboutAmount && { thief: 'recipient', victim: 'payer' }[role]) || role
}
