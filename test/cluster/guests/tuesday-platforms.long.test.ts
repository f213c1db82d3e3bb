import { expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { languages } from '../../../src/core/language.ts'
import { readLine } from '../../../src/core/orders/read-order.ts'
import { assignArguments } from '../../../src/core/parsing/parse.ts'
import { inProcessBot, inProcessWorker, read, workspace } from '../../chat/slack/installation.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { buttonsIn, type DiscordStandIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import { elementsOf, type SlackStandIn } from '../../stand-ins/slack/index.ts'
import { type Person, playTuesday } from './tuesday.ts'

const catalogue = await loadCatalogue()
const ana = { user: 'ana', channel: 'ops' }

/** What Ana sees and does in a chat. Messages are objects that follow their edits. */
interface Platform<M> {
  messages(): M[]
  textOf(message: M): string
  buttonsOf(message: M): string[]
  type(line: string): Promise<unknown>
  click(user: string, message: M, button: string): Promise<unknown>
}

/** Ana types and confirms, Luis approves. */
function personIn<M>(platform: Platform<M>): Person {
  let last: M
  async function follow(send: () => Promise<unknown>): Promise<string> {
    const earlier = new Set(platform.messages())
    const clicked = new Set<string>()
    await send()
    const findEnd = async () => {
      const messages = platform.messages().filter((message) => !earlier.has(message))
      for (const message of messages) {
        const decision = platform.buttonsOf(message).find((id) => /^(?:confirm|approve):/.test(id) && !clicked.has(id))
        if (decision === undefined) continue
        clicked.add(decision)
        await platform.click(decision.startsWith('confirm') ? 'ana' : 'luis', message, decision)
      }
      // The message that notifies an approver is not the end of the card.
      const cards = messages.filter((message) => !platform.textOf(message).includes('<@'))
      return cards.find((message) => /^\W{0,5}(?:✅|⚠|❌|⛔|ℹ)/u.test(platform.textOf(message)))
    }
    last = await until(findEnd, 'the end of a card', 60_000)
    return platform.textOf(last)
  }
  return {
    type: (line) => follow(() => platform.type(line)),
    press: (label) => follow(() => platform.click('ana', last, label)),
  }
}

const inSlack = (slack: SlackStandIn) =>
  personIn({
    messages: () => [
      ...slack.messages('ops').flatMap((message) => [message, ...message.replies]),
      ...slack.ephemerals('ana'),
    ],
    textOf: (message) => `${message.text} ${read(message)}`,
    buttonsOf: (message) => elementsOf(message).map(({ actionId }) => actionId),
    type: (line) => slack.slash('/pve', line, ana),
    click: (user, target, actionId) => slack.click({ user, target, actionId }),
  })

const inDiscord = (discord: DiscordStandIn) =>
  personIn({
    messages() {
      const threads = discord
        .calls()
        .filter(({ operation, outcome }) => operation === 'create_thread_from_message' && outcome === 'ok')
      const channels = ['ops', ...threads.map(({ params }) => params.message_id!)]
      return [...channels.flatMap((channel) => discord.messages(channel)), ...discord.ephemerals('ana')]
    },
    textOf: (message) => textOf(message).replace(/[\\\u200b]/g, ''),
    buttonsOf: ({ components }) => buttonsIn(components).map(({ customId }) => customId),
    type(line) {
      const { entry, rest } = readLine(line, catalogue)
      const options = Object.entries(assignArguments(rest, entry.command).values).map(([name, value]) => [
        name,
        value === 'true' || value,
      ])
      return discord.slash(entry.path, Object.fromEntries(options), ana)
    },
    click: (user, message, button) => discord.click({ user, message, button }),
  })

const cases = languages.flatMap((language) =>
  (['Slack', 'Discord'] as const).map((platform) => ({ platform, language })),
)

test.concurrent.for(cases)(
  'the daily work of a small team in $platform ($language)',
  { timeout: 300_000 },
  async ({ platform, language }) => {
    const users = ['ana', 'luis'].map((name) => ({ name, locale: language === 'en' ? 'en-US' : 'es-419' }))
    const installation = await TestInstallation.start({ speed: 50 })
    const standIn = await (platform === 'Slack'
      ? workspace({ users })
      : startDiscord({ users, channels: [{ name: 'ops' }] }))
    const { apiUrl } = standIn
    const isSlack = 'botToken' in standIn
    const settings = {
      chat: isSlack
        ? { slack: { botToken: standIn.botToken, appToken: standIn.appToken, apiUrl } }
        : { discord: { token: standIn.token, guilds: [standIn.guildId], apiUrl } },
      roles: [{ role: 'operator', who: users.map(({ name }) => `${platform.toLowerCase()}:${standIn.users[name]}`) }],
    }
    const processes = [
      await inProcessWorker(installation, 'tuesday', settings),
      await inProcessBot(installation, 'tuesday', settings),
    ]
    try {
      await playTuesday(installation, isSlack ? inSlack(standIn) : inDiscord(standIn), language)
      expect(standIn.violations).toEqual([])
    } finally {
      for (const running of [...processes, standIn, installation]) await running.close()
    }
  },
)
