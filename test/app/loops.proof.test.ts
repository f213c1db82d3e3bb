/**
 * Makes each background loop of a real bot and worker fail, and then hang. The cases come from the list of loops.
 * Time passes only for the loop with the fault, and fast, so a busy machine makes no other loop hang.
 */

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { openToolDoctor } from '../../src/app/cli/doctor.ts'
import { formatLoopId, isCritical, type LoopId, listLoopIds } from '../../src/engine/loops/list.ts'
import { Loop, type Work } from '../../src/engine/loops/loop.ts'
import { Loops } from '../../src/engine/loops/loops.ts'
import { Heartbeat } from '../../src/features/incidents/oncall/heartbeat.ts'
import { startUps } from '../../src/simulator/ups/nut-server.ts'
import { type LocalBot, TestInstallation, until } from '../fixtures/test-installation.ts'
import { isWholeRun } from '../sample.ts'

const hourMs = 3600_000
const monitor = createServer((_request, response) => response.end())
const closers: (() => unknown)[] = [() => monitor.close(), vi.restoreAllMocks]
let bot: LocalBot
let doctor: Awaited<ReturnType<typeof openToolDoctor>>

/** It hits the first loop with its id that begins a round, so the same loop of the other process goes on. */
let fault: { id: string; work?: Work | undefined; victim?: Loop; tickMs: number } | undefined
const heartbeat = { rounds: 0, attempts: 0 }

function plantHooks(): void {
  const { start } = Loops.prototype
  const { run, tick } = Loop.prototype
  const { sendIfDue } = Heartbeat.prototype

  vi.spyOn(Loops.prototype, 'tickIntervalMs', 'get').mockReturnValue(200)
  vi.spyOn(Loops.prototype, 'start').mockImplementation(function (this: Loops, options, work) {
    const rhythm = { intervalMs: Math.min(options.intervalMs, 500), startDelayMs: 0, holdsBackMs: 0 }
    return start.call(this, { ...options, ...rhythm }, work)
  })
  vi.spyOn(Loop.prototype, 'run').mockImplementation(function (this: Loop, work, signal) {
    if (this.options.name === 'heartbeat') heartbeat.rounds += 1
    if (fault?.id === formatLoopId(this.options)) fault.victim ??= this
    return run.call(this, (fault?.victim === this && fault.work) || work, signal)
  })
  vi.spyOn(Loop.prototype, 'tick').mockImplementation(function (this: Loop) {
    // Errors from the start of the installation must expire too.
    if (fault?.victim !== this) return tick.call(this, tick.call(this, 0).state === 'unproven' ? 200 : 0)

    const status = tick.call(this, fault.work ? fault.tickMs : 2000)
    if (!fault.work && status.state === 'working') fault = undefined
    return status
  })
  vi.spyOn(Heartbeat.prototype, 'sendIfDue').mockImplementation(function (this: Heartbeat) {
    heartbeat.attempts += 1
    return sendIfDue.call(this)
  })
}

beforeAll(async () => {
  plantHooks()
  await once(monitor.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}`
  const installation = await TestInstallation.start()
  const { sim, folder } = installation
  const ups = await startUps(sim.cluster, { pace: 'real' })
  closers.unshift(
    () => installation.close(),
    () => ups.close(),
  )

  const cluster = { name: 'main', endpoints: sim.endpoints, tokens: { read: sim.readToken, act: sim.token } }
  const env = await installation.environment('loops', {
    clusters: [{ ...cluster, tls: { ca: `${folder}/ca.pem` }, ups: { address: `127.0.0.1:${ups.address.port}` } }],
    channels: [{ post: ['web:ops'] }, { post: ['web:guardia'], language: 'es' }],
    heartbeat: { url, every: '1s' },
    oncall: { pager: { url, key: 'unused' } },
    drills: { remind: 'weekly' },
    classroom: { students: ['web:student'] },
    health: { every: '1h' },
  })
  // A round of health checks takes minutes, so it is another worker's turn.
  await installation.openKeyspace('loops').redis.set('loops:health-turn:main', '1', 'PX', hourMs)

  bot = await installation.both(env)
  doctor = await openToolDoctor(env)
  closers.unshift(doctor.close)
})

afterAll(async () => {
  for (const close of closers) await close()
})

const listCards = async (channel: string) =>
  (await bot.messages(channel)).filter(({ id }) => id.startsWith('loop-')).map(({ message }) => message)
const listWarnings = async (channel: string) => (await listCards(channel)).filter(({ state }) => state === 'warning')

async function readReadiness() {
  const reply = await fetch(`${bot.monitoring}/readyz`)
  return { status: reply.status, parts: (await reply.json()).parts }
}

async function isHeartbeatSent(): Promise<boolean> {
  const waitForRound = (round = heartbeat.rounds + 1) => until(() => heartbeat.rounds >= round, 'the heartbeat')
  await waitForRound()
  const { attempts } = heartbeat
  await waitForRound(heartbeat.rounds + 2)
  return heartbeat.attempts > attempts
}

async function expectToBeToldOnce(loop: LoopId, planted: { work: Work; tickMs: number; end?(): void }, advice: RegExp) {
  const id = formatLoopId(loop)
  const earlierCards = (await listCards('ops')).length
  const repair = (): void => {
    if (fault) fault.work = undefined
    planted.end?.()
  }
  onTestFinished(repair)
  fault = { id, ...planted }

  const warning = await until(async () => (await listWarnings('ops'))[0], 'the warning')
  const aviso = await until(async () => (await listWarnings('guardia'))[0], 'the warning in Spanish')
  expect([warning.title, aviso.title].join('\n')).toMatch(/^Quorum (cannot|is not) [^{]+\nQuorum no [^{]+$/)
  expect(warning.text).toMatch(loop.name === 'watcher' ? /Check that a worker runs/ : advice)

  const checks = await doctor.examine({ language: 'en', clusters: [], signal: AbortSignal.timeout(120_000) })
  expect(checks.filter(({ what }) => what.startsWith('Background work'))).toMatchObject([
    { what: `Background work: ${id}`, verdict: isCritical(loop) ? 'fail' : 'warn', found: warning.title },
  ])

  if (loop.name !== 'heartbeat') expect(await isHeartbeatSent()).toBe(!isCritical(loop))
  const ready = { status: 200, parts: { redis: true } }
  await expect
    .poll(readReadiness)
    .toEqual(isCritical(loop) ? { status: 503, parts: { redis: true, [id]: false } } : ready)

  repair()
  for (const channel of ['ops', 'guardia']) {
    await expect.poll(() => listWarnings(channel)).toEqual([])
    expect((await listCards(channel)).slice(earlierCards)).toMatchObject([{ state: 'ok' }])
  }
  await expect.poll(readReadiness).toEqual(ready)
}

// All loops share the code that reports a fault, so a regular run takes the critical ones and one other.
const loops = listLoopIds(['main'])
const failingLoops = isWholeRun ? loops : [...loops.filter(isCritical), loops.find((loop) => !isCritical(loop))!]
const hangingLoops = isWholeRun ? loops : failingLoops.slice(0, 1)

test.for(failingLoops)('the loop $name is told once if it keeps failing', (loop) =>
  expectToBeToldOnce(loop, { work: () => Promise.reject(new Error('planted')), tickMs: 2000 }, /keeps failing in the/),
)

test.for(hangingLoops)('the loop $name is told once if it hangs', (loop) => {
  let end = (): void => {}
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  return expectToBeToldOnce(loop, { work: () => ended, end, tickMs: hourMs }, /hangs in the .* Restart/)
})
