import { afterAll, beforeAll, expect, test } from 'vitest'
import { until } from '../../../until.ts'
import { type CourseBot, startCourseBot } from './course-bot.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

async function openLesson(user: string, number: number) {
  const student = course.student(user, 'es')
  await student.say(`learn start ${number}`)
  const read = async (line: string): Promise<string> => JSON.stringify((await student.say(line)).message)
  return { student, read }
}

test('a ready-made cluster has one name, and no link to pages that the simulator lacks', async () => {
  const { read } = await openLesson('ana', 1)
  expect(await read('status cluster:practice')).toContain('El clúster practice funciona bien')
  expect(await read('cluster info')).toContain('Clúster practice')

  const vm = await read('vm show web1')
  expect(vm).toContain('no hay en una simulación')
  expect(vm).not.toContain('https://')
})

test('a cluster that the student creates has their name, and a good join reads as one', async () => {
  const { student, read } = await openLesson('beto', 5)
  for (const line of ['cluster create tienda', 'cluster join pve2']) {
    await student.click(await student.say(line), 'confirm')
  }
  await student.card(({ message }) => message.title.startsWith('pve2 se unió'))

  expect(await read('status cluster:practice')).toMatch(/"title":"[^"]*lúster tienda/)
  expect(await read('node list')).toContain('Nodos de tienda')
  const shown = (await student.cards()).map(({ message: { title, fields } }) => JSON.stringify([title, fields]))
  expect(shown.filter((card) => /perdió el quórum|practice|127\.0\.0\.1/.test(card))).toEqual([])
})

test('without quorum every card shows the view of one node, and without any node the way back', async () => {
  const { student, read } = await openLesson('carla', 6)
  await read('learn cut pve3')
  await read('learn cut pve2 network')
  await until(async () => (await read('quorum')).includes('Visto desde'), 'the loss of quorum')
  for (const line of ['quorum', 'status', 'cluster info', 'node list', 'vm list', 'ha status', 'capacity']) {
    expect(await read(line), line).toContain('pve1, que no tiene quórum')
  }

  await read('learn cut pve1')
  await read('learn cut pve2')
  expect((await student.say('status')).message.actions).toMatchObject([{ line: 'aprender reconectar' }])
  const incident = await student.card(({ message }) => message.title.startsWith('Ningún nodo') && message.fields)
  expect(JSON.stringify(incident)).toContain('aprender reconectar')
  expect(JSON.stringify(await student.cards())).not.toMatch(/diagnóstico|quorum\.yaml/)
})

test('nodes that are off when a lesson begins are an incident', async () => {
  const { student, read } = await openLesson('dario', 12)
  await student.card(({ message }) => message.event?.kind === 'quorum.lost')
  await read('learn speed 10')
  await read('learn restore pve2')
  await student.card(({ message }) => message.title.startsWith('Nodo pve3 fuera de línea'))
  expect(await read('status')).toContain('Nodo pve3 fuera de línea')
})

test('without quorum status promises no new manager for HA', async () => {
  const { read } = await openLesson('dora', 11)
  const [, manager] = /gestor en (pve\d)/.exec(await read('status'))!
  await read(`learn cut ${manager}`)
  await read(`learn cut ${manager === 'pve3' ? 'pve2' : 'pve3'}`)
  await until(async () => (await read('status')).includes('Sin quórum: 1 de 3'), 'the loss of quorum')
  expect(await read('status')).toContain('sin quórum ningún otro nodo toma su lugar')
})
