import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { parseEnv, stripVTControlCharacters } from 'node:util'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import type { SetupFlags } from '../../../src/app/wizard/context.ts'
import { createFlagDialog } from '../../../src/app/wizard/dialog.ts'
import { runSetup } from '../../../src/app/wizard/run-setup.ts'
import { openTerminalDialog } from '../../../src/app/wizard/terminal-dialog.ts'
import { textsIn } from '../../../src/app/wizard/texts.ts'
import { botScopes, manifest } from '../../../src/chat/slack/manifest.ts'
import { describeConsoleGrant } from '../../../src/cluster/access/console.ts'
import { readEnvFiles } from '../../../src/config/env-file.ts'
import { loadConfig, loadKey } from '../../../src/config.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { type SimOptions, startSim } from '../../../src/simulator/sim.ts'
import { Shell } from '../../fixtures/pveum.ts'
import { forwardTo, listenAndHangUp } from '../../fixtures/tcp.ts'
import { inWholeRun } from '../../sample.ts'
import { startDiscord } from '../../stand-ins/discord/index.ts'
import { startSlack } from '../../stand-ins/slack/index.ts'
import { until } from '../../until.ts'

/** Each cluster gets secrets of its own. */
let simCount = 0

const users = [{ name: 'ana' }, { name: 'luis' }]
const [slack, discord] = await Promise.all([
  startSlack({
    users,
    channels: [{ name: 'ops' }, { name: 'closed', isPrivate: true, hasBot: false }],
    scopes: [...botScopes],
  }),
  startDiscord({
    users,
    channels: [{ name: 'ops' }, { name: 'closed', lacks: ['view'] }, { name: 'news', lacks: ['send'] }],
  }),
])
afterAll(() => Promise.all([slack.close(), discord.close()]))

const standIns = { slackApiUrl: slack.apiUrl, discordApiUrl: discord.apiUrl }
const onSlack = { slackBotToken: slack.botToken, slackAppToken: slack.appToken, admin: '@Ana', channel: '#ops' }
const onDiscord = { chat: 'discord', discordToken: discord.token, admin: 'ana', channel: 'ops' } as const

/** An empty folder, and a cluster that has never seen Quorum. */
async function openSite(options: SimOptions = {}) {
  // Proxmox delays each refusal by three seconds.
  const sim = await startSim({ port: 0, seed: ++simCount, speed: 100, ...options })
  const folder = mkdtempSync(join(tmpdir(), 'quorum-setup-'))
  onTestFinished(() => sim.close().then(() => rmSync(folder, { recursive: true })))
  const { access } = sim.cluster.nodes[0]!.config
  access.users.delete('quorum@pve')
  access.roles.delete('Quorum')
  access.roles.delete('QuorumLogs')
  access.acl = []
  const env = { QUORUM_CONFIG: join(folder, 'quorum.yaml'), QUORUM_DATA: join(folder, 'data') }
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')
  const variables = () => readEnvFiles(env, ['tool']).variables
  const login = { node: [sim.endpoints[0]!], fingerprint: sim.fingerprints, password: sim.root.password }
  async function setup(flags: Partial<SetupFlags>) {
    const lines: string[] = []
    await runSetup(
      { language: 'en', ...standIns, ...flags },
      createFlagDialog(textsIn('en'), (line) => lines.push(line)),
      env,
    )
    return lines.join('\n')
  }
  return {
    sim,
    folder,
    access,
    env,
    read,
    variables,
    login,
    setup,
    setupFirst: (flags: Partial<SetupFlags> = {}) => setup({ ...login, ...onSlack, ...flags }),
    config: (role: 'bot' | 'worker' = 'worker') =>
      loadConfig({ role, env: { ...env, ...readEnvFiles(env, [role]).variables } }),
    state: () => ({
      access: structuredClone(access),
      files: readdirSync(folder).map((name) => (name.startsWith('quorum.') ? read(name) : name)),
    }),
  }
}

test.each(['9.2', ...inWholeRun('8.4', '7.2')] as const)(
  'one login with a second factor sets up Proxmox VE %s',
  async (pve) => {
    const site = await openSite({ pve })
    Object.assign(site.access.users.get('root@pam')!, { tfa: true, tfaResponses: new Set(['totp:123456']) })
    await expect(site.setupFirst()).rejects.toThrow('Missing option --tfa')
    await expect(site.setupFirst({ tfa: '654321' })).rejects.toThrow('refuses the second factor')
    const output = await site.setupFirst({ tfa: '123 456' })

    expect(output).toContain(site.sim.fingerprints[0])
    expect(output).not.toMatch(/^!/m)
    expect(site.access.roles.get('Quorum')!.has('SDN.Use')).toBe(pve !== '7.2')
    expect(site.access.users.get('quorum@pve')!.tokens.get('read')!.privsep).toBe(true)
    expect(site.config('bot')).toMatchObject({
      clusters: [{ name: 'main', tls: { ca: join(site.folder, 'tls/main-ca.pem') } }],
      channels: [{ post: [`slack:${slack.channels.ops}`] }],
      people: [{ name: 'ana', ids: [`slack:${slack.users.ana}`] }],
      roles: [{ role: 'admin', who: ['ana'] }],
      oncall: { rotation: { everyone: ['ana'] } },
      approvals: { soloMs: 300_000 },
    })
    const namesByFile = {
      'quorum.env': ['PVE_READ_SECRET', 'QUORUM_KEY'],
      'bot.env': ['SLACK_APP_TOKEN', 'SLACK_BOT_TOKEN'],
      'worker.env': ['PVE_ACT_SECRET'],
    }
    for (const [file, names] of Object.entries(namesByFile)) {
      expect(site.read(file)).toMatch(/^(\w+='[^']+'\n)+$/)
      expect(Object.keys(parseEnv(site.read(file))).sort()).toEqual(names)
      expect(statSync(join(site.folder, file)).mode & 0o777).toBe(0o600)
    }
    for (const secret of [...Object.values(site.variables()), site.sim.root.password]) {
      expect(output + site.read('quorum.yaml')).not.toContain(secret)
    }
  },
)

test('a new installation gets the short picker in Discord, and --solo answers for a team of one', async () => {
  const site = await openSite()
  await site.setup({ ...site.login, ...onDiscord, solo: 'name' })
  expect(site.config('bot')).toMatchObject({
    chat: { discord: { commands: 'daily' } },
    approvals: { isSoloByName: true },
  })
})

test('the role leaves out a privilege that came with a later update of Proxmox', async () => {
  const site = await openSite({ pve: '8.4' })
  site.access.roles.get('Administrator')!.delete('Sys.AccessNetwork')
  await site.setupFirst()
  expect(site.access.roles.get('Quorum')).not.toContain('Sys.AccessNetwork')
})

test('a pasted token, of a user named by e-mail address, is tested and changes nothing on Proxmox', async () => {
  const site = await openSite()
  const userid = 'bot@example.com@pve'
  const token = { tokenid: 'bot', secret: site.sim.token.secret, privsep: false, expire: 0 }
  site.access.users.set(userid, { userid, enable: true, expire: 0, groups: [], tokens: new Map([['bot', token]]) })
  const pasted = { tokenId: `${userid}!bot`, tokenSecret: ` ${userid}!bot=${token.secret}\n` }
  await expect(site.setupFirst(pasted)).rejects.toThrow(`--tokens '${userid}!bot' --roles PVEAuditor`)

  site.access.acl.push({ path: '/', type: 'user', ugid: userid, roleid: 'PVEAuditor', propagate: true })
  const before = site.state().access
  expect(await site.setupFirst(pasted)).toMatch(/lacks .*VM\.Allocate/)
  expect(site.access).toEqual(before)
  expect(site.config().clusters[0]!.tokens.act!.secret.reveal()).toBe(token.secret)
})

describe('certificates', () => {
  test('nothing is sent to a node whose certificate is not confirmed', async () => {
    const site = await openSite()
    const paths: string[] = []
    site.sim.cluster.intercept = ({ path }, carryOut) => {
      paths.push(path)
      return carryOut()
    }
    const { fingerprint, ...unconfirmed } = site.login
    await expect(site.setup(unconfirmed)).rejects.toThrow(`add: --fingerprint ${fingerprint[0]}`)
    await expect(site.setupFirst({ fingerprint: [fingerprint[1]!] })).rejects.toThrow('does not match --fingerprint')
    const ca = join(site.folder, 'company.pem')
    writeFileSync(ca, 'no certificate')
    await expect(site.setup({ ...unconfirmed, ca })).rejects.toThrow('does not verify')
    expect(paths).toEqual([])

    writeFileSync(ca, site.sim.ca)
    await site.setup({ ...unconfirmed, ...onSlack, ca })
    expect(site.read('tls/main-ca.pem')).toBe(site.sim.ca)
  })

  test("one that the cluster's authority has not signed is pinned, with a warning", async () => {
    const [site, other] = [await openSite(), await openSite()]
    site.sim.cluster.nodes[0]!.config.authority = other.sim.cluster.nodes[0]!.config.authority
    expect(await site.setupFirst()).toContain('after each renewal')
    expect(site.config().clusters[0]!.tls).toEqual({ fingerprints: [site.sim.fingerprints[0]] })
  })

  test('an IPv6 address, as copied from the browser, works', async () => {
    const site = await openSite()
    const endpoint = await forwardTo(site.sim.endpoints[0]!, '::1')
    await site.setupFirst({ node: [`${endpoint}/#v1:0:18`] })
    expect(site.config().clusters[0]!.endpoints).toEqual([endpoint])
  })
})

describe('nothing is left half done', () => {
  test('by a wrong answer, which is named', async () => {
    const site = await openSite()
    const before = site.state()
    const mistakes: [Partial<SetupFlags>, RegExp][] = [
      [{ node: [`127.0.0.1:${await listenAndHangUp()}`] }, /^--node: .* does not answer/],
      [{ node: [site.sim.control] }, /^--node: .*not answer over http/],
      [{ cluster: '../main' }, /^--cluster: Use only/],
      [{ password: 'wrong' }, /^--password.*refuses the login/],
      [{ tokenId: 'root@pam!none', tokenSecret: 'wrong' }, /^--token-secret.*refuses the token/],
      [{ slackBotToken: slack.appToken }, /^--slack-bot-token.*begins with xoxb-/],
      [{ slackBotToken: `xoxe.${slack.botToken}` }, /^--slack-bot-token.*token rotation.*12 hours.*new app/],
      [{ slackBotToken: 'xoxe-1-refresh' }, /^--slack-bot-token.*token rotation/],
      [{ slackAppToken: 'xapp-wrong' }, /^--slack-app-token.*invalid_auth/],
      [{ admin: 'anna' }, /^--admin.*Did you mean ana/],
      [{ channel: 'closed' }, /^--channel.*\/invite @Quorum/],
      [{ ...onDiscord, discordToken: 'wrong' }, /^--discord-token.*401/],
      [{ ...onDiscord, admin: 'an' }, /^--admin: Not found/],
      [{ ...onDiscord, channel: 'closed' }, /^--channel: Not found.*Let the bot view the channel/],
      [{ ...onDiscord, channel: discord.channels.closed! }, /^--channel: Not found.*Let the bot view the channel/],
      [{ ...onDiscord, channel: 'news' }, /^--channel.*Missing Permissions/],
    ]
    for (const [flags, message] of mistakes) await expect.soft(site.setupFirst(flags)).rejects.toThrow(message)
    expect(site.state()).toEqual(before)
  })

  test.each([
    [{ scopes: ['chat:write'] }, 'lacks the scopes commands'],
    [{ isSocketModeOff: true }, 'Socket Mode turned off'],
  ])('by a Slack app with %j, for which it prints the manifest', async (app, problem) => {
    const site = await openSite()
    const other = await startSlack({ users, channels: [], ...app })
    onTestFinished(() => other.close())
    const tokens = { slackApiUrl: other.apiUrl, slackBotToken: other.botToken, slackAppToken: other.appToken }

    const lines: string[] = []
    const dialog = createFlagDialog(textsIn('en'), (line) => lines.push(line))
    const running = runSetup({ language: 'en', ...site.login, ...tokens }, dialog, site.env)
    await expect(running).rejects.toThrow(new RegExp(`${problem}.*App Manifest.*reinstall.*/pve and the events`))
    expect(lines).toContain(JSON.stringify(manifest({ socketMode: true })))
  })

  test.each([1, 2, 3, 4, 5, 6, 7])('when the answer to change %i on Proxmox is lost', async (lostChange) => {
    const site = await openSite()
    const before = site.state()
    let changeCount = 0
    site.sim.cluster.intercept = async ({ method, path, socket }, carryOut) => {
      const reply = await carryOut()
      if (method !== 'GET' && path !== '/access/ticket' && ++changeCount === lostChange) socket.destroy()
      return reply
    }
    await expect(site.setupFirst()).rejects.toThrow('Proxmox and your files are unchanged')
    expect(site.state()).toEqual(before)
  })

  test('when a file cannot be written', async () => {
    const site = await openSite()
    writeFileSync(join(site.folder, 'tls'), '')
    const before = site.state()
    await expect(site.setupFirst()).rejects.toThrow('ENOTDIR')
    expect(site.state()).toEqual(before)
  })

  test('or else the lines that undo it are printed, and the next run completes it', async () => {
    const site = await openSite()
    site.sim.cluster.intercept = ({ method }, carryOut) =>
      method === 'PUT' || method === 'DELETE' ? Promise.reject(fail('no quorum!')) : carryOut()
    await expect(site.setupFirst()).rejects.toThrow(
      /no quorum.*pveum user delete quorum@pve\npveum role delete QuorumLogs\npveum role delete Quorum$/s,
    )
    delete site.sim.cluster.intercept
    expect(await site.setupFirst()).toContain('tested: quorum@pve!read, quorum@pve!act')
  })
})

describe('running it again', () => {
  test('changes nothing, with the same options or with none', async () => {
    const site = await openSite()
    await site.setupFirst({ node: site.sim.endpoints })
    appendFileSync(join(site.folder, 'quorum.yaml'), '# Mine\nredis: { prefix: 007 }\nheartbeat:\n')
    appendFileSync(join(site.folder, 'quorum.env'), "# Mine\nOTHER='ab$cd#ef'\n")
    const before = site.state()
    await site.setupFirst()
    await site.setup({})
    expect(site.state()).toEqual(before)
  })

  test('completes the role, keeps a limit to a pool, and replaces no token that others may use', async () => {
    const site = await openSite()
    await site.setupFirst()
    const { tokens } = site.access.users.get('quorum@pve')!
    tokens.get('act')!.secret = 'of-another-installation'
    site.access.roles.set('Quorum', new Set(['VM.Console']))
    site.access.acl.find(({ roleid }) => roleid === 'Quorum')!.path = '/pool/web'
    await site.setup(site.login)
    expect([...tokens.keys()]).toEqual(['read', 'act', 'act-2'])
    expect(site.variables().PVE_ACT_SECRET).toBe(tokens.get('act-2')!.secret)
    expect([...site.access.roles.get('Quorum')!]).toEqual(expect.arrayContaining(['VM.Console', 'VM.Allocate']))
    expect(site.access.acl.filter(({ roleid }) => roleid === 'Quorum')).toMatchObject([{ path: '/pool/web' }])
  })

  test('lets tokens that lack Sys.Syslog read logs, and gives the read token nothing else', async () => {
    const site = await openSite()
    await site.setupFirst()
    const secrets = site.variables()
    site.access.roles.delete('QuorumLogs')
    site.access.acl = site.access.acl.filter(({ roleid }) => roleid !== 'QuorumLogs')
    expect(await site.setup({})).toMatch(/quorum@pve!read lacks Sys\.Syslog.*pveum role add QuorumLogs/s)

    expect(await site.setup(site.login)).not.toContain('Sys.Syslog')
    const listRoles = (who: string) => site.access.acl.filter(({ ugid }) => ugid === who).map(({ roleid }) => roleid)
    expect(listRoles('quorum@pve!read')).toEqual(['PVEAuditor', 'QuorumLogs'])
    expect(listRoles('quorum@pve')).toContain('QuorumLogs')
    expect([...site.access.roles.get('QuorumLogs')!]).toEqual(['Sys.Syslog'])
    expect(site.variables()).toEqual(secrets)
  })

  test('adds a chat, an admin and a cluster', async () => {
    const [site, second] = [await openSite(), await openSite()]
    await site.setupFirst()
    const firstVariables = site.variables()
    await site.setup({
      ...onDiscord,
      channel: `https://discord.com/channels/${discord.guildId}/${discord.channels.ops}`,
    })
    await site.setup({ admin: slack.users.luis! })
    await expect(site.setup(second.login)).rejects.toThrow('Missing option --cluster')
    await site.setup({ ...second.login, cluster: 'site-b' })
    expect(site.variables()).toMatchObject({ ...firstVariables, PVE_SITE_B_ACT_SECRET: expect.any(String) })
    expect(site.config('bot')).toMatchObject({
      clusters: [{ name: 'main' }, { name: 'site-b' }],
      chat: { discord: { guilds: [discord.guildId], commands: 'all' } },
      channels: [{ post: [`slack:${slack.channels.ops}`] }, { post: [`discord:${discord.channels.ops}`] }],
      people: [{ ids: [`slack:${slack.users.ana}`, `discord:${discord.users.ana}`] }, { name: 'luis' }],
      roles: [{ who: ['ana'] }, { who: ['luis'] }],
    })
  })

  test('on a file written by hand keeps the key of the data folder, and invents none if that is elsewhere', async () => {
    const site = await openSite()
    const cluster = {
      name: 'home',
      endpoints: site.login.node,
      token: site.sim.token,
      tls: { fingerprints: site.sim.fingerprints },
    }
    writeFileSync(site.env.QUORUM_CONFIG, JSON.stringify({ clusters: [cluster], chat: null }))
    expect(
      await site.setup({ password: site.sim.root.password, chat: 'web', admin: 'ana', channel: '#ops' }),
    ).toContain('None is added')
    expect(site.config().channels).toMatchObject([{ post: ['web:ops'] }])
    // Its services may know only this file.
    expect(site.read('quorum.env')).toContain('PVE_ACT_SECRET')
    expect(site.variables().QUORUM_KEY).toBeUndefined()
    expect(site.config().clusters[0]!.tls).toEqual({ ca: join(site.folder, 'tls/home-ca.pem') })

    const key = loadKey({ env: {}, dataDir: site.env.QUORUM_DATA })
    await site.setup({})
    expect(site.variables().QUORUM_KEY).toBe(key.toString('hex'))
  })
})

describe('screens', () => {
  const screensOn = 'Screens are on: quorum@pve!act has VM.Console'

  test('are off without the flag, can be added later, and are never taken away', async () => {
    const site = await openSite()
    await site.setupFirst()
    expect(site.access.roles.get('Quorum')).not.toContain('VM.Console')

    expect(await site.setup({ ...site.login, screens: true })).toContain(screensOn)
    const before = site.state()
    await site.setup(site.login)
    await site.setup({ ...site.login, screens: false })
    expect(site.state()).toEqual(before)
  })

  test('without a login get a line that turns them on for the acting token alone', async () => {
    const site = await openSite()
    await site.setupFirst()
    const line = describeConsoleGrant({ user: 'quorum@pve', tokenid: 'act' })
    expect(await site.setup({ screens: true })).toContain(line)

    const shell = new Shell(site.sim)
    onTestFinished(() => shell.close())
    await shell.run(line)
    expect(await site.setup({ screens: true })).toContain(screensOn)
    // With a login, the setup fails if the token of the bot has the privilege.
    expect(await site.setup({ ...site.login, screens: true })).toContain(screensOn)
  })

  test("are refused and undone if the bot's token would get the privilege", async () => {
    const site = await openSite()
    await site.setupFirst()
    site.access.users.get('quorum@pve')!.tokens.get('read')!.privsep = false
    const before = site.state()
    await expect(site.setup({ ...site.login, screens: true })).rejects.toThrow('would have VM.Console too')
    expect(site.state()).toEqual(before)
  })
})

describe('in a terminal', () => {
  /** Answers in Spanish, with one wrong password and colleague, and presses `lastKey` at the last question. */
  async function converse(site: Awaited<ReturnType<typeof openSite>>, colleagues: string, lastKey: string) {
    const [input, output] = [new PassThrough(), new PassThrough()]
    let screen = ''
    output.on('data', (chunk) => {
      screen += stripVTControlCharacters(String(chunk))
    })
    const running = runSetup(
      { language: 'es', ...standIns },
      openTerminalDialog(textsIn('es'), { input, output }),
      site.env,
    )
    const answers = {
      'Dirección de un nodo': `${site.sim.endpoints[0]}\r`,
      '¿Es la misma huella': 'y',
      '¿Cómo obtiene': '\r',
      'Contraseña de root@pam': 'wrong\r',
      'rechaza el inicio': `${site.sim.root.password}\r`,
      '¿Qué chat': '\r',
      'Token del bot': `${slack.botToken}\r`,
      'Token de la app': `${slack.appToken}\r`,
      '¿Quién es admin': 'ana\r',
      '¿Hay colegas': 'luis:boss\r',
      'Rol desconocido': `${colleagues}\r`,
      'Canal para alertas': 'ops\r',
      'tiempo de cancelar': '\x1b[B\r',
      'escribir además de mirar': '\r',
      '¿Preparar en Proxmox': lastKey,
    }
    for (const [question, keys] of Object.entries(answers)) {
      await until(() => screen.includes(question), question)
      input.write(keys)
    }
    await running
    return screen
  }

  test('a wrong answer is asked for again, and no secret is shown', async () => {
    const site = await openSite()
    const screen = await converse(site, 'luis:viewer', '\r')
    expect(screen).toMatch(/^https:\/\/api\.slack\.com\/apps\?\S+%7D$/m)
    expect(screen.split('\n')).toContain(JSON.stringify(manifest({ socketMode: true })))
    for (const secret of [site.sim.root.password, slack.botToken]) expect(screen).not.toContain(secret)
    expect(site.config().channels[0]!.language).toBe('es')
    expect(site.config().approvals.isSoloByName).toBe(true)
    expect(site.config().roles).toMatchObject([
      { role: 'admin', who: ['ana'] },
      { role: 'viewer', who: ['luis'] },
    ])
    expect(site.access.roles.get('Quorum')).not.toContain('VM.Console')
  })

  test('Enter skips the colleagues, and Ctrl-C at the last question changes nothing', async () => {
    const site = await openSite()
    const before = site.state()
    await expect(converse(site, '', '\x03')).rejects.toThrow('Cancelado')
    expect(site.state()).toEqual(before)
  })
})
