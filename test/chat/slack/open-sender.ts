/** Connects Quorum's Slack clients and its sender to the fake Slack, without a bot. */
import { openClients } from '../../../src/chat/slack/clients.ts'
import { RateLimiter } from '../../../src/chat/slack/pace.ts'
import { SlackSender } from '../../../src/chat/slack/sender.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'

type SenderOptions = ConstructorParameters<typeof SlackSender>[0]

/** Returns a sender with its clients. Unless `options` has a `pace`, it never waits for its own rate limits. */
export function openSender(slack: SlackStandIn, options: Partial<SenderOptions> = {}) {
  const log = { info: () => {}, warn: () => {}, error: () => {} }
  const access = { botToken: new Secret(slack.botToken), apiUrl: slack.apiUrl, log }
  const clients = openClients({ ...access, names: { members: false, groups: false } })

  // A minute passes whenever the limiter reads this clock.
  let minutes = 0
  const pace = new RateLimiter(() => 60_000 * minutes++)

  const sender = new SlackSender({ clients, pace, getStyle: () => ({ language: 'en' }), ...options })
  return { sender, clients, access }
}
