/** Names a role for a person. An amount alone, as a limit or a model sees it, shows no theft. */
export function roleText(role: string, detector = ''): string {
  if (detector === 'large-approval') return { thief: 'spender', victim: 'owner' }[role] ?? role
  const isAboutAmount = detector === 'unusual-outflow' || detector.startsWith('model-')
  return (isAboutAmount && { thief: 'recipient', victim: 'payer' }[role]) || role
}
