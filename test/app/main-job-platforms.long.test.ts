/** The story of the main job in each chat. */
import { onTestFinished, test } from 'vitest'
import { stateIcons } from '../../src/core/message.ts'
import { visibleText } from '../card-text.ts'
import { workspace } from '../chat/slack/installation.ts'
import { Channel } from '../cluster/guests/installation.ts'
import { personInDiscord, personInSlack } from '../fixtures/person.ts'
import { Chat } from '../fixtures/web-chat.ts'
import { isWholeRun } from '../sample.ts'
import { startDiscord } from '../stand-ins/discord/index.ts'
import { expectMainJobDone, type Platform } from './main-job-story.ts'

const users = [
  { name: 'ana', locale: 'en-US' },
  { name: 'luis', locale: 'en-US' },
]

async function openWebChat(): Promise<Platform> {
  return {
    chat: { web: { listen: '127.0.0.1:0', signIn: 'none' } },
    admins: ['web:admin', 'web:operator'],
    signIn(webUrl) {
      const channel = new Channel(new Chat(webUrl!))
      return {
        async type(line) {
          const card = await channel.type(line)
          return `${stateIcons[card.state]} ${visibleText(card)}`
        },
      }
    },
    violations: [],
  }
}

async function openSlack(): Promise<Platform> {
  const slack = await workspace({ users })
  onTestFinished(() => slack.close())
  return {
    chat: { slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl } },
    admins: users.map(({ name }) => `slack:${slack.users[name]}`),
    signIn: () => personInSlack(slack),
    violations: slack.violations,
  }
}

async function openDiscord(): Promise<Platform> {
  const discord = await startDiscord({ users, channels: [{ name: 'ops' }] })
  onTestFinished(() => discord.close())
  return {
    chat: { discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } },
    admins: users.map(({ name }) => `discord:${discord.users[name]}`),
    signIn: () => personInDiscord(discord),
    violations: discord.violations,
  }
}

// The lab's tour plays this story in the web chat.
test.runIf(isWholeRun)('in the web chat, three hosts become a cluster whose VM survives a drill', () =>
  expectMainJobDone(openWebChat),
)

test('in Slack, three hosts become a cluster whose VM survives a drill', () => expectMainJobDone(openSlack))

test('in Discord, three hosts become a cluster whose VM survives a drill', () => expectMainJobDone(openDiscord))
