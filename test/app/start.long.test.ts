import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startSim } from '../../src/simulator/sim.ts'
import { lineWith } from '../bench/installation.ts'
import { localNetworkEnv } from '../fixtures/local-network.ts'

const root = join(import.meta.dirname, '../..')
const cli = join(root, 'dist/src/cli.js')
const env = { ...localNetworkEnv, PATH: process.env.PATH }

async function start(cwd: string) {
  const child = spawn(process.execPath, [cli, 'start'], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const api = new URL('/api/messages', (await lineWith(child, 'Web chat: ')).split(' ').at(-1))
  const headers = { 'content-type': 'application/json' }
  return {
    say: async (text: string) =>
      (await fetch(api, { method: 'POST', headers, body: JSON.stringify({ user: 'admin', channel: 'general', text }) }))
        .status,
    history: async () => (await fetch(`${api}?channel=general&after=0`)).text(),
    stop: async () => child.kill() && (await once(child, 'exit'))[0],
  }
}

test('quorum start runs jobs after its Redis was killed, and has its data after a restart', async () => {
  const sim = await startSim({ port: 0, speed: 50 })
  const cwd = mkdtempSync(join(tmpdir(), 'quorum-start-'))
  onTestFinished(() => sim.close().then(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 3 })))
  const listen = '127.0.0.1:0'
  const config = {
    clusters: [
      {
        name: 'main',
        endpoints: sim.endpoints,
        token: { id: sim.token.id, secret: `\${TOKEN}` },
        tls: { ca: 'ca.pem' },
      },
    ],
    chat: { web: { listen, signIn: 'none' } },
    roles: [{ role: 'admin', who: ['web:admin'] }],
    http: { listen, monitoring: { listen } },
  }
  writeFileSync(join(cwd, 'quorum.yaml'), JSON.stringify(config))
  writeFileSync(join(cwd, 'quorum.env'), `TOKEN='${sim.token.secret}'\n`)
  writeFileSync(join(cwd, 'ca.pem'), sim.ca)
  const patience = { timeout: 30_000, interval: 200 }

  const first = await start(cwd)
  process.kill(Number.parseInt(readFileSync(join(cwd, '.quorum/redis/redis.log'), 'utf8'), 10), 'SIGKILL')
  await expect.poll(() => first.say('whoami'), patience).toBe(202)
  await expect.poll(first.history, patience).toContain('You are web:admin')
  await first.say('vm create web1 cluster:Main')
  await expect.poll(first.history, patience).toContain('(web1) created')
  expect(await first.stop()).toBe(0)

  expect(execFileSync(process.execPath, [cli, 'audit', 'list'], { cwd, env, encoding: 'utf8' })).toContain('vm create')
  const second = await start(cwd)
  expect(await second.history()).toContain('(web1) created')
  expect(await second.stop()).toBe(0)
})

test('--version prints the version of the package', () => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  expect(execFileSync(process.execPath, [cli, '--version'], { encoding: 'utf8' })).toBe(`${version}\n`)
})
