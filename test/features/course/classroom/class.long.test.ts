import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdtemp, readFile, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ListedMessage, Message } from '../../../../src/core/message.ts'
import { resultsCsv } from '../../../../src/features/course/classroom/results.ts'
import { StudentFiles, type StudentRecord } from '../../../../src/features/course/classroom/student-files.ts'
import { ended } from '../../../bench/installation.ts'
import { visibleText } from '../../../card-text.ts'
import { hasBrowser, startBrowser } from '../../../chat/web/browser.ts'
import { childEnv } from '../../../fixtures/child-env.ts'
import { findFreePort } from '../../../fixtures/free-port.ts'
import { barriers } from '../../../fixtures/readable.ts'
import { program as programFolder } from '../../../fixtures/test-installation.ts'
import { until } from '../../../until.ts'
import { sampleListPath } from '../class-list/lists.ts'
import { gradedResult } from './graded-students.ts'

let program: ChildProcess
let browser: Browser | undefined
let folder: string
let url: string
let pin: string
let teacherLink: string
const hostileName = '<script>alert(1)</script>'

async function startProgram(options = ['--size', '3']) {
  const args = [
    `${programFolder}/src/cli.js`,
    'class',
    '--address',
    '127.0.0.1',
    '--port',
    new URL(url).port,
    ...options,
  ]
  const env = { ...childEnv, PATH: process.env.PATH, QUORUM_DATA: folder }
  program = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
  let printed = ''
  program.stdout!.on('data', (text) => {
    printed += text
  })
  return until(() => printed.includes('class exam') && printed, 'the class')
}

async function enter(name: string, given = pin) {
  const reply = await fetch(`${url}/join`, {
    method: 'POST',
    body: new URLSearchParams({ name, pin: given }),
    redirect: 'manual',
  })
  const headers = { cookie: reply.headers.get('set-cookie')?.split(';')[0] ?? '', 'content-type': 'application/json' }
  const get = (path: string) => fetch(`${url}/api/${path}`, { headers })
  const post = (path: string, body: object) =>
    fetch(`${url}/api/${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
  const member = await (await get('classroom')).json()

  /** Sends a line, and returns the first new card of Quorum that `isAnswer` accepts. */
  async function say(
    text: string,
    isAnswer: (message: Message) => unknown,
    channel = member.channel,
  ): Promise<Message> {
    const list = async (): Promise<ListedMessage[]> =>
      (await (await get(`messages?channel=${channel}`)).json()).messages
    const earlierIds = (await list()).map(({ id }) => id)
    await post('messages', { channel, text })
    return until(async () => {
      const cards = (await list()).filter(({ id, author }) => author === 'quorum' && !earlierIds.includes(id))
      return cards.map(({ message }) => message).find(isAnswer)
    }, `the answer to ${text}`)
  }
  return { status: reply.status, page: await reply.text(), get, post, say, member }
}

const enterAsTeacher = () => enter('', new URL(teacherLink).searchParams.get('key')!)

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorum-class-'))
  url = `http://127.0.0.1:${await findFreePort()}`
  const printed = await startProgram()
  pin = /PIN +(\d+)/.exec(printed)![1]!
  teacherLink = /\S+teach\?\S+/.exec(printed)![0]
})
afterAll(async () => {
  await browser?.close()
  await ended(program)
  await rm(folder, { recursive: true, force: true, maxRetries: 3 })
})

let first: Awaited<ReturnType<typeof enter>>

test('students join with the PIN, and none can use the name, the channel or the cluster of another', async () => {
  first = await enter(hostileName)
  const second = await enter('=1+1')
  const again = await enter(hostileName.toUpperCase())
  expect(again.page).toContain('This name is in the class already')
  expect(again.page).not.toMatch(/<script/i)
  for (const name of [' ', 'x'.repeat(61)]) expect((await enter(name)).page).toContain('1 to 60 characters')
  expect((await enter(hostileName, second.member.personalPin)).status).toBe(403)
  const { channel } = first.member
  const refused = await Promise.all([
    second.get(`messages?channel=${channel}`),
    second.post('messages', { channel, text: 'learn reset' }),
    second.post('messages', { channel: 'class', text: 'hello' }),
    second.get('classroom/students'),
    second.post('classroom/lab/clock', { speed: 1000 }),
    second.post('classroom/lab/nodes/pve9', { power: 'off' }),
  ])
  expect(refused.map(({ status }) => status)).toEqual([403, 403, 403, 403, 400, 404])
})

test.runIf(hasBrowser)('a student passes a lesson in the browser, and the teacher follows it', async () => {
  browser = await startBrowser()
  const problems: string[] = []
  async function open(link: string, locale: string) {
    const page = await browser!.newPage({ locale, viewport: { width: 1366, height: 768 } })
    page.on('pageerror', ({ message }) => problems.push(message))
    page.on('request', (request) => request.url().includes(url) || problems.push(request.url()))
    await page.goto(link)
    return page
  }
  const page = await open(url, 'es-EC')
  await page.getByLabel('Tu nombre').fill('Ana')
  await page.getByLabel('PIN').fill(pin)
  await page.getByRole('button', { name: 'Entrar' }).click()
  const lesson = page.getByRole('region', { name: 'Lección' })
  await lesson.getByRole('button', { name: 'Empezar el curso' }).click()
  await lesson.getByRole('heading', { name: 'Por qué converger' }).waitFor()
  await page.getByRole('button', { name: '50×' }).click()
  for (const guest of ['db1', 'web1']) {
    await lesson.getByRole('button', { name: guest }).click()
    await until(
      async () => (await page.locator('.entry').inputValue()).includes(guest),
      'the command in the input line',
    )
    await page.locator('.entry').press('Enter')
    await page.locator('.card.state-ok h2', { hasText: guest }).waitFor()
  }
  await lesson.getByRole('button', { name: 'Comprobar' }).click()
  await page.getByRole('button', { name: /^b\b/i }).click()
  await lesson.getByText('Aprobada', { exact: true }).waitFor()

  const teacher = await open(teacherLink, 'en-US')
  await teacher.getByRole('button').click()
  await teacher.getByRole('row', { name: /Ana 1\. Why converge 1\// }).waitFor()
  await teacher.getByRole('rowheader', { name: hostileName }).waitFor()
  await teacher.getByRole('button', { name: 'Cut power of pve2' }).click()
  await teacher.getByRole('button', { name: 'Confirm' }).click()
  await teacher.getByRole('button', { name: 'Export results' }).click()
  const [download] = await Promise.all([teacher.waitForEvent('download'), teacher.getByLabel('Download').click()])
  expect(await readFile(await download.path(), 'utf8')).toMatch(/^\uFEFF"Student".*"'=1\+1".*"Ana","web:[\w-]+",1,/s)
  expect(await barriers(teacher)).toEqual([])

  const incident = page.getByRole('navigation', { name: 'Incidentes' }).getByText('pve2 fuera de línea')
  await incident.waitFor()
  expect(await barriers(page)).toEqual([])

  // The teacher's view of the chat follows new messages, although the incident has a thread above them.
  await page.getByRole('button', { name: 'Reconocer' }).first().click()
  async function type(line: string): Promise<void> {
    await page.locator('.entry').fill(line)
    await page.locator('.entry').press('Enter')
    await page.locator('.said', { hasText: line }).waitFor()
  }
  await page.locator('.replies').first().waitFor()
  // These two cards are taller than the view, so the thread and the newest line can't both be in it.
  await type('aprender progreso')
  await type('aprender empezar 1')
  await page.locator('[data-lesson]').nth(1).waitFor()

  await teacher.getByRole('button', { name: 'Ana', exact: true }).click()
  const chat = teacher.getByRole('region', { name: 'Chat of Ana' })
  await chat.locator('.replies').first().waitFor()
  await type('aprender velocidad')
  await until(async () => {
    const box = await chat.boundingBox()
    const newest = await chat.locator('.said', { hasText: 'aprender velocidad' }).boundingBox()
    return newest!.y < box!.y + box!.height
  }, 'the newest line to be in view')

  await page.setViewportSize({ width: 360, height: 740 })
  for (const [tab, part] of Object.entries({ Lección: '.panel', Clúster: '.cluster', Chat: '.chat' })) {
    await page.locator('.tabs').getByText(tab).click()
    await page.locator(part).waitFor()
    expect(await page.locator('.panel:visible, .cluster:visible, .chat:visible').count()).toBe(1)
    expect(await incident.isVisible()).toBe(true)
    expect(await page.evaluate('document.body.scrollWidth')).toBe(360)
  }
  expect(problems).toEqual([])
  await browser.close()
})

test('after a restart the PINs hold, the cluster is as it was left, and a full class refuses', async () => {
  await enter('Ana')
  await first.post('classroom/lab/nodes/pve3', { network: 'cut' })
  await ended(program)
  expect(await startProgram()).toContain(teacherLink)
  expect((await enter('Eva')).page).toContain('The class is full: it has room for 3 students')
  const back = await enter(hostileName, first.member.personalPin)
  expect((await (await back.get('classroom/lab')).json()).nodes[2]).toMatchObject({ network: 'cut', online: false })
})

test('a crash keeps what the chat has called done, also while a node is booting', async () => {
  const student = await enter(hostileName, first.member.personalPin)
  await student.say('learn reset', ({ title }) => title.includes('back at the start'))
  await student.post('classroom/lab/nodes/pve3', { power: 'off' })
  await student.post('classroom/lab/nodes/pve3', { power: 'on' })
  const isResult = ({ title, state }: Message) => title.includes('shop7') && !['queued', 'running'].includes(state)
  const created = await student.say('vm create name:shop7 disk:8G node:pve2', isResult)
  expect(created.state, visibleText(created)).toBe('ok')

  program.kill('SIGKILL')
  await once(program, 'exit')
  await startProgram()

  const back = await until(async () => {
    const entered = await enter(hostileName, first.member.personalPin)
    return entered.status === 303 && entered
  }, 'the class to open')
  expect(visibleText(await back.say('vm list', ({ table }) => table))).toContain('shop7')
  expect((await (await back.get('classroom/lab')).json()).nodes[2]).toMatchObject({ power: 'on', network: 'up' })
  await until(async () => (await (await back.get('classroom/lab')).json()).nodes[2].online, 'the boot to go on')
})

test('a list closes the class to other names, keeps who has joined, and holds after a start without it', async () => {
  await ended(program)
  expect(await startProgram(['--roster', sampleListPath])).toContain('The exam is closed')
  const [namesake, rival] = (await Promise.all([enter('0104567890'), enter('0104567890')])).sort(
    (a, b) => a.status - b.status,
  )
  expect(namesake.member).toMatchObject({ name: 'Luis Vera (0104567890)', mayStudy: true })
  expect(rival.page).toContain('This student has joined already')

  await ended(program)
  expect(await startProgram([])).toContain('Students on the class list: 4')
  expect((await enter('Eva')).page).toContain('not on the class list')
  expect((await enter('Luis Vera', namesake.member.personalPin)).member.channel).toBe(namesake.member.channel)
  expect((await enter(hostileName, first.member.personalPin)).member.channel).toBe(first.member.channel)
})

test('the teacher exports the listed students, learns who is left out, and removes one by identifier', async () => {
  const teacher = await enterAsTeacher()

  const moodle = await teacher.say('class export moodle', ({ title }) => title === 'Grades for Moodle', 'class')
  expect(moodle.files?.[0]?.text).toContain('\r\nluis.vera2@example.edu,0104567890,Luis Vera,,,')
  expect(moodle.fields?.[1]?.value).toContain('=1+1')

  const removal = await teacher.say('class remove 0104567890', ({ title }) => title.includes('Remove'), 'class')
  expect(removal.title).toContain('Luis Vera (0104567890)')
})

test('a teacher who tries a lesson is in no list of students', async () => {
  const teacher = await enterAsTeacher()
  const readStudents = async () => (await (await teacher.get('classroom/grades')).json()).students
  const before = await readStudents()

  await teacher.say('learn start', ({ title }) => title.startsWith('Lesson 1'))

  expect(await readStudents()).toEqual(before)
})

test('the folder of lessons is remembered, and nothing is exported while a graded lesson is missing', async () => {
  const lessons = join(folder, 'lessons')
  await cp('examples/lessons/snapshots.yaml', join(lessons, 'snapshots.yaml'))
  await ended(program)
  await startProgram(['--lessons', lessons])
  await ended(program)

  const files = new StudentFiles(join(folder, 'class', 'students'), () => {})
  const student = (await files.readRecords()).find(({ listing }) => listing)!
  await files.saveRecord({ ...student, progress: { results: { 'own:snapshots': gradedResult(1, 1) } } })
  await startProgram([])
  const moodle = await (await enterAsTeacher()).say('class export moodle', ({ files }) => files, 'class')
  expect(moodle.files![0]!.text).toContain('14. A way back')

  await ended(program)
  await rename(lessons, `${lessons}-moved`)
  await startProgram([])
  const teacher = await enterAsTeacher()
  for (const what of ['results', 'grades', 'moodle', 'canvas']) {
    const { error } = await teacher.say(`class export ${what}`, ({ error, files }) => error ?? files, 'class')
    expect(error?.says, what).toContain('not loaded: snapshots')
  }
  expect((await (await teacher.get('classroom/grades')).json()).warning).toContain('not loaded: snapshots')
})

test('after ten wrong PINs a device has to wait', async () => {
  for (let i = 0; i < 10; i++) expect((await enter('Eva', '0')).status).toBe(403)
  expect((await enter('Eva', '0')).status).toBe(429)
})

test.each([
  ['María Peña', '"María Peña"'],
  ['Paz, "Lu"', '"Paz, ""Lu"""'],
  ...['=1+1', '+1', '-1', '@SUM(A1)', '007', '1/2', 'Mar 3', 'TRUE'].map((name) => [name, `"'${name}"`]),
  ['a;=1+1', `"a;'=1+1"`],
])('the name %s stays text in the results', (name, cell) => {
  const student = { name, identity: 'web:x', progress: { results: {} } } as StudentRecord
  expect(resultsCsv([student], [], 'en')).toContain(`\r\n${cell},"web:x",0,`)
})
