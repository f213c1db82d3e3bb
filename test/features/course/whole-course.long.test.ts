import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ListedMessage } from '../../../src/core/message.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { type CourseBot, startCourseBot } from './classroom/course-bot.ts'
import { buttonOf, commandsIn, reader } from './reader.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
})
afterAll(() => course.close())

const readers = [
  {
    language: 'es',
    hello: 'hola',
    check: 'Comprobar',
    hint: 'Pista',
    next: 'Siguiente lección',
    end: 'Aprobaste la parte guiada de las 13 lecciones',
  },
  ...inWholeRun({
    language: 'en',
    hello: 'hello',
    check: 'Check',
    hint: 'Hint',
    next: 'Next lesson',
    end: 'You have passed the guided part of all 13 lessons',
  }),
]

/** A regular run passes one lesson of each kind: on a cluster, on separate hosts, and with a lost node. */
const lessonNumbers = isWholeRun ? [...Array.from({ length: 12 }, (_, index) => index + 1), 14] : [1, 5, 6]

describe.each(readers)('a student who knows only what the cards say ($language)', (strings) => {
  // The browser is English in both cases, so Spanish has to follow from what is typed.
  const student = () => reader(course.student(`student-${strings.language}`, 'en'))
  const press = (card: ListedMessage, label: string) => student().press(card, label)
  const listSteps = ({ message }: ListedMessage) => commandsIn(message.text!.match(/^\d\. .*/gm)?.join('\n'))
  let shown: ListedMessage
  afterAll(() => course.remove(`student-${strings.language}`))

  /** Follows the steps, and then the last hint until it has nothing more to type. */
  async function doTask(lesson: ListedMessage) {
    await student().run(...listSteps(lesson))
    await press(lesson, strings.hint)
    for (let round = 0; round < 3; round++) await student().run(...listSteps(await press(lesson, strings.hint)))
    return student().reachQuestion()
  }

  async function pass(lesson: ListedMessage) {
    const { message: untouched } = await press(lesson, strings.check)
    expect(untouched.state, untouched.title).toBe('warning')
    let card = await doTask(lesson)
    for (const letter of ['A', 'B', 'C']) if (buttonOf(card, letter)) card = await press(card, letter)
    expect(card.message.text).toMatch(/```\n(?:qm|pct|pve\w+|ha-manager) .*Cli(?:ck|c)s: /s)
    return press(card, strings.next)
  }

  test('finds the course by saying hello', async () => {
    const greeting = await course.student(`student-${strings.language}`, 'en', 'general').say(strings.hello)
    shown = await student().say(commandsIn(greeting.message.text)[0]!)
    expect(shown.message.title).toMatch(/ 1 (?:of|de) 13/)
  })

  test.each(lessonNumbers)('passes lesson %i', async (number) => {
    if (!isWholeRun && number === 5) shown = await student().say(`aprender empezar ${number}`)
    expect(shown.message.title).toMatch(new RegExp(` ${number}(?: of 13| de 13)?:`))
    shown = await pass(shown)
  })

  test.runIf(isWholeRun)('is told that the course is complete, and that the exam follows', () => {
    expect(shown.message.title).toBe(strings.end)
    expect(shown.message.text).toMatch(/`\/pve (?:learn exam|aprender examen)`/)
  })

  test.runIf(isWholeRun)('passes the optional lesson that the last card offers', async () => {
    const offer = commandsIn(shown.message.text).find((line) => line.endsWith(' 13'))
    const end = await pass(await student().say(offer!))
    expect(end.message.table!.rows.map(([, state]) => state!.at(0))).toEqual(Array(14).fill('✅'))
  })
})

describe.runIf(isWholeRun)('other right ways, through the chat', () => {
  const luis = () => course.student('luis', 'es')
  const passes = () => reader(luis()).reachQuestion()

  async function type(...lines: string[]) {
    for (const line of lines) {
      let card = await luis().say(line)
      if (card.message.state === 'waiting') card = await luis().click(card, 'confirm')
      expect(card.message.error, line).toBeUndefined()
    }
  }

  test.each([
    [1, ['vm start 101', 'node drain pve1']],
    [5, ['cluster create oficina', 'cluster join pve3', 'cluster join pve2']],
    [6, ['node shutdown pve2', 'vm start db1']],
    [9, ['vm create web7 template:debian-12-template', 'ct create wiki ubuntu-24.04']],
    [10, ['vm cdrom web1 eject', 'ha add web1', 'ha prefer grupoHA pve1:9 pve3:5 pve2:1 guests:web1']],
    [13, ['ceph setup disks:sdb', 'vm disk move web1 scsi0 ceph', 'learn cut pve3 disk', 'ceph osd replace 2']],
    [12, ['node wake pve3', 'node wake pve2', 'vm start db1']],
  ])('lesson %i: %j', async (number, lines) => {
    await type(`learn start ${number}`, 'learn reset', 'learn speed 20', ...lines)
    await passes()
  })

  test('lesson 6: the check asks the majority when the first node has lost its network', async () => {
    await type('learn start 6', 'learn speed 20', 'vm migrate db1 pve3', 'learn cut pve1 network')
    await luis().card(({ message }) => message.incident && message.title.includes('pve1'))
    await type('vm start db1')
    await passes()
  })

  test('lesson 11: the power is cut by hand instead of by a drill', async () => {
    await type('learn start 11', 'learn speed 20', 'drill run pve1', 'learn cut pve1')
    await passes()
  })
})
