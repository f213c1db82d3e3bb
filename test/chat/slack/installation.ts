/** Helpers for tests that connect Quorum to a fake Slack workspace. */
import { botScopes } from '../../../src/chat/slack/manifest.ts'
import { type SlackStandIn, type SlackStandInOptions, startSlack, textsIn } from '../../stand-ins/slack/index.ts'

/** Starts a fake Slack workspace with the users and channels that these tests share. */
export const workspace = (overrides: Partial<SlackStandInOptions> = {}): Promise<SlackStandIn> =>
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
    // Grant exactly the scopes in the app manifest, so that the tests prove that those are sufficient.
    scopes: [...botScopes],
    ...overrides,
  })

/** Returns the settings that connect Quorum to the workspace. `ana` and `luis` are operators, and `eva` is a viewer. */
export function chatOf(slack: SlackStandIn, overrides: object = {}, transport: 'socket' | 'http' = 'socket') {
  const { botToken, appToken, apiUrl, signingSecret, users } = slack
  return {
    chat: { slack: { botToken, apiUrl, ...(transport === 'socket' ? { appToken } : { signingSecret }) }, web: webChat },
    roles: [
      { role: 'operator', who: [`slack:${users.ana}`, `slack:${users.luis}`] },
      { role: 'viewer', who: [`slack:${users.eva}`] },
    ],
    ...overrides,
  }
}

const webChat = { listen: '127.0.0.1:0', signIn: 'none' }

/** Returns the visible text of a message or modal. */
export const read = (shown: { blocks: unknown } | undefined): string => textsIn(shown?.blocks ?? []).join(' ')

/** Waits until a message in the channel contains `text`, and returns the newest one that does. */
export const cardWith = (slack: SlackStandIn, channel: string, text: string) =>
  slack.until(() => slack.messages(channel).findLast((message) => read(message).includes(text)))

/** Sends a command that needs a form, and waits for the modal to open. */
export async function openModal(slack: SlackStandIn, line: string, place: { user: string; channel: string }) {
  await slack.slash('/pve', line, place)
  return slack.until(() => slack.view(place.user))
}
