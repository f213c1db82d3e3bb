import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { pino } from 'pino'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { readSecret } from '../../src/app/cli/read-secret.ts'
import { strings } from '../../src/app/runtime.ts'
import { WebSignIn } from '../../src/cluster/access/web-sign-in.ts'
import { parseRedisUrl } from '../../src/config.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { SecretBox } from '../../src/engine/jobs/secret-box.ts'
import { CardStore } from '../../src/engine/messaging/card-store.ts'
import { RecordCrypto } from '../../src/engine/store/record-crypto.ts'
import { connect, type Redis } from '../../src/engine/store/redis.ts'
import { makeAuthority, makeNodeCertificate } from '../../src/simulator/system/pki.ts'
import { hasBrowser, startBrowser } from '../chat/web/browser.ts'
import { asVerified } from '../commands/fixtures/fake-steps.ts'
import { ask, form } from '../fixtures/http.ts'
import { oneWorker } from '../fixtures/one-worker.ts'
import { barriers } from '../fixtures/readable.ts'
import { program, TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Listed } from '../fixtures/web-chat.ts'

const publicUrl = 'https://bot.example.org'
const host = { host: 'bot.example.org' }

let installation: TestInstallation
let ca: string
let tls: { cert: string; key: string }
const opened: Redis[] = []
const closers: (() => Promise<unknown>)[] = []

const connection = () => {
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  redis.setMaxListeners(0)
  opened.push(redis)
  return redis
}

beforeAll(async () => {
  installation = await TestInstallation.start()
  const authority = await makeAuthority('test', Date.now())
  const own = await makeNodeCertificate(authority, { name: 'bot', domain: 'test', ip: '127.0.0.1' }, Date.now())
  ca = authority.pem
  tls = { cert: join(installation.folder, 'bot.pem'), key: join(installation.folder, 'bot.key') }
  await writeFile(tls.cert, own.pem)
  await writeFile(tls.key, own.key)
})

afterAll(async () => {
  for (const close of closers.reverse()) await close().catch(() => {})
  for (const redis of opened) redis.disconnect()
  await installation.close()
})

/** A job that asks for a password, and tells only this test what it got. */
function asker() {
  const got: string[] = []
  const steps = { ask: 'Ask', use: 'Use' }
  const worker = defineWorker({
    steps: ['ask', 'use'],
    payload: z.object({}),
    locks: () => [],
    text: { en: { steps, done: 'Joined' }, es: { steps, done: 'Unido' } },
    run: async ({ step }) => {
      const password = await step.askForSecret('ask', { purpose: 'root-password', label: 'the root password of pve3' })
      await step.run('use', async () => got.push(password.reveal()))
      return asVerified({})
    },
  })
  return { got, worker }
}

/** A bot as it runs in production, in a process of its own that logs all it has to say. */
async function bot(prefix: string, more: object) {
  const chat = { web: { listen: '127.0.0.1:0', signIn: 'link' } }
  const roles = [{ role: 'viewer', who: ['web:*'] }]
  const env = await installation.environment(prefix, { chat, roles, ...more })
  const child: ChildProcess = spawn(process.execPath, [`${program}/src/cli.js`, 'bot'], {
    env: { ...env, LOG_LEVEL: 'trace' },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  closers.push(async () => {
    child.kill('SIGTERM')
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  })
  const log: string[] = []
  for (const output of [child.stdout!, child.stderr!]) createInterface(output).on('line', (line) => void log.push(line))
  const url = (text: string) =>
    until(
      () => {
        const line = log.find((one) => one.includes(`"msg":"${text}"`))
        return line && (JSON.parse(line) as { url: string }).url
      },
      `the bot to log "${text}"; it logged ${log.join('\n')}`,
    )
  const recordCrypto = new RecordCrypto(Buffer.from(env.QUORUM_KEY!, 'hex'))
  const [page, links] = [await url('web chat'), await url('health and links')]
  await until(async () => (await ask(`${page}/sign-in?link=x`)).status === 404, 'the bot to reach Redis')
  return { chat: page, links, log, recordCrypto, env }
}

/** The web chat as one person sees it. */
async function reader(chat: string, redis: Redis, prefix: string, recordCrypto: RecordCrypto, identity: string) {
  const signIn = new WebSignIn({ redis, prefix, recordCrypto, now: Date.now, random: randomBytes })
  const reply = await ask(`${chat}/sign-in`, form({ link: await signIn.issue(identity) }))
  const headers = { cookie: String(reply.headers['set-cookie']).split(';')[0]! }
  return async () => {
    const { body } = await ask(`${chat}/api/messages?channel=general`, { headers })
    return (JSON.parse(body) as { messages: Listed[] }).messages
  }
}

/** Everything Redis holds and has written to disk, the history of its commands included. */
async function allOfRedis(redis: Redis): Promise<string> {
  const keys = await redis.keys('*')
  const dumps = await Promise.all(keys.map((key) => redis.dumpBuffer(key)))
  const folder = join(installation.folder, 'redis')
  const files = (await readdir(folder, { recursive: true, withFileTypes: true })).filter((file) => file.isFile())
  const written = await Promise.all(files.map((file) => readFile(join(file.parentPath, file.name))))
  return [...keys, ...[...dumps, ...written].map((bytes) => bytes?.toString('latin1') ?? '')].join('\n')
}

/** A text as it would look in each disguise that something on the way might give it. */
const disguises = (secret: string) => [
  secret,
  encodeURIComponent(secret),
  JSON.stringify(secret).slice(1, -1),
  Buffer.from(secret).toString('hex'),
  Buffer.from(secret).toString('base64').replace(/=+$/, ''),
  Buffer.from(secret).toString('latin1'),
]

describe('a secret that a job asks for', () => {
  test('goes by a link and a code to that job alone, and is found nowhere afterwards', async () => {
    const prefix = 'story'
    const { chat, links, log, recordCrypto } = await bot(prefix, { http: { listen: '127.0.0.1:0', publicUrl, tls } })
    const { got, worker } = asker()
    const jobLog = new PassThrough()
    createInterface(jobLog).on('line', (line) => void log.push(line))
    const here = oneWorker({
      connection,
      prefix,
      recordCrypto,
      publicUrl,
      workers: { join: worker },
      log: pino({ level: 'trace' }, jobLog),
    })
    closers.push(here.close)
    const { faults } = here.worker()
    const ana = await reader(chat, here.redis, prefix, recordCrypto, 'web:ana')
    const luis = await reader(chat, here.redis, prefix, recordCrypto, 'web:luis')
    const id = await here.order('join')
    const told = await until(
      async () => (await ana()).find(({ message }) => message.text?.includes(`${publicUrl}/secret/`)),
      'ana to be told',
    )
    const { path, code } = read(told.message.text!)
    const page = `${links}${path}`
    // A chat platform's preview, twice; then ana.
    for (let looks = 0; looks < 3; looks++) {
      const shown = await ask(page, { ca, headers: { ...host, 'accept-language': 'es' } })
      expect(shown.status).toBe(200)
      expect(shown.body).toContain('Quorum needs: the root password of pve3')
      expect(shown.body).not.toContain(code)
      expect(shown.headers).toMatchObject({
        'cache-control': 'no-store',
        'referrer-policy': 'no-referrer',
        'x-frame-options': 'DENY',
        'content-security-policy': expect.stringContaining("frame-ancestors 'none'"),
      })
    }
    const password = `pä$$ "${randomBytes(8).toString('base64')}"`
    // What Redis held for a moment is in its history: the search below would find it.
    const decoy = randomBytes(8).toString('base64')
    await here.redis.set('decoy', JSON.stringify({ text: decoy }))
    await here.redis.del('decoy')
    const wrongCode = code === '000000' ? '000001' : '000000'
    const wrong = await ask(page, { ca, ...form({ code: wrongCode, secret: password }, host) })
    expect(wrong).toMatchObject({ status: 403, body: expect.stringContaining('Attempts left: 4') })
    expect(wrong.body).not.toContain('pä$$')
    const right = await ask(page, { ca, ...form({ code: ` ${code} `, secret: password }, { ...host, origin: 'null' }) })
    expect(right).toMatchObject({ status: 200, body: expect.stringContaining('the secret was received') })
    await until(async () => (await here.jobStore.status(id)).endedAt !== undefined, 'the job to end')
    expect(got).toEqual([password])
    expect(faults).toEqual([])
    expect(await here.jobStore.status(id)).toMatchObject({ state: 'ok' })
    expect((await ask(page, { ca, ...form({ code, secret: 'another' }, host) })).status).toBe(404)

    await until(async () => (await ana()).some(({ id, message }) => id === told.id && message.state === 'ok'), 'thanks')
    expect(JSON.stringify(await luis())).not.toMatch(/secret\/s-|\d{6}\b.*code/)
    const messages = [await ana(), await luis()]
    expect(messages[1]!.map(({ message }) => message.title)).not.toContain(told.message.title)
    const all = { redis: await allOfRedis(here.redis), log: log.join('\n'), messages: JSON.stringify(messages) }
    // What is searched is really there: it has the job, and the handle is in Redis's history.
    expect(all.redis).toContain(id)
    expect(all.redis).toContain(path.slice('/secret/'.length))
    expect(all.redis).toContain(decoy)
    expect(all.log).toContain('health and links')
    expect(all.messages).toContain('Quorum needs')
    for (const [where, text] of Object.entries(all)) {
      for (const disguise of disguises(password)) expect(text.includes(disguise), `${where}: ${disguise}`).toBe(false)
    }
  })

  test('without a public address is typed on the bot machine', async () => {
    const prefix = 'byhand'
    const { log, recordCrypto, env, links } = await bot(prefix, {})
    const { got, worker } = asker()
    const here = oneWorker({ connection, prefix, recordCrypto, workers: { join: worker } })
    closers.push(here.close)
    here.worker()
    const id = await here.order('join', { language: 'es' })
    const cards = new CardStore(here.redis, prefix, recordCrypto)
    const handle = await until(
      async () => (await here.jobStore.read<{ result: string }>(id, 'step:secret ask'))?.result,
      '',
    )
    const card = await cards.get(`secret-${handle}`)
    expect(card).toMatchObject({ onlyTo: 'web:ana', message: { title: 'Quorum necesita the root password of pve3' } })
    expect(card?.message.text).toContain(`quorum secret set ${handle}`)
    expect(card?.message.text).not.toContain('http')
    expect((await ask(`${links}/secret/${handle}`)).status).toBe(404)
    const set = promisify(execFile)
    const given = (text: string, to = handle) => {
      const done = set(process.execPath, [`${program}/src/cli.js`, 'secret', 'set', to], { env })
      done.child.stdin!.end(text)
      return done
    }
    await expect(given('x', `s-${'0'.repeat(32)}`)).rejects.toThrow('Nothing is requested under this handle')
    await expect(given('a\nb')).rejects.toThrow('without line breaks')
    const password = randomBytes(12).toString('hex')
    const { stdout, stderr } = await given(`${password}\n`)
    expect(stdout).toBe('')
    expect(stderr).toContain(`Quorum needs: the root password of pve3 (job ${id})`)
    await until(async () => (await here.jobStore.status(id)).endedAt !== undefined, 'the job to end')
    expect(got).toEqual([password])
    const all = `${await allOfRedis(here.redis)}${log.join('\n')}${stderr}`
    for (const disguise of disguises(password)) expect(all.includes(disguise)).toBe(false)
  })
})

const read = (text: string) => {
  const path = /https:\/\/bot\.example\.org(\/secret\/s-[\da-f]{32})\s/.exec(text)?.[1]
  const code = /\b(\d{6})\b/.exec(text)?.[1]
  if (!path || !code) throw new Error(text)
  return { path, code }
}

describe('the seal', () => {
  test('opens only what it closed, for the same purpose and place', async () => {
    const recordCrypto = new RecordCrypto(randomBytes(32))
    const about = { job: 'j-1', step: 'join', person: 'web:ana' }
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        const hidden = recordCrypto.encrypt('secret', about, text)
        expect(recordCrypto.decrypt('secret', { ...about }, hidden)).toBe(text)
        expect(hidden).not.toBe(recordCrypto.encrypt('secret', about, text))
        expect(recordCrypto.decrypt('other', about, hidden)).toBeUndefined()
        for (const part of ['job', 'step', 'person']) {
          expect(recordCrypto.decrypt('secret', { ...about, [part]: 'x' }, hidden)).toBeUndefined()
        }
        expect(new RecordCrypto(randomBytes(32)).decrypt('secret', about, hidden)).toBeUndefined()
      }),
      { numRuns: 50 },
    )
    const hidden = recordCrypto.encrypt('secret', about, 'pass word')
    const change = fc.record({ at: fc.nat(hidden.length - 1), take: fc.nat(3), put: fc.string({ maxLength: 3 }) })
    await fc.assert(
      fc.property(change, ({ at, take, put }) => {
        const changed = hidden.slice(0, at) + put + hidden.slice(at + take)
        fc.pre(changed !== hidden)
        expect(recordCrypto.decrypt('secret', about, changed)).toBeUndefined()
      }),
      { numRuns: 1000 },
    )
  })
})

describe('the page', () => {
  test('shows labels as text, and its listener has no readiness and no metrics under any name', async () => {
    const { page, links } = await served('<script>alert(1)</script>"')
    const { body } = await ask(page, { ca, headers: host })
    expect(body).toContain('&lt;script&gt;alert(1)&lt;/script&gt;&quot;')
    expect(body).not.toContain('<script')
    for (const path of ['/readyz', '/metrics']) expect((await ask(links + path, { ca })).status).toBe(404)
    expect((await ask(`${links}/healthz`, { ca })).status).toBe(200)
  })

  test.skipIf(!hasBrowser)('works in a browser, for everybody', async () => {
    const { page: url, code, made, handle } = await served('a password', plain)
    const browser = await startBrowser()
    try {
      const page = await browser.newPage({ locale: 'en' })
      await page.goto(url)
      expect(await barriers(page)).toEqual([])
      await page.getByLabel('Six-digit code').fill('nope')
      await page.getByLabel('Secret', { exact: true }).fill('s3cret')
      await page.getByRole('button', { name: 'Send' }).click()
      await page.getByRole('alert').getByText('Attempts left: 4').waitFor()
      expect(await barriers(page)).toEqual([])
      expect(await page.getByLabel('Secret', { exact: true }).inputValue()).toBe('')
      await page.getByLabel('Six-digit code').fill(code)
      await page.getByLabel('Secret', { exact: true }).fill('s3cret')
      await page.getByRole('button', { name: 'Send' }).click()
      await page.getByRole('heading', { name: 'Thank you, the secret was received' }).waitFor()
      expect((await made.take(handle, {}))?.reveal()).toBe('s3cret')
    } finally {
      await browser.close()
    }
  })

  const running = new Map<string, ReturnType<typeof bot>>()
  /** Behind a proxy that ends TLS, as a browser without our authority can reach it. */
  const plain = 'plain'
  async function served(label = 'a password', prefix = 'pages') {
    const http = { listen: '127.0.0.1:0', publicUrl, ...(prefix === plain ? {} : { tls }) }
    const started = running.get(prefix) ?? bot(prefix, { http })
    running.set(prefix, started)
    const { links, recordCrypto } = await started
    const texts: string[] = []
    const outbox = { put: async (card: { message: { text?: string } }) => Boolean(texts.push(card.message.text ?? '')) }
    const common = { redis: connection(), prefix, recordCrypto, outbox, strings, publicUrl }
    const made = new SecretBox({ ...common, now: Date.now, random: randomBytes })
    const about = { purpose: 'test', person: 'web:ana', language: 'en' as const, target: 'web:general' }
    const { handle } = await made.request({ ...about, label })
    const { path, code } = read(texts[0]!)
    return { links, page: links + path, code, made, handle }
  }
})

describe('at a terminal', () => {
  test('what is typed is not echoed, and the terminal is given back', async () => {
    for (const [keys, line] of [
      ['s3x\u007fcret\r', 's3cret'],
      ['half\u0003', undefined],
      ['\u0004', undefined],
    ] as const) {
      const modes: boolean[] = []
      const terminal = Object.assign(new PassThrough(), { isTTY: true, setRawMode: (raw: boolean) => modes.push(raw) })
      const screen = new PassThrough({ encoding: 'utf8' })
      const reading = readSecret(terminal, screen)
      for (const key of keys) terminal.write(key)

      expect(await reading).toBe(line)
      expect([modes[0], modes.at(-1)]).toEqual([true, false])
      const shown: string = screen.read()
      expect(shown).toContain('Secret (not shown)')
      expect(shown).not.toMatch(/s3|half/)
    }
  })
})
