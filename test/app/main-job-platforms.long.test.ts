/** The story of main-job.test.ts in Slack and Discord. */
import { onTestFinished, test } from 'vitest'
import { workspace } from '../chat/slack/installation.ts'
import { personInDiscord, personInSlack } from '../fixtures/person.ts'
import { startDiscord } from '../stand-ins/discord/index.ts'
import { expectMainJobDone, type Platform } from './main-job-story.ts'

const users = [
  { name: 'ana', locale: 'en-US' },
  { name: 'luis', locale: 'en-US' },
]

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

test('in Slack, three hosts become a cluster whose VM survives a drill', () => expectMainJobDone(openSlack))

test('in Discord, three hosts become a cluster whose VM survives a drill', () => expectMainJobDone(openDiscord))
