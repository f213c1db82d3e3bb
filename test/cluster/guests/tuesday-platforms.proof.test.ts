import { expect, test } from 'vitest'
import { workspace } from '../../chat/slack/installation.ts'
import { personInDiscord, personInSlack } from '../../fixtures/person.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { startDiscord } from '../../stand-ins/discord/index.ts'
import { playTuesday } from './tuesday.ts'

/**
 * Slack and the web chat pass typed lines on alike, so Slack plays the English ones and tuesday.proof.test.ts the
 * Spanish ones.
 */
const cases = [
  { platform: 'Slack', language: 'en' },
  { platform: 'Discord', language: 'es' },
] as const

test.concurrent.for(cases)(
  'the daily work of a small team in $platform ($language)',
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
      await installation.localWorker('tuesday', settings, { tempo: 5 }),
      await installation.bot('tuesday', settings, { tempo: 5 }),
    ]
    try {
      await playTuesday(installation, isSlack ? personInSlack(standIn) : personInDiscord(standIn), language)
      expect(standIn.violations).toEqual([])
    } finally {
      for (const running of [...processes, standIn, installation]) await running.close()
    }
  },
)
