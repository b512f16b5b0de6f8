import type { ReceiverConfig } from '@windlass/interfaces/watcher-config'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { cut } from '@windlass/rollout/watch'
import { digestOf } from '@windlass/target/canonical-json'

/** The release that messages are about. */
export interface Sender {
  readonly stack: string
  readonly environment: string
  /** The host name of a server. A cluster has none. */
  readonly machine?: string | undefined
}

/** A service that takes messages. */
export interface Receiver {
  /** `slack`, and `slack 2` for the second of its kind. It contains no secret. */
  readonly name: string
  /** Tells receivers apart by their addresses. It is too short to reveal one. */
  readonly fingerprint: string
  /** The rules by which it chooses messages, if it has any. */
  readonly only?: ReceiverConfig['only']
  /** Least time between two messages. */
  readonly pauseMs: number
  /**
   * Returns the request for a message, or `undefined` if this receiver does not get it. `chat` overrides the Telegram
   * chat id.
   */
  request(message: WatchEvent, chat?: string): { readonly url: string; readonly body: unknown } | undefined
}

/** Slack takes one message a second, a group of Telegram 20 a minute, and a channel of Discord 30. */
const pausesMs = { webhook: 0, slack: 1_100, telegram: 3_100, discord: 2_100, pagerduty: 600 } as const

export function receiverOf(options: {
  readonly config: ReceiverConfig
  readonly name: string
  readonly secret: string
  readonly sender: Sender
}): Receiver {
  const { config, name, secret, sender } = options
  const where = sender.machine ? ` on ${sender.machine}` : ''
  const request: Receiver['request'] = (message, chat) => {
    const headline = `${labelOf(message)} ${sender.stack} (${sender.environment})${where}: ${message.title}`
    const whole = [headline, message.text].filter(Boolean).join('\n')
    switch (config.kind) {
      case 'webhook': {
        const { atMs, ...fields } = message
        return { url: secret, body: { ...fields, ...sender, at: new Date(atMs).toISOString() } }
      }
      case 'slack':
        return { url: secret, body: slackBody(headline, whole) }
      case 'discord':
        return { url: withConfirmation(secret), body: discordBody(whole) }
      case 'telegram':
        return { url: at(config.api, `/bot${secret}/sendMessage`), body: telegramBody(chat ?? config.chat, whole) }
      case 'pagerduty': {
        const body = pagerDutyBody(message, { key: secret, headline, sender })
        return body && { url: at(config.api, '/v2/enqueue'), body }
      }
    }
  }
  const fingerprint = digestOf([config.kind, secret, config.kind === 'telegram' && config.chat]).slice(0, 5)
  return { name, fingerprint, only: config.only, pauseMs: pausesMs[config.kind], request }
}

function labelOf({ type, severity }: WatchEvent): string {
  return `[${type === 'over' ? 'ok' : severity}]`
}

function at(api: string, path: string): string {
  return api.replace(/\/+$/, '') + path
}

/** `text` is what a phone shows. Only there do `&`, `<` and `>` have a meaning; a section has at most 3,000 characters. */
function slackBody(headline: string, whole: string) {
  const escaped = headline.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  const section = { type: 'section', text: { type: 'plain_text', text: cut(whole, 3_000), emoji: false } }
  return { text: escaped, mrkdwn: false, unfurl_links: false, blocks: [section] }
}

/** Without `wait`, Discord answers before it has accepted the message. */
function withConfirmation(address: string): string {
  const url = URL.parse(address)
  url?.searchParams.set('wait', 'true')
  return url?.href ?? address
}

const suppressEmbeds = 4

/** Discord takes at most 2,000 characters of Markdown. No name in them may notify anyone. */
function discordBody(whole: string) {
  const escaped = whole.replaceAll(/[\\*_~`|[\]<>#]|^[-+]/gm, '\\$&')
  return { content: cut(escaped, 2_000), allowed_mentions: { parse: [] }, flags: suppressEmbeds }
}

/** Without `parse_mode` it is plain text, of at most 4,096 characters. */
function telegramBody(chat: string, whole: string) {
  return { chat_id: chat, text: cut(whole, 4_096), link_preview_options: { is_disabled: true } }
}

/** Events API v2. Every trigger opens an incident, so good news is left out. */
function pagerDutyBody(
  message: WatchEvent,
  { key, headline, sender }: { readonly key: string; readonly headline: string; readonly sender: Sender },
) {
  const { id, type, severity, incident = id, text, atMs } = message
  const source = `${sender.stack}/${sender.environment}`
  const event = { routing_key: key, dedup_key: `windlass/${source}/${incident}`.slice(-255) }
  if (type === 'over') return { ...event, event_action: 'resolve' }
  if (severity === 'info' && type !== 'test') return undefined
  const timestamp = new Date(atMs).toISOString()
  const payload = {
    summary: cut(headline, 1_024),
    source,
    severity,
    timestamp,
    class: type,
    custom_details: { text, machine: sender.machine },
  }
  return { ...event, event_action: 'trigger', payload, client: 'Windlass' }
}
