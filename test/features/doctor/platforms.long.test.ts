import { PermissionFlagsBits } from 'discord.js'
import { expect, onTestFinished, test } from 'vitest'
import { inspectPermissions } from '../../../src/chat/discord/permissions.ts'
import { openClients } from '../../../src/chat/slack/clients.ts'
import { botScopes } from '../../../src/chat/slack/manifest.ts'
import { inspectScopes, inspectTokens } from '../../../src/chat/slack/scopes.ts'
import { Secret } from '../../../src/core/secret.ts'
import { type ChatInspector, chatChecks } from '../../../src/features/doctor/chat-checks.ts'
import { createTranslator } from '../../../src/features/doctor/say.ts'
import { startDiscord } from '../../stand-ins/discord/index.ts'
import { startSlack } from '../../stand-ins/slack/index.ts'

const log = { info: () => {}, warn: () => {}, error: () => {} }

const manifestRepair = expect.stringMatching(/App Manifest.*reinstal.*\/pve.*quorum register slack --manifest$/)

async function slackWith(scopes: readonly string[]): Promise<ChatInspector> {
  const slack = await startSlack({ users: [], channels: [], scopes: [...scopes] })
  onTestFinished(() => slack.close())
  const { botToken, apiUrl } = slack
  const { interactive } = openClients({
    botToken: new Secret(botToken),
    apiUrl,
    log,
    names: { members: false, groups: false },
  })
  return () => inspectScopes(interactive)
}

async function discordWith(lacking: readonly bigint[], guilds?: string[]): Promise<ChatInspector> {
  const { Administrator, ...others } = PermissionFlagsBits
  const allowed = Object.values(others).filter((bit) => !lacking.includes(bit))
  const botPermissions = String(allowed.reduce((all, bit) => all | bit, 0n))
  const discord = await startDiscord({ users: [], channels: [], botPermissions })
  onTestFinished(() => discord.close())
  const { guildId, token, apiUrl } = discord
  return () => inspectPermissions({ token: new Secret(token), guilds: guilds ?? [guildId], apiUrl })
}

const checked = (slack: ChatInspector, discord: ChatInspector, language: 'en' | 'es' = 'en') =>
  chatChecks({ slack, discord }, createTranslator(language))

test('with what the manifest and the invitation ask for, both pass', async () => {
  const found = await checked(await slackWith(botScopes), await discordWith([]))
  expect(found.map(({ verdict }) => verdict)).toEqual(['pass', 'pass'])
})

test('a missing scope and missing permissions are named, with what to do', async () => {
  const slack = await slackWith(botScopes.filter((scope) => scope !== 'files:write' && scope !== 'users:read'))
  const lacking = [PermissionFlagsBits.AttachFiles, PermissionFlagsBits.CreatePublicThreads]
  const discord = await discordWith(lacking)
  const [onSlack, onDiscord] = await checked(slack, discord)
  expect(onSlack).toMatchObject({ verdict: 'fail', found: 'missing: files:write, users:read' })
  expect(onSlack!.next).toEqual([manifestRepair])
  expect(onDiscord).toMatchObject({ verdict: 'fail', found: 'missing: Create Public Threads, Attach Files' })
  expect(onDiscord!.next![0]).toContain('quorum register discord')
  const [enEspanol] = await checked(slack, discord, 'es')
  expect(enEspanol).toMatchObject({ verdict: 'fail', found: 'faltan: files:write, users:read' })
})

test('a bot that is in none of its servers, and a revoked Slack token: both fail, and say why', async () => {
  const slack = await startSlack({ users: [], channels: [] })
  onTestFinished(() => slack.close())
  slack.error('auth.test', 'token_revoked')
  const access = { botToken: new Secret(slack.botToken), apiUrl: slack.apiUrl, log }
  const { interactive } = openClients({ ...access, names: { members: false, groups: false } })
  const found = await checked(() => inspectScopes(interactive), await discordWith([], ['1']))
  expect(found.map(({ verdict }) => verdict)).toEqual(['fail', 'fail'])
  expect(found[0]!.found).toContain('token_revoked')
  expect(found[1]!.found).toContain('none of the servers')
})

test.each(['en', 'es'] as const)(
  'Socket Mode needs the manifest, and the app token does not (%s)',
  async (language) => {
    const slack = await startSlack({ users: [], channels: [], isSocketModeOff: true })
    onTestFinished(() => slack.close())
    const tokens = { botToken: new Secret(slack.botToken), appToken: new Secret(slack.appToken), apiUrl: slack.apiUrl }
    const [scopes, socketMode] = await checked(() => inspectTokens(tokens), 'off', language)
    expect(scopes!.verdict).toBe('pass')
    expect(socketMode).toMatchObject({ verdict: 'fail', what: 'Slack: Socket Mode', next: [manifestRepair] })

    slack.error('apps.connections.open', 'missing_scope')
    const [appToken] = await checked(() => inspectTokens(tokens), 'off', language)
    expect(appToken).toMatchObject({ verdict: 'fail', next: [expect.stringMatching(/connections:write.*Basic Info/)] })
  },
)

async function slackWithRotation() {
  const slack = await startSlack({ users: [], channels: [], scopes: [...botScopes], tokenExpiresInSeconds: 43_200 })
  onTestFinished(() => slack.close())
  const tokens = { botToken: new Secret(slack.botToken), appToken: new Secret(slack.appToken), apiUrl: slack.apiUrl }
  return { slack, look: () => inspectTokens(tokens) }
}

test.each([
  ['en', 'expires in 12 h: the app has token rotation, and Quorum does not renew tokens'],
  ['es', 'vence en 12 h: la app tiene rotación de tokens, y Quorum no los renueva'],
] as const)('a Slack token that will expire is a warning (%s)', async (language, found) => {
  const { look } = await slackWithRotation()
  const [scopes, token] = await checked(look, 'off', language)
  expect(scopes!.verdict).toBe('pass')
  expect(token).toMatchObject({ verdict: 'warn', found, next: [expect.stringContaining('quorum register slack')] })
})

test('a Slack token that has expired fails, and token rotation is named', async () => {
  const { slack, look } = await slackWithRotation()
  slack.error('auth.test', 'token_expired')
  const [scopes] = await checked(look, 'off')
  expect(scopes).toMatchObject({ verdict: 'fail', next: [expect.stringContaining('Token rotation')] })
})
