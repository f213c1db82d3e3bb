import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { CheckReport } from '../../src/app/check/result.ts'
import { lineWith } from '../bench/installation.ts'
import { plantCommonFaults } from '../features/health/common-faults.ts'
import { followGuide } from '../fixtures/guides.ts'
import { Chat } from '../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../sample.ts'
import { until } from '../until.ts'
import { asRoot, runQuorumCheck, startWatchedSim, trusting } from './check/run-quorum-check.ts'
import { manualPages } from './manual-pages.ts'

const checkout = join(import.meta.dirname, '../..')
const prefix = mkdtempSync(join(tmpdir(), 'quorum-installed-'))
const npm = (cwd: string, ...words: string[]) => promisify(execFile)('npm', words, { cwd })

const install = (folder: string, source: string) =>
  npm(prefix, 'install', '--global', '--prefix', folder, '--prefer-offline', '--no-audit', source)

beforeAll(async () => {
  await npm(checkout, 'pack', '--silent', '--pack-destination', prefix)
  const [tarball] = readdirSync(prefix)
  await install(prefix, `./${tarball}`)
}, 600_000)

afterAll(() => rmSync(prefix, { recursive: true, force: true }))

test('the package has every page of the manual, so that the links between them work', () => {
  const installed = join(prefix, 'lib/node_modules/quorum')
  expect(manualPages.filter((page) => !existsSync(join(installed, page)))).toEqual([])
})

async function expectPlantedFaults(installed: string, pve: '7.2' | '8.4' | '9.2', account: 'root' | 'auditor') {
  const sim = await startWatchedSim({ pve })
  const faults = plantCommonFaults(sim.cluster)
  const args = [...trusting(sim), '--json', ...(account === 'auditor' ? ['--token-id', sim.readToken.id] : [])]
  const secret = account === 'auditor' ? { PVE_TOKEN_SECRET: sim.readToken.secret } : asRoot(sim)
  const { code, stdout } = await runQuorumCheck(join(installed, 'bin/quorum'), args, secret)

  expect(code).toBe(1)
  const { findings, impact }: CheckReport = JSON.parse(stdout)
  expect(findings.map(({ kind }) => kind).sort()).toEqual(faults.map(({ kind }) => kind).sort())
  for (const { kind, says } of faults) expect(findings.find((found) => found.kind === kind)!.text).toMatch(says)
  expect(impact.map(({ text }) => text)).toEqual(Array(3).fill(expect.stringMatching(/quorum/i)))

  const writes = new Set(sim.requests.filter((request) => !request.startsWith('GET ')))
  expect([...writes]).toEqual(account === 'root' ? ['POST /access/ticket'] : [])
}

const versions = ['7.2', '8.4', '9.2'] as const

test.each(isWholeRun ? versions : ['9.2' as const])(
  'installed from its package, `quorum check` reports the faults of %s and only reads',
  (pve) => expectPlantedFaults(prefix, pve, 'root'),
)

// This installs the last commit, without changes that are not committed.
test.runIf(isWholeRun)(
  'installed from a git URL, it reports them to an auditor, and its lab creates a VM',
  async () => {
    const installed = join(prefix, 'from-git')
    await install(installed, `git+${pathToFileURL(checkout)}`)
    for (const pve of versions) await expectPlantedFaults(installed, pve, 'auditor')
    await createVmInLab(installed, openOrdinaryAccount())
  },
)

test.each(['slack', ...inWholeRun('discord')] as const)(
  'installed from its package and set up by the guide for %s, Quorum passes its doctor, creates a VM and reports a node failure',
  async (platform) => {
    const { chat, sim, run } = await followGuide(platform, join(prefix, 'bin'))

    const report = await run('quorum doctor --all')
    for (const check of ['Alert channel', 'On call', 'Key and stored data +the key fits', `${platform}: \\w+ +all`]) {
      expect(report).toMatch(new RegExp(`✓ pass +${check}`, 'i'))
    }
    await expect(run(`QUORUM_KEY=${'ab'.repeat(32)} quorum doctor`)).rejects.toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^✗ FAIL +Key and stored data +.*another key/m),
    })

    await chat.type('vm create', { name: 'first', node: 'pve2', disk: '8G' })
    await until(() => chat.channelText().includes('(first) created on pve2'), 'the card of the new VM')
    expect(await (await fetch(`${sim.control}/api/lab`)).text()).toContain('"first"')

    sim.cluster.clock.setSpeed(10)
    await fetch(`${sim.control}/api/lab/nodes/pve1`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ power: 'off' }),
    })
    const alert = /pve1 (is )?offline/
    await until(() => alert.test(chat.channelText()), 'the incident in the channel', 120_000)
    await until(async () => alert.test(await chat.directText()), 'the direct message to the admin')
    expect(chat.violations).toEqual([])
  },
)

/**
 * A home and a shell as ssh gives them: the user is not root, and the language is not installed. Its home begins the
 * PATH.
 */
function openOrdinaryAccount() {
  const home = mkdtempSync(join(prefix, 'home-'))
  chmodSync(prefix, 0o755)
  chmodSync(home, 0o777)

  const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}
  const env = { PATH: `${home}:${process.env.PATH}`, HOME: home, LANG: 'qu_EC.UTF-8', LC_ALL: 'qu_EC.UTF-8' }
  return { cwd: home, env, ...nobody }
}

async function createVmInLab(installed: string, account: ReturnType<typeof openOrdinaryAccount>) {
  const lab = spawn(join(installed, 'bin/quorum'), ['lab', '--port', '0', '--speed', '20'], {
    ...account,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exit = once(lab, 'exit')
  onTestFinished(async () => void (lab.kill() && (await exit)))

  const chat = new Chat(/http:\S+/.exec(await lineWith(lab, 'Open'))![0])
  await chat.say('admin', 'vm create name:web1 iso:debian-12.iso')
  await chat.card(({ title, state }) => state === 'ok' && title.includes('(web1) created'), 'the new VM')
}

const writeOldServer = (path: string) =>
  writeFileSync(path, '#!/bin/sh\necho "Redis server v=6.0.16 sha=00000000:0"\n', { mode: 0o755 })

const condaServers = inWholeRun('redis-server=6.2', 'redis-server=7', 'redis-server=8', 'valkey-server=9')

test.each(["the system's server", ...condaServers])(
  'the installed lab creates a VM for an ordinary user on %s',
  async (server) => {
    const account = openOrdinaryAccount()
    const [program = '', version = ''] = server.split('=')
    if (version) {
      const folder = join(account.cwd, 'conda')
      await promisify(execFile)('micromamba', [
        'create',
        '-qy',
        '-p',
        folder,
        '--override-channels',
        '-c',
        'conda-forge',
        server,
      ])
      symlinkSync(join(folder, 'bin', program), join(account.cwd, program))
    }
    // Valkey is taken in place of a Redis that is too old.
    if (program === 'valkey-server') writeOldServer(join(account.cwd, 'redis-server'))

    await createVmInLab(prefix, account)
    expect(readFileSync(join(account.cwd, '.quorum/lab/redis/redis.log'), 'utf8')).toContain(`version=${version}`)
  },
)

test('a server that is too old gets one sentence, and nothing is stored', async () => {
  const account = openOrdinaryAccount()
  for (const program of ['redis-server', 'valkey-server']) writeOldServer(join(account.cwd, program))

  await expect(promisify(execFile)(join(prefix, 'bin/quorum'), ['lab'], account)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^Quorum needs Redis 6\.2 or newer.* is version 6\.0\.16: install .*\n$/),
  })
  expect(existsSync(join(account.cwd, '.quorum'))).toBe(false)
})
