import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import type { SetupFlags } from '../../../src/app/wizard/context.ts'
import { createFlagDialog } from '../../../src/app/wizard/dialog.ts'
import { runSetup } from '../../../src/app/wizard/run-setup.ts'
import { textsIn } from '../../../src/app/wizard/texts.ts'
import { readEnvFiles } from '../../../src/config/env-file.ts'
import { loadConfig } from '../../../src/config.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { workspace } from '../../chat/slack/installation.ts'
import { inWholeRun } from '../../sample.ts'
import { startDiscord } from '../../stand-ins/discord/index.ts'

const [sim, slack, discord] = await Promise.all([
  startSim({ port: 0, seed: 1, speed: 30 }),
  workspace(),
  startDiscord({ users: [{ name: 'ana' }, { name: 'luis' }, { name: 'eva' }], channels: [{ name: 'ops' }] }),
])
afterAll(() => Promise.all([sim.close(), slack.close(), discord.close()]))

const standIns = { slackApiUrl: slack.apiUrl, discordApiUrl: discord.apiUrl }
const onSlack = { slackBotToken: slack.botToken, slackAppToken: slack.appToken, admin: 'ana', channel: 'ops' }
const onDiscord = { chat: 'discord', discordToken: discord.token, channel: 'ops' }
const login = {
  node: [sim.endpoints[0]!],
  fingerprint: sim.fingerprints,
  tokenId: sim.token.id,
  tokenSecret: sim.token.secret,
}

/** An empty folder. */
function openSite() {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-colleagues-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const env = { QUORUM_CONFIG: join(folder, 'quorum.yaml'), QUORUM_DATA: join(folder, 'data') }
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')

  async function setup(flags: Partial<SetupFlags>): Promise<string> {
    const lines: string[] = []
    const dialog = createFlagDialog(textsIn('en'), (line) => lines.push(line))
    await runSetup({ language: 'en', ...standIns, ...login, ...flags }, dialog, env)
    return lines.join('\n')
  }
  return {
    setup,
    setupFirst: (flags: Partial<SetupFlags> = {}) => setup({ ...onSlack, ...flags }),
    config: () => loadConfig({ role: 'bot', env: { ...env, ...readEnvFiles(env, ['bot']).variables } }),
    state: () => read('quorum.yaml'),
  }
}

describe('colleagues', () => {
  test.each([
    ['Slack', { ...onSlack, colleague: ['@luis', 'eva:viewer', 'luis', 'ana'] }],
    ...inWholeRun(['Discord', { ...onDiscord, admin: 'ana', colleague: ['luis, eva:viewer'] }]),
    ['the web chat', { chat: 'web', admin: 'ana', colleague: ['web:luis,eva:Viewer'] }],
  ] as [string, Partial<SetupFlags>][])('on %s get their roles, and the operators share on-call', async (_, flags) => {
    const site = openSite()
    expect(await site.setup(flags)).toContain('On call in weekly turns: ana, luis')
    expect(site.config()).toMatchObject({
      people: [{ name: 'ana' }, { name: 'luis' }, { name: 'eva' }],
      roles: [
        { role: 'admin', who: ['ana'] },
        { role: 'operator', who: ['luis'] },
        { role: 'viewer', who: ['eva'] },
      ],
      oncall: { rotation: { everyone: ['ana', 'luis'] } },
    })

    const before = site.state()
    await site.setup(flags)
    expect(site.state()).toEqual(before)
  })

  test('a wrong name or role ends the setup and names the option', async () => {
    const site = openSite()
    await expect(site.setupFirst({ colleague: ['luiz'] })).rejects.toThrow(/^--colleague.*Did you mean luis/)
    await expect(site.setupFirst({ colleague: ['luis:boss'] })).rejects.toThrow(/^--colleague: Unknown role: boss/)
  })

  test('can be added later, and a rotation of several people stays as it is', async () => {
    const site = openSite()
    await site.setupFirst()
    await site.setup({ colleague: ['luis'] })
    expect(await site.setup({ colleague: ['eva'] })).toContain('oncall rotation')
    expect(site.config().roles.flatMap(({ who }) => who)).toEqual(['ana', 'luis', 'eva'])
    expect(site.config().oncall.rotation?.everyone).toEqual(['ana', 'luis'])
  })
})
