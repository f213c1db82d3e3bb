import { startBot } from '../../../src/app/bot/bot.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { startWorker } from '../../../src/app/worker/worker.ts'
import { botScopes } from '../../../src/chat/slack/manifest.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import type { TestInstallation } from '../../fixtures/test-installation.ts'
import {
  elementsOf,
  type SlackStandIn,
  type SlackStandInOptions,
  startSlack,
  textsIn,
} from '../../stand-ins/slack/index.ts'
import type { SlackMessage } from '../../stand-ins/slack/transcript.ts'
import { until } from '../../until.ts'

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

export async function partsOf(installation: TestInstallation, role: 'bot' | 'worker', prefix: string, more: object) {
  const env = await installation.environment(prefix, more)
  const environment = {
    ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }),
    redis: parseRedisUrl(installation.redis.url),
  }
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  return { config: loadConfig({ role, env }), environment, key, membership: localMembership(true) }
}

/** A worker in this process. */
export const inProcessWorker = async (
  installation: TestInstallation,
  prefix: string,
  more: object,
  how: { tempo?: number } = {},
) => startWorker({ ...(await partsOf(installation, 'worker', prefix, more)), ...how })

/** A bot in this process, with the address of its own HTTP. */
export const inProcessBot = async (
  installation: TestInstallation,
  prefix: string,
  more: object,
  how: { lab?: boolean; tempo?: number } = {},
) => startBot({ ...(await partsOf(installation, 'bot', prefix, more)), ...how })

/** What people read in a message. */
export const read = (shown: { blocks: unknown } | undefined): string => textsIn(shown?.blocks ?? []).join(' ')

/** The newest message of a channel whose text fits. */
export const cardWith = (slack: SlackStandIn, channel: string, text: string) =>
  slack.until(() => slack.messages(channel).findLast((message) => read(message).includes(text)))

/** Slack opens a modal only within 3 s of what a person did. */
const triggerLivesMs = 3000
const maxTypedLines = 5

const waitForModal = (slack: SlackStandIn, user: string) =>
  slack.until(() => slack.view(user), triggerLivesMs + 1000).catch(() => undefined)

/** Opens a modal by the slash command alone. A busy machine can be too late for it, and then the line is typed again. */
export async function slashUntilModal(slack: SlackStandIn, line: string, place: { user: string; channel: string }) {
  for (let lineCount = 1; lineCount <= maxTypedLines; lineCount++) {
    const { ack, elapsedMs } = await slack.slash('/pve', line, place)
    const view = await waitForModal(slack, place.user)
    if (view) return { ack, elapsedMs, view, lineCount }
  }
  throw new Error(`${line} opened no modal in ${maxTypedLines} tries`)
}

/** Types a line that needs a form. If the bot is too late for the modal, this presses the button of the card, as a person would. */
export async function openModal(
  slack: SlackStandIn,
  line: string,
  { user, channel }: { user: string; channel: string },
) {
  const hasFormButton = (message: SlackMessage) =>
    elementsOf(message).some(({ actionId }) => actionId.startsWith('form.submit'))

  await slack.slash('/pve', line, { user, channel })
  return until(async () => {
    const view = await waitForModal(slack, user)
    if (view) return view

    const card = await slack.until(() => slack.messages(channel).findLast(hasFormButton))
    await slack.click({ user, target: card, actionId: 'form.submit' })
    return undefined
  }, 'the modal')
}
