import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { followGuide } from '../fixtures/guides.ts'
import { until } from '../until.ts'

const checkout = join(import.meta.dirname, '../..')
const prefix = mkdtempSync(join(tmpdir(), 'quorum-installed-'))
const npm = (cwd: string, ...words: string[]) => promisify(execFile)('npm', words, { cwd })

beforeAll(async () => {
  await npm(checkout, 'pack', '--silent', '--pack-destination', prefix)
  const [tarball] = readdirSync(prefix)
  await npm(prefix, 'install', '--global', '--prefix', prefix, '--prefer-offline', '--no-audit', `./${tarball}`)
}, 600_000)

afterAll(() => rmSync(prefix, { recursive: true, force: true }))

test.each(['slack', 'discord'] as const)(
  'installed from its package and set up by the guide for %s, Quorum passes its doctor, creates a VM and reports a node failure',
  async (platform) => {
    const { chat, sim, run } = await followGuide(platform, join(prefix, 'bin'))

    const report = await run('quorum doctor --all')
    for (const check of ['Alert channel', 'On call', 'Key and stored data +the key fits', `${platform}: \\w+ +all`]) {
      expect(report).toMatch(new RegExp(`✓ pass +${check}`, 'i'))
    }
    await expect(run(`QUORUM_KEY=${'ab'.repeat(32)} quorum doctor`)).rejects.toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^✗ Key and stored data: .*another key/),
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
