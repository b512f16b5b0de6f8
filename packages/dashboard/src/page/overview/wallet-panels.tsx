import { useAnswer } from '../ask.ts'
import { CopiedText } from '../parts/copied-text.tsx'
import { Facts, Panel } from '../parts/panel.tsx'

/** Shows what a wallet or a library needs to use the chains of this machine. */
export function WalletPanels() {
  const asked = useAnswer('access', {})
  if (asked.state !== 'answered') return null
  return (
    <>
      {asked.answer.map(({ component, rpc, chainId, mnemonic, accounts }) => (
        <Panel key={component} title="Connect a wallet" aside={component} class="wide wallet">
          {accounts.length > 0 && (
            <p class="about">The accounts have development ether. Their keys are public: use them only here.</p>
          )}
          <Facts facts={copied({ 'JSON-RPC': rpc, 'Chain ID': String(chainId), Mnemonic: mnemonic })} />
          {accounts.length > 0 && (
            <details>
              <summary>Accounts and their keys</summary>
              {accounts.map(({ address, privateKey }, index) => (
                <Facts
                  key={address}
                  facts={copied({ [`Account ${index + 1}`]: address, [`Key ${index + 1}`]: privateKey })}
                />
              ))}
            </details>
          )}
        </Panel>
      ))}
    </>
  )
}

function copied(texts: Readonly<Record<string, string | undefined>>) {
  const shown = Object.entries(texts).flatMap(([name, text]) => (text ? [{ name, text }] : []))
  return Object.fromEntries(shown.map(({ name, text }) => [name, <CopiedText key={name} text={text} />]))
}
