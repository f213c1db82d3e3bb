import { botScopes } from '../../../src/chat/slack/manifest.ts'
import { type SlackStandIn, type SlackStandInOptions, startSlack, textsIn } from '../../stand-ins/slack/index.ts'

/** A workspace with the people and channels of these tests. */
export const workspace = (more: Partial<SlackStandInOptions> = {}): Promise<SlackStandIn> =>
  startSlack({
    users: [
      { name: 'ana', locale: 'es-EC' },
      { name: 'luis', locale: 'en-US' },
      { name: 'eva', locale: 'en-US' },
      { name: 'guest', isRestricted: true },
      { name: 'stranger', isStranger: true },
    ],
    channels: [
      { name: 'ops' },
      { name: 'other' },
      { name: 'still' },
      { name: 'private', isPrivate: true, hasBot: false },
    ],
    // Exactly what the manifest asks for: what works here works with no more.
    scopes: [...botScopes],
    ...more,
  })

/** ana and luis are operators, eva sees. */
export function chatOf(slack: SlackStandIn, more: object = {}, how: 'socket' | 'http' = 'socket') {
  const { botToken, appToken, apiUrl, signingSecret, users } = slack
  return {
    chat: { slack: { botToken, apiUrl, ...(how === 'socket' ? { appToken } : { signingSecret }) }, web: webChat },
    roles: [
      { role: 'operator', who: [`slack:${users.ana}`, `slack:${users.luis}`] },
      { role: 'viewer', who: [`slack:${users.eva}`] },
    ],
    ...more,
  }
}

const webChat = { listen: '127.0.0.1:0', signIn: 'none' }

/** What people read in a message. */
export const read = (shown: { blocks: unknown } | undefined): string => textsIn(shown?.blocks ?? []).join(' ')

/** The newest message of a channel whose text fits. */
export const cardWith = (slack: SlackStandIn, channel: string, text: string) =>
  slack.until(() => slack.messages(channel).findLast((message) => read(message).includes(text)))

/** Types a line that needs a form. */
export async function openModal(slack: SlackStandIn, line: string, place: { user: string; channel: string }) {
  await slack.slash('/pve', line, place)
  return slack.until(() => slack.view(place.user))
}
