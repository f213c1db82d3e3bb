import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { isPrivateRedisRunning } from '../../src/engine/store/private-redis.ts'
import { startSim } from '../../src/simulator/sim.ts'
import { lineWith } from '../bench/installation.ts'
import { childEnv } from '../fixtures/child-env.ts'

const root = join(import.meta.dirname, '../..')
const cli = join(root, 'dist/src/cli.js')
const env = { ...childEnv, PATH: process.env.PATH }

async function start(cwd: string) {
  const child = spawn(process.execPath, [cli, 'start'], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const api = new URL('/api/messages', (await lineWith(child, 'Web chat: ')).split(' ').at(-1))
  const headers = { 'content-type': 'application/json' }
  const history = async () => (await fetch(`${api}?channel=general&after=0`)).text()
  return {
    say: async (text: string) =>
      (await fetch(api, { method: 'POST', headers, body: JSON.stringify({ user: 'admin', channel: 'general', text }) }))
        .status,
    child,
    history,
    countRepairs: async () => (await history()).match(/"title":"Quorum has repaired/g)?.length,
    stop: async () => child.kill() && (await once(child, 'exit'))[0],
  }
}

/** Redis appends to the increment, or before version 7 to its only file. */
const isGrowingFile = (file: string) => /(?:incr|appendonly)\.aof$/.test(file)

/** Leaves the file of Redis as a power cut can. */
function appendZeros(cwd: string): void {
  const folder = join(cwd, '.quorum/redis')
  const name = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find(isGrowingFile)
  appendFileSync(join(folder, name!), Buffer.alloc(4096))
}

test('quorum start runs jobs after its Redis was killed and damaged, says so, and has its data after a restart', async () => {
  const sim = await startSim({ port: 0, seed: 1, speed: 50 })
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
    channels: [{ cluster: 'main', post: ['web:general'] }],
    roles: [{ role: 'admin', who: ['web:admin'] }],
    http: { listen, monitoring: { listen } },
  }
  writeFileSync(join(cwd, 'quorum.yaml'), JSON.stringify(config))
  writeFileSync(join(cwd, 'quorum.env'), `TOKEN='${sim.token.secret}'\n`)
  writeFileSync(join(cwd, 'ca.pem'), sim.ca)
  const patience = { timeout: 30_000, interval: 200 }

  const first = await start(cwd)
  const redisPid = Number.parseInt(readFileSync(join(cwd, '.quorum/redis/redis.log'), 'utf8'), 10)
  // Quorum is held, so that it starts Redis again only after the damage.
  first.child.kill('SIGSTOP')
  process.kill(redisPid, 'SIGKILL')
  await expect.poll(() => isPrivateRedisRunning(join(cwd, '.quorum')), patience).toBe(false)
  appendZeros(cwd)
  first.child.kill('SIGCONT')
  await expect.poll(first.countRepairs, patience).toBe(1)
  expect(await first.say('whoami')).toBe(202)
  await expect.poll(first.history, patience).toContain('You are web:admin')
  await first.say('vm create web1 cluster:Main')
  await expect.poll(first.history, patience).toContain('(web1) created')
  expect(await first.stop()).toBe(0)

  expect(execFileSync(process.execPath, [cli, 'audit', 'list'], { cwd, env, encoding: 'utf8' })).toContain('vm create')
  appendZeros(cwd)
  const second = await start(cwd)
  await expect.poll(second.countRepairs, patience).toBe(2)
  expect(await second.history()).toContain('(web1) created')
  expect(await second.stop()).toBe(0)
})

test('--version prints the version of the package', () => {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  expect(execFileSync(process.execPath, [cli, '--version'], { encoding: 'utf8' })).toBe(`${version}\n`)
})
