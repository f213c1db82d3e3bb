/** The guides for Slack and Discord. app/installed.proof.test.ts follows them line by line. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Command } from 'commander'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { configure } from '../../src/app/cli/setup.ts'
import { botScopes } from '../../src/chat/slack/manifest.ts'
import { blocksOf, readPage } from '../fixtures/guides.ts'
import { program } from '../fixtures/test-installation.ts'
import { startDiscord } from '../stand-ins/discord/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'quorum-guides-'))
const cli = join(import.meta.dirname, '../..', program, 'src/cli.js')
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const quorum = (...words: string[]) => promisify(execFile)(process.execPath, [cli, ...words], { cwd: folder, env: {} })

test.each(['slack', 'discord'])('the Spanish guide for %s has the same commands', (platform) => {
  const spanish = blocksOf(`es/${platform}.md`).map((block) => block.replace(' --language es', ''))
  expect(spanish).toEqual(blocksOf(`guide/${platform}.md`))
})

test('the pages explain every scope of the Slack app and every option of the setup', () => {
  expect(botScopes.filter((scope) => !readPage('guide/slack.md').includes(`\`${scope}\``))).toEqual([])
  const setup = new Command()
  configure(setup)
  expect(setup.options.filter(({ long }) => !readPage('guide/setup.md').includes(`\`${long}\``))).toEqual([])
})

test('register slack prints the manifest into a pipe, and with --link the link that carries it', async () => {
  const manifest = JSON.parse((await quorum('register', 'slack')).stdout)
  expect(manifest).toMatchObject({
    oauth_config: { scopes: { bot: botScopes } },
    settings: { socket_mode_enabled: true },
  })
  const { stdout, stderr } = await quorum('register', 'slack', '--link')
  expect(JSON.parse(new URL(stdout).searchParams.get('manifest_json')!)).toEqual(manifest)
  expect(stderr.split('\n')).toContain(JSON.stringify(manifest))
})

test('register discord prints the link also while the bot is in no server', async () => {
  const discord = await startDiscord({ users: [], channels: [] })
  onTestFinished(() => discord.close())
  const { token, apiUrl } = discord
  const cluster = {
    name: 'main',
    endpoints: ['https://unused.invalid'],
    token: { id: 'quorum@pve!read', secret: 'unused' },
  }
  const config = { clusters: [cluster], chat: { discord: { token, apiUrl, guilds: ['1'] } } }
  writeFileSync(join(folder, 'quorum.yaml'), JSON.stringify(config))
  const { stdout, stderr } = await quorum('register', 'discord')
  expect(stdout).toMatch(
    /^https:\/\/discord\.com\/oauth2\/authorize\?client_id=\d+&scope=bot\+applications.commands&permissions=\d+\n$/,
  )
  expect(stderr).toContain('The bot is not in server 1 yet.')
})
