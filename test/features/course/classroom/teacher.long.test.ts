import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Registry } from '../../../../src/app/classroom/registry.ts'
import { WebSignIn } from '../../../../src/cluster/access/web-sign-in.ts'
import type { ListedMessage } from '../../../../src/core/message.ts'
import { RecordCrypto } from '../../../../src/engine/store/record-crypto.ts'
import { until } from '../../../until.ts'
import { anyPort, type CourseBot, startCourseBot } from './course-bot.ts'

type Person = ReturnType<CourseBot['student']>

let course: CourseBot
let teacher: Person
let ana: Person
let luis: Person

const registry = (): Registry => course.bot().registry!

async function readTeacherCards(student: Person): Promise<ListedMessage[]> {
  return (await student.cards()).filter(({ id }) => id.startsWith('teacher-'))
}

async function readLastCut(name: string): Promise<string | undefined> {
  const { table } = await teacher.get('classroom/students')
  return table.rows.find((row: string[]) => row[0] === name).at(-1)
}

const readPower = async (student: Person): Promise<string[]> =>
  (await student.get('classroom/lab')).nodes.map(({ power }: { power: string }) => power)

const requestChat = (user: string, student: string): Promise<Response> =>
  fetch(`${course.bot().web}/api/classroom/chat?${new URLSearchParams({ user, student })}`)

beforeAll(async () => {
  course = await startCourseBot({
    people: [{ name: 'Marta', ids: ['web:admin'] }],
    classroom: { students: ['web:*'], teachers: [], size: 5 },
  })
  teacher = course.student('admin', 'en', 'class')
  ana = course.student('ana', 'es')
  luis = course.student('luis')
  for (const student of [ana, luis]) await student.say('learn start')
})
afterAll(() => course.close())

test('a student can neither read grades and chats nor write to all', async () => {
  for (const line of ['class grades', 'class chat luis', 'class say hello', 'class export grades']) {
    expect((await ana.say(line)).message.error?.code, line).toBe('not-a-teacher')
  }
  expect((await ana.say('class grades')).message.error?.hint).toContain('aprender progreso')
  expect((await ana.get('classroom/grades')).error.code).toBe('not-a-teacher')
  expect((await requestChat('ana', 'web:luis')).status).toBe(403)
})

test("the teacher reads a student's lines and cards, without their buttons", async () => {
  await luis.say('vm show web1')
  expect((await luis.cards()).some(({ message }) => message.actions?.length)).toBe(true)

  const { messages } = await (await requestChat('admin', 'web:luis')).json()
  expect(messages.map(({ message }: ListedMessage) => message.title)).toContain('vm show web1')
  expect(messages.filter(({ message }: ListedMessage) => message.actions ?? message.form)).toEqual([])

  const { message } = await teacher.say('class chat LUÍS')
  expect(message.quote).toMatch(/luis: vm show web1\n.*web1/)
  expect(message.actions).toBeUndefined()
})

test('an unknown student, a part of two names and an unknown time zone are refused', async () => {
  await registry().enroll({ identity: 'web:luisa', name: 'Luisa', chatLanguage: 'en' })
  expect((await teacher.say('class grades eva')).message.error?.code).toBe('unknown-student')
  expect((await teacher.say('class chat lui')).message.error?.code).toBe('several-students')
  expect((await teacher.say('class export grades tz:Mars/Olympus')).message.error?.code).toBe('unknown-zone')
  expect((await requestChat('admin', 'web:eva')).status).toBe(404)
})

test('the grades are shown for the class and for one student', async () => {
  expect((await teacher.say('class grades')).message.table?.rows[0]).toEqual([
    'ana',
    '–',
    '–',
    '0/12',
    '–',
    expect.stringMatching(/^… – –/),
  ])

  const { message } = await teacher.say('clase notas ana')
  expect(message.table?.columns).toEqual([
    'Lección',
    'Nota',
    'Resultado',
    'Pistas, con las gratis',
    'Respuestas incorrectas',
    'Minutos',
  ])
  expect(message.table?.rows.at(-1)).toEqual(['Examen', 'sin empezar', '', '', '', ''])
  expect((await teacher.say('class progress')).message.text).toMatch(/exam is closed|examen está cerrado/)
})

test('a message reaches every student unchanged, names the teacher, and starts no cluster', async () => {
  const text = 'At 10:30 run `/pve vm list`, <b>now</b> @everyone cluster:x'
  expect((await teacher.say(`class say "${text}"`)).message.title).toBe('Message sent to 3 students')

  const { message } = await ana.card(({ id }) => id.startsWith('teacher-'))
  expect(message).toEqual({ title: 'Mensaje de Marta', state: 'info', quote: text })
  await course.student('luisa').card((card) => card.message.quote === text)
  expect(registry().seatOf('web:luisa')!.runningLab).toBeUndefined()
  await registry().remove('web:luisa')
})

test('a message that is handed in twice arrives once', async () => {
  for (const once of ['c-1', 'c-1', 'c-2']) await registry().announce(`Text ${once}`, { teacher: 'web:admin', once })
  await luis.card(({ message }) => message.quote === 'Text c-2')
  await luis.card(({ message }) => message.quote === 'Text c-1')
  expect((await readTeacherCards(luis)).filter(({ message }) => message.quote === 'Text c-1')).toHaveLength(1)
})

test('a message of more than 500 characters is refused with its limit', async () => {
  expect((await teacher.say(`class say ${'a'.repeat(501)}`)).message.error?.says).toContain('500')
})

test('a cut waits for a confirmation, and leaves out a student who is in a challenge', async () => {
  await registry()
    .seatOf('web:luis')!
    .use(({ student }) => student.saveProgress({ ...student.progress(), part: 'challenge' }))
  const leftOut = { name: 'Left out, because they are in a challenge or an exam', value: 'luis' }

  const question = await teacher.say('class cut pve2')
  expect(question.message.title).toContain('Cut the power of pve2 for 1 student')
  expect(question.message.fields).toContainEqual({ name: 'Open lessons (students)', value: '1. Why converge (1)' })
  expect(question.message.fields).toContainEqual(leftOut)
  expect(await readPower(ana)).toEqual(['on', 'on', 'on'])

  expect((await teacher.click(question, 'confirm')).message.fields).toContainEqual(leftOut)
  expect(await readPower(ana)).toEqual(['on', 'off', 'on'])
  expect(await readPower(luis)).toEqual(['on', 'on', 'on'])
})

test('the student learns who has cut the node, and the teacher sees when it is back', async () => {
  const { message } = await ana.card((card) => card.message.title === 'Energía de pve2 cortada por Marta')
  expect(await readLastCut('ana')).toBe('down: pve2')
  expect(await readLastCut('luis')).toBe('-')

  await ana.post('classroom/lab/clock', { speed: 50 })
  await ana.say(/`(\/pve [^`]+ pve2)`/.exec(message.text!)![1]!)
  await until(async () => (await readLastCut('ana')) === 'recovered', 'the recovery')

  await course.restart()
  await until(() => registry().isOpen, 'the class')
  expect(await readLastCut('ana')).toBe('recovered')
})

test('a typed "yes" confirms a cut, and a reset afterwards does not count as a recovery', async () => {
  await teacher.say('class cut pve3 network')
  await teacher.type('yes')
  await ana.card(({ message }) => message.title === 'Red de pve3 cortada por Marta')
  expect(await readLastCut('ana')).toBe('down: pve3')

  await ana.say('learn reset')
  expect(await readLastCut('ana')).toBe('new cluster')
})

test('a restore needs no confirmation, and students learn of it', async () => {
  expect((await teacher.say('class restore pve3 network')).message.state).toBe('ok')
  await ana.card(({ message }) => message.title === 'Red de pve3 conectada por Marta')
})

test("a signed-in viewer gets neither the teachers' channel nor an export in another one", async () => {
  await teacher.say('class export grades')
  await course.student('admin', 'en', 'general').say('class export grades')

  const { config, key } = course.parts
  await course.restart({
    chat: { web: { listen: anyPort, signIn: 'link' } },
    roles: [...config.roles, { role: 'viewer', who: ['web:ana'] }],
  })
  const store = {
    redis: course.testRedis.connection(),
    prefix: config.redis.prefix,
    recordCrypto: new RecordCrypto(key),
  }
  const sessions = new WebSignIn({ ...store, now: Date.now, random: randomBytes })
  const readAs = async (identity: string, path: string): Promise<string> => {
    const { cookie } = await sessions.open(identity)
    return (await fetch(`${course.bot().web}/api/${path}`, { headers: { cookie: `quorum=${cookie}` } })).text()
  }

  expect(await readAs('web:admin', 'messages?channel=class')).toContain('.xlsx')
  expect(await readAs('web:admin', 'messages?channel=general')).toContain('.xlsx')
  expect(JSON.parse(await readAs('web:ana', 'channels')).channels).toMatchObject([{ name: 'general' }])
  expect(await readAs('web:ana', 'messages?channel=class')).toContain('no-role')
  expect(JSON.parse(await readAs('web:ana', 'messages?channel=general')).messages).toEqual([])
})
