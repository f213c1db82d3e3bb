import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ListedMessage } from '../../../src/core/message.ts'
import { isWholeRun } from '../../sample.ts'
import { solutions } from './challenge-solutions.ts'
import { type CourseBot, startCourseBot } from './classroom/course-bot.ts'
import { commandsIn, type Reader, reader } from './reader.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

const recordOf = (name: string) => course.bot().registry!.seatOf(`web:${name}`)!.record

/** A student whose record says that all guided parts are passed, as an earlier release stored it. */
async function graduate(name: string): Promise<Reader> {
  const student = reader(course.student(name, 'es'))
  await student.say('aprender progreso')
  const passed = { checkCount: 1, hintCount: 0, isTaskDone: true, passedAt: '2026-11-30T15:00:00.000Z' }
  recordOf(name).progress = {
    results: Object.fromEntries(course.bot().registry!.lessons.map(({ id }) => [id, passed])),
  }
  return student
}

const findLetter = ({ message }: ListedMessage, pattern: string) =>
  new RegExp(`^([A-D])\\) ${pattern}`, 'm').exec(message.text!)![1]!
const readDraw = ({ message }: ListedMessage, number: number) =>
  solutions[number - 1]!.goal.exec(message.text!)!.slice(1)

const challengeNumbers = solutions.map((_, index) => index + 1)

describe.concurrent('a student who reads only the cards', () => {
  test.for(isWholeRun ? challengeNumbers : [1, 7, 10])('gets 10 in challenge %i, in Spanish', async (number) => {
    const { solve, answer } = solutions[number - 1]!
    const student = await graduate(`lectora-${number}`)
    const drawn = readDraw(await student.say(`aprender reto ${number}`), number)
    expect((await student.say('aprender comprobar')).message.state).toBe('warning')

    await solve(student, ...drawn)
    const question = await student.reachQuestion()
    const letter = findLetter(question, typeof answer === 'string' ? answer : answer(...drawn))
    const { message } = await student.press(question, letter)
    expect(message.title, JSON.stringify(message.fields)).toBe(`Reto ${number}: 10 de 10`)
    expect(message.text).toMatch(/```\n(?:qm|pct|pve\w+|ha-manager) .*Clics: /s)
    await course.remove(`lectora-${number}`)
  })
})

describe.concurrent('a student who takes every hint and sends every command that it gives', () => {
  test.for(isWholeRun ? challengeNumbers : [3])(
    'meets the goal of challenge %i, for at most 1 point',
    async (number) => {
      const student = await graduate(`copiona-${number}`)
      await student.say(`aprender reto ${number}`)
      await student.attempt('aprender pista')

      for (let round = 0; round < 4; round++) {
        const [solution] = (await student.attempt('aprender pista')).message.text!.split('\n\n')
        const lines = commandsIn(solution!.match(/^\d+\. .*/gm)?.join())
        if (lines.length === 0) break
        for (const line of lines) await student.attempt(line)
        await student.waitSimulatedSeconds(60)
      }

      const { fields } = (await student.press(await student.reachQuestion(), 'A')).message
      expect(fields![0]!.value).toMatch(/^[01]\/7$/)
      await course.remove(`copiona-${number}`)
    },
  )
})

describe('one challenge', () => {
  let eva: Reader
  let opened: ListedMessage
  const challenge = () => recordOf('eva').progress.results['why-converge']!.challenge!

  test('comes after the guided part', async () => {
    const student = course.student('nueva', 'en')
    await student.say('learn start')
    expect((await student.say('learn challenge')).message.error?.code).toBe('guided-part-first')
    expect((await student.say('learn challenge 40')).message.error?.code).toBe('no-such-lesson')
  })

  test('is checked without a command being given away', async () => {
    eva = await graduate('eva')
    opened = await eva.say('aprender reto 1')
    const { text } = (await eva.say('aprender comprobar')).message
    expect(text).toContain('Una VM sigue apagada')
    expect(commandsIn(text)).toEqual([])
  })

  test('asks before a hint costs points', async () => {
    const asked = await eva.say('no entiendo')
    expect(JSON.stringify(asked.message.fields)).toContain('baja de 10 a 8 sobre 10')
    await eva.click(asked, 'cancel')
    expect(challenge().hintCount).toBe(0)
  })

  test('is not met by a stop, a migration and a start', async () => {
    const [one, left] = readDraw(opened, 1)
    await eva.run(`vm detener ${one}`, `vm migrar ${one} ${left}`, `vm iniciar ${one}`)
    expect((await eva.say('aprender comprobar')).message.text).toContain(`${one} se detuvo en el camino`)
  })

  test('remembers the stop after a restart', async () => {
    await course.restart()
    expect((await eva.say('aprender comprobar')).message.text).toContain('se detuvo en el camino')
  })

  test('keeps its names after a reset, and after a visit to the guided part', async () => {
    expect((await eva.say('aprender reiniciar')).message.text).toBe(opened.message.text)
    expect((await eva.say('aprender empezar 1')).message.title).toContain('Lección 1 de 13')
    expect((await eva.say('aprender reto')).message.text).toBe(opened.message.text)
  })

  test('charges nothing for a pressed button', async () => {
    const [one, left, two, right] = readDraw(opened, 1)
    const offer = await eva.say(`mover ${one} a ${left}`)
    await eva.click(offer, offer.message.actions![0]!.id)
    await eva.run(`vm migrar ${two} ${right}`)

    const stopped = (await eva.say('vm listar')).message.table!.rows.find(
      (row) => /detenid/.test(row.join()) && !/template/.test(row.join()),
    )!
    await eva.press(await eva.say(`vm ver ${stopped[0]}`), 'Iniciar')
    expect(challenge().givenLines).toEqual([])
  })

  test('grades only the first answer, and none that is meant for the guided question', async () => {
    const question = await eva.reachQuestion()
    expect((await eva.say('aprender responder b 1')).message.title).toContain('Aprobaste la lección 1')
    expect((await eva.say('d')).message.error?.code).toBe('no-such-answer')

    const graded = await eva.press(question, findLetter(question, 'De los tres'))
    expect(graded.message.title).toBe('Reto 1: 7 de 10')
    expect(graded.message.state).toBe('ok')
    expect(graded.message.text).toContain('La respuesta correcta: Solo de')
    expect((await eva.say(findLetter(question, 'Solo de'))).message.error?.code).toBe('already-answered')
    expect((await eva.say('aprender progreso')).message.table!.rows[0]![2]).toBe('7/10')
  })

  test('is followed by a summary that names the challenges still to do, and the exam', async () => {
    const { state, text, fields } = (await eva.say('aprender siguiente')).message
    expect(state).toBe('info')
    expect(commandsIn(text)).toEqual(['/pve aprender reto 2', '/pve aprender examen'])
    expect(fields!.slice(0, 2)).toEqual([
      { name: 'Promedio actual', value: '7.0', tone: 'good' },
      { name: 'Promedio final', value: '0.6' },
    ])
  })
})

test('an open exam keeps its cluster, and takes no letter for an answer', async () => {
  const student = await graduate('guardia')
  await student.run('aprender examen')
  for (const line of ['aprender empezar 2', 'aprender siguiente', 'aprender reto 1']) {
    expect((await student.say(line)).message.error?.code, line).toBe('exam-is-open')
  }
  expect((await student.say('b')).message.error?.code).toBe('no-question')
})
