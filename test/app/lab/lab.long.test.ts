import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { hasBrowser, startBrowser } from '../../chat/web/browser.ts'
import { childEnv } from '../../fixtures/child-env.ts'
import { typeLine } from '../../fixtures/lab-tour.ts'
import { until } from '../../fixtures/test-installation.ts'
import { Chat } from '../../fixtures/web-chat.ts'
import { isWholeRun } from '../../sample.ts'

let folder: string
let lab: ChildProcess
let url: string
let browser: Browser | undefined
const complaints: string[] = []

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorum-lab-'))
  const { REDIS_URL: _redis, QUORUM_CONFIG: _config, ...env } = process.env
  lab = spawn(process.execPath, ['dist/src/cli.js', 'lab', '--port', '0', '--speed', '5', '--language', 'en'], {
    env: { ...env, ...childEnv, QUORUM_DATA: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const lines: string[] = []
  createInterface({ input: lab.stdout! }).on('line', (line) => lines.push(line))
  url = await until(() => lines.map((line) => /Open\s+(http:\S+)/.exec(line)?.[1]).find(Boolean), 'the lab to be ready')
  if (hasBrowser) browser = await startBrowser()
})

afterAll(async () => {
  lab.kill()
  await browser?.close()
  await rm(folder, { recursive: true, force: true })
})

const state = async () =>
  (await (await fetch(`${url}/api/lab`)).json()) as {
    guests: { vmid: number; name: string; node: string }[]
    quorate: boolean
    clock: { now: number }
  }

/** Processes that belong to the lab, by its data folder or its parent. */
const children = () =>
  execFileSync('ps', ['-eo', 'pid=,ppid=,args='], { encoding: 'utf8' })
    .split('\n')
    .map((line) => /^\s*(\d+)\s+(\d+)\s+(.*)$/.exec(line))
    .filter((match) => match !== null)
    .map((match) => ({ pid: Number(match[1]), ppid: Number(match[2]), args: match[3]! }))
    .filter(({ ppid, args }) => ppid === lab.pid || args.includes(folder))

async function open(): Promise<Page> {
  const page = await browser!.newPage({ viewport: { width: 1400, height: 900 }, locale: 'en-US' })
  page.on('console', (message) => {
    if (message.type() === 'error') complaints.push(message.text())
  })
  await page.goto(url)
  return page
}

async function type(page: Page, line: string): Promise<void> {
  const input = page.locator('.entry')
  await input.fill(line)
  await input.press('Enter')
}

test.skipIf(!hasBrowser)('a person types in the page and sees the machine appear in the cluster', async () => {
  const page = await open()
  await type(page, '/pve vm create name:web1 iso:debian-12.iso cores:2 memory:4G disk:32G')
  await page.getByRole('heading', { name: /VM \d+ \(web1\) created on pve/ }).waitFor()
  const made = (await state()).guests.find(({ name }) => name === 'web1')
  expect(made?.vmid).toBeGreaterThanOrEqual(100)
  await page.getByText('web1', { exact: true }).first().waitFor()
  expect(complaints).toEqual([])
  await page.close()
})

test.runIf(hasBrowser && isWholeRun)('in Spanish: missing arguments open a form, which makes the machine', async () => {
  const page = await open()
  await page.getByText('Español', { exact: true }).click()
  await type(page, 'vm create')
  const name = page.getByLabel(/^Nombre/)
  await name.fill('formulario')
  await page.getByRole('button', { name: 'Crear VM' }).click()
  await page.getByRole('heading', { name: /VM \d+ \(formulario\) creada en pve/ }).waitFor()
  expect(complaints).toEqual([])
  await page.close()
})

test('a reset closes the incidents of the lab, and no time runs backwards after a change of speed', async () => {
  const chat = new Chat(url)
  const lab = (path: string, body: object) => chat.post(`/api/lab/${path}`, body)
  const incident = () =>
    chat.card(({ event }, { threadId }) => event?.kind === 'node.lost' && !threadId, 'the incident')
  await lab('clock', { speed: 100 })
  await until(async () => (await state()).clock.now * 1000 > Date.now() + 60_000, 'the clock to be ahead')
  await lab('clock', { speed: 5 })
  const began = (await state()).clock.now * 1000
  await lab('nodes/pve2', { power: 'off' })
  const { message, at } = await incident()
  expect(Date.parse(message.event!.at as string)).toBeGreaterThanOrEqual(began)
  expect(Date.parse(at)).toBeGreaterThanOrEqual(Date.parse(message.event!.at as string))
  await lab('reset', { scenario: 'cluster' })
  await until(async () => (await incident()).message.actions === undefined, 'the incident to be closed')
  const times = (await chat.messages('general')).map((one) => one.at).sort()
  expect(Date.parse(times.at(-1)!)).toBeLessThanOrEqual((await state()).clock.now * 1000)
})

test('a reset forgets groups, drains, jobs and questions, and ends their cards', async () => {
  const chat = new Chat(url)
  const createGroup = 'ha group create web nodes:pve1'
  for (const line of [createGroup, 'node drain pve3', 'vm create later at:in 2h', 'oncall maintenance pve2'])
    expect((await typeLine(chat, line)).error, line).toBeUndefined()
  const question = await chat.ask('admin', 'node reboot pve2')
  await chat.card(({ state }, { id }) => id === question && state === 'waiting', 'the question')
  const waiting = await chat.ask('admin', 'node undrain pve2')
  await chat.card(({ state }, { id }) => id === waiting && state === 'queued', 'the waiting line')

  expect((await chat.post('/api/lab/reset', { scenario: 'cluster' })).status).toBe(200)

  for (const card of [question, waiting])
    await chat.card(({ text }, { id }) => id === card && text === 'The lab was reset.', 'the end of the card')
  await chat.card(({ title, state }) => title.includes('later') && state === 'warning', 'the end of the job')
  for (const line of ['job list', 'incident list', 'oncall maintenance'])
    expect((await typeLine(chat, line)).table?.rows ?? [], line).toEqual([])
  expect((await typeLine(chat, 'node undrain pve3')).error?.code).toBe('not-drained')
  expect((await typeLine(chat, createGroup)).state).toBe('ok')
})

test('the lab’s worker, killed -9, is started again and the job goes on', async () => {
  const chat = new Chat(url)
  await chat.say('operator', 'vm create phoenix disk:8G', 'crash')
  await chat.card(({ progress }) => progress !== undefined, 'the job to run', 'crash')
  const worker = children().find(({ args }) => args.includes('lab-worker'))
  process.kill(worker!.pid, 'SIGKILL')
  await chat.card(({ state }) => state === 'ok', 'the job to end', 'crash', 60_000)
  expect((await state()).guests.filter(({ name }) => name === 'phoenix')).toHaveLength(1)
})

test.runIf(isWholeRun)('page offers the people of the lab, and one of them acknowledges', async () => {
  const chat = new Chat(url)
  await chat.say('operator', 'page', 'paging')
  const offer = await chat.card(({ actions }) => actions !== undefined, 'the offer', 'paging')
  const buttons = offer.message.actions!
  expect(buttons.map(({ label }) => label)).toEqual(['Page admin', 'Page viewer'])

  await chat.click('operator', offer.id, buttons[0]!.id)
  const direct = await chat.card(({ title }) => title === 'operator is paging you', 'the page', 'admin')
  await chat.click('admin', direct.id, 'ack')
  await chat.card(({ title }) => title === 'admin acknowledged the page', 'the answer', 'paging')
})

test('SIGTERM leaves no process behind', async () => {
  const before = children().map(({ pid }) => pid)
  expect(before.length).toBeGreaterThanOrEqual(3)
  lab.kill('SIGTERM')
  const [code] = await once(lab, 'exit')
  expect(code).toBe(0)
  await until(() => children().length === 0, 'every process to be gone')
})
