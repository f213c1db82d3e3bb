import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { botScopes } from '../../src/chat/slack/manifest.ts'
import { type RunningSim, startSim } from '../../src/simulator/sim.ts'
import { type PrivateRedis, startPrivateRedis } from '../../src/store/private-redis.ts'
import { program } from '../crew.ts'
import { Shell } from '../fixtures/pveum.ts'
import { startDiscord } from '../stand-ins/discord/index.ts'
import { startSlack, textsIn } from '../stand-ins/slack/index.ts'
import { until } from '../until.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const files: Record<string, string> = { ini: 'quorum.env', yaml: 'quorum.yaml' }

let folder: string
let redis: PrivateRedis
let sim: RunningSim
let running: ChildProcess | undefined

/** Each page starts eight processes one after the other. */
const timeout = 120_000

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-guide-'))
  symlinkSync(join(root, program), join(folder, 'dist'))
  for (const name of ['src', 'node_modules', 'package.json']) symlinkSync(join(root, name), join(folder, name))
  ;[redis, sim] = await Promise.all([startPrivateRedis({ dir: folder, kind: 'test' }), startSim({ port: 0, seed: 1 })])
  sim.cluster.nodes[0]!.config.access.users.delete('quorum@pve')
  const shell = new Shell(sim)
  for (const line of blocksOf('least-privilege.md')[0]!.body.trim().split('\n')) await shell.run(line)
  await shell.close()
})

afterEach(async () => {
  if (!running) return
  const closed = once(running, 'close')
  process.kill(-running.pid!, 'SIGTERM')
  await closed
  running = undefined
})

afterAll(async () => {
  await sim?.close()
  await redis?.stop()
  rmSync(folder, { recursive: true, force: true })
})

/** The fenced blocks of a page. */
const blocksOf = (page: string) =>
  [...readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)].map(
    ([, kind, body]) => ({ kind: kind!, body: body! }),
  )

/** What a reader changes in the printed files, for every chat: printed text → own value. */
const ownCluster = () => {
  const { tokens } = sim.cluster.nodes[0]!.config.access.users.get('quorum@pve')!
  return {
    'redis://127.0.0.1:6379': redis.url,
    'https://10.0.0.1:8006': sim.endpoints[0]!,
    'AB:CD:EF:…': sim.fingerprints[0]!,
    'PVE_READ_SECRET=…': `PVE_READ_SECRET=${tokens.get('read')!.secret}`,
    'PVE_ACT_SECRET=…': `PVE_ACT_SECRET=${tokens.get('act')!.secret}`,
    // Other tests may run at the same time.
    'roles:\n': 'http: { listen: "127.0.0.1:0" }\nroles:\n',
  }
}

/**
 * Does what a page says, in its order: writes its files with the reader's own values, and runs its shell lines. Ends when
 * the bot has logged `ready`. Comes back with what the lines before that printed, and with what is to be typed in chat.
 */
async function follow(page: string, own: Record<string, string>, ready: string) {
  const blocks = blocksOf(page)
  for (const printed of Object.keys(own)) {
    expect(
      blocks.some(({ body }) => body.includes(printed)),
      `${page} prints ${printed}`,
    ).toBe(true)
  }
  const aliases = blocks.flatMap(({ body }) => body.match(/^alias .*$/gm) ?? [])
  let output = ''
  for (const { kind, body } of blocks) {
    const file = files[kind]
    const script = ['shopt -s expand_aliases', ...aliases, body].join('\n')
    if (file) writeFileSync(join(folder, file), replaceAll(body, own))
    else if (body.includes('quorum bot')) await start(script, ready)
    else if (kind === 'sh') output += await run(script)
  }
  return { output, typed: blocks.filter(({ kind }) => kind === '').map(({ body }) => body.trim()) }
}

const replaceAll = (text: string, own: Record<string, string>) =>
  Object.entries(own).reduce((all, [printed, value]) => all.replaceAll(printed, value), text)

/** A shell that knows nothing of the tests. */
const at = () => ({ cwd: folder, env: { PATH: process.env.PATH, HOME: folder, LANG: 'C.UTF-8' } })

const run = (script: string): Promise<string> =>
  promisify(execFile)('bash', ['-ec', script], at()).then(
    ({ stdout }) => stdout,
    ({ message, stdout }) => Promise.reject(new Error(`${message}${stdout}`)),
  )

async function start(script: string, ready: string): Promise<void> {
  const child = spawn('bash', ['-c', script], { ...at(), detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
  running = child
  let log = ''
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    log += chunk
  })
  await until(() => log.includes(ready) || child.exitCode !== null, `"${ready}" in the log`)
  expect(log).toContain(ready)
}

test(
  'docs/slack.md leads to an answer in Slack',
  async () => {
    const slack = await startSlack({
      users: [{ name: 'ana' }],
      channels: [{ name: 'general' }],
      scopes: [...botScopes],
    })
    const { output, typed } = await follow(
      'slack.md',
      {
        ...ownCluster(),
        'xapp-…': slack.appToken,
        'xoxb-…': slack.botToken,
        U0123ABCD: slack.users.ana!,
        '  slack:\n': `  slack:\n    apiUrl: ${slack.apiUrl}\n`,
      },
      'Slack is connected',
    )
    const link = output.match(/^https:\/\/api\.slack\.com\/apps\?\S+$/m)![0]
    const manifest = JSON.parse(new URL(link).searchParams.get('manifest_json')!)
    expect(manifest).toMatchObject({
      oauth_config: { scopes: { bot: botScopes } },
      settings: { socket_mode_enabled: true },
    })
    const page = readFileSync(join(root, 'docs/slack.md'), 'utf8')
    expect(botScopes.filter((scope) => !page.includes(`\`${scope}\``))).toEqual([])
    expect(output).toMatch(/✓ pass +Slack: scopes/)
    expect(output).not.toContain('✗')
    const [command, ...line] = typed[0]!.split(' ')
    await slack.slash(command!, line.join(' '), { user: 'ana', channel: 'general' })
    const card = await slack.until(() => slack.messages('general')[0], 30_000)
    expect(textsIn(card.blocks).join(' ')).toContain('3 of 3 votes')
    expect(slack.violations).toEqual([])
    await slack.close()
  },
  timeout,
)

test('register discord prints the link also while the bot is in no server', async () => {
  const discord = await startDiscord({ users: [], channels: [] })
  const { token, apiUrl } = discord
  const cluster = { name: 'main', endpoints: sim.endpoints, token: { id: 'quorum@pve!read', secret: 'unused' } }
  const config = { clusters: [cluster], chat: { discord: { token, apiUrl, guilds: ['1'] } } }
  writeFileSync(join(folder, 'quorum.yaml'), JSON.stringify(config))
  const { stdout, stderr } = await promisify(execFile)('node', ['dist/src/cli.js', 'register', 'discord'], at())
  expect(stdout).toMatch(
    /^https:\/\/discord\.com\/oauth2\/authorize\?client_id=\d+&scope=bot\+applications.commands&permissions=\d+\n$/,
  )
  expect(stderr).toContain('The bot is not in server 1 yet.')
  await discord.close()
})

test(
  'docs/discord.md leads to an answer in Discord',
  async () => {
    const discord = await startDiscord({ users: [{ name: 'ana' }], channels: [{ name: 'general' }] })
    const { output, typed } = await follow(
      'discord.md',
      {
        ...ownCluster(),
        'DISCORD_TOKEN=…': `DISCORD_TOKEN=${discord.token}`,
        '123456789012345678': discord.guildId,
        '234567890123456789': discord.users.ana!,
        '  discord:\n': `  discord:\n    apiUrl: ${discord.apiUrl}\n`,
      },
      'Discord is connected',
    )
    const link = new URL(output.match(/^https:\/\/discord\.com\/oauth2\/authorize\?\S+$/m)![0])
    expect(link.searchParams.get('client_id')).toBe(discord.applicationId)
    expect(output).toMatch(/✓ pass +Discord: permissions/)
    expect(output).not.toContain('✗')
    await discord.slash(typed[0]!.slice(1), {}, { user: 'ana', channel: 'general' })
    const card = await discord.until(() => discord.messages('general')[0], 30_000)
    expect(JSON.stringify(card)).toContain('3 of 3 votes')
    expect(discord.violations).toEqual([])
    await discord.close()
  },
  timeout,
)
