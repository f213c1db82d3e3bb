import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Loop } from '../../src/engine/loops/loop.ts'
import { forbidden } from '../../src/simulator/base/fault.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

let installation: TestInstallation
beforeAll(async () => {
  installation = await TestInstallation.start()
})
afterAll(() => installation.close())

test('/readyz and /metrics answer on the main listener only where no proxy leads to it', async () => {
  const http = { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' } }
  const local = await installation.bot('local')
  const proxied = await installation.bot('proxied', { http: { ...http, publicUrl: 'https://quorum.example.com' } })
  for (const path of ['/readyz', '/metrics']) {
    expect((await fetch(local.http + path)).status).toBe(200)
    expect((await fetch(local.http + path, { headers: { 'x-forwarded-for': '192.0.2.1' } })).status).toBe(404)
    expect((await fetch(proxied.http + path)).status).toBe(404)
  }
})

test('dead workers are announced on one card, which only a new poll takes back', async () => {
  const config = { channels: [{ post: ['web:alertas'], language: 'es' }] }
  const worker = await installation.localWorker('silent', config)
  let bot = await installation.bot('silent', config)
  const listTitles = async () =>
    (await bot.messages('alertas')).filter(({ id }) => id.startsWith('loop-')).map(({ message }) => message.title)
  const readParts = async () => (await (await fetch(`${bot.http}/readyz`)).json()).parts
  await expect.poll(async () => (await fetch(`${bot.http}/metrics`)).text()).toContain('quorum_watch_fresh{')
  await worker.close()

  const { tick } = Loop.prototype
  const fastTime = vi.spyOn(Loop.prototype, 'tick').mockImplementation(function (this: Loop, elapsedMs) {
    return tick.call(this, this.options.name === 'watcher' ? 5 * elapsedMs : elapsedMs)
  })
  onTestFinished(() => fastTime.mockRestore())
  await expect.poll(listTitles).toEqual(['Quorum no está vigilando main'])

  await bot.close()
  bot = await installation.bot('silent', config)
  await expect.poll(readParts).toEqual({ redis: true, 'watcher:main': false })
  expect(await listTitles()).toEqual(['Quorum no está vigilando main'])

  fastTime.mockRestore()
  await installation.localWorker('silent', config)
  await expect.poll(listTitles).toEqual(['Quorum vuelve a vigilar main'])
  await expect.poll(readParts).toEqual({ redis: true })
})

test('the metrics count each job by the result on its card', async () => {
  const bot = await installation.both(await installation.environment('metrics'))
  const readCounters = async () =>
    (await (await fetch(`${bot.http}/metrics`)).text()).match(/^bullmq_job_\w+_total.*/gm)
  await bot.say('admin', 'vm create name:web1')
  await bot.card(({ title }) => title.includes('(web1) created'), 'the VM')

  installation.sim.cluster.intercept = (call, carryOut) => {
    if (call.method === 'POST') throw forbidden('/vms/100, VM.PowerMgmt')
    return carryOut()
  }
  await bot.say('admin', 'vm start web1')
  await bot.card(({ state, job }) => state === 'failed' && job !== undefined, 'the failed start')

  await expect
    .poll(readCounters)
    .toEqual(['bullmq_job_completed_total{queue="jobs"} 1', 'bullmq_job_failed_total{queue="jobs"} 1'])
})

test('doctor names a secret that the running bot has and should not', async () => {
  const config = { heartbeat: { url: `\${MY_MONITOR}` } }
  const bot = await installation.botProcess('secrets', config, { MY_MONITOR: 'http://127.0.0.1:1/s3cret' })
  const { table, fields } = await bot.answerTo('admin', 'doctor')

  expect(table!.rows).toContainEqual([
    'Secrets of the bot',
    'warning',
    'it gets MY_MONITOR, which only another process needs',
  ])
  expect(fields!.map(({ value }) => value)).toContain('# Move MY_MONITOR to worker.env, and restart Quorum')
})
