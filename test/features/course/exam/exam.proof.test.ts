import { afterAll, beforeAll, expect, test } from 'vitest'
import { drawExamScenario, type FaultKind } from '../../../../src/features/course/exam/scenario.ts'
import { markExam } from '../../../../src/features/course/grades.ts'
import { until } from '../../../until.ts'
import { type CourseBot, startCourseBot } from '../classroom/course-bot.ts'
import { handIn, solveExam } from './card-reader.ts'
import { type Examinee, seatExaminee, textOf } from './examinee.ts'

let course: CourseBot
beforeAll(async () => {
  course = await startCourseBot()
  await course.openExam()
})
afterAll(() => course.close())

const seed = 7
const kinds: FaultKind[] = ['crashed', 'frozen', 'local-iso']
const night = drawExamScenario(seed, kinds)
const subjectOf = (wanted: FaultKind): string => night.faults.find(({ kind }) => kind === wanted)!.subjects[0]!

const crashed = subjectOf('crashed')
const frozen = subjectOf('frozen')
const withIso = subjectOf('local-iso')
const healthy = night.services.find(({ name, isCritical }) => !isCritical && name !== crashed && name !== frozen)!

async function seatInExam(user: string, language = 'en'): Promise<Examinee> {
  const student = await seatExaminee(course, user, language, seed, kinds)
  await student.say(language === 'en' ? 'learn speed 50' : 'aprender velocidad 50')
  return student
}

async function finish(student: Examinee): Promise<string> {
  const result = await student.order('learn exam finish')
  await student.leave()
  return result
}

test('the exam begins after a confirmation, and keeps the lesson', async () => {
  const student = await seatExaminee(course, 'beginner', 'en')
  await student.say('learn start 3')
  const { lessonId } = await student.progress()

  expect(await student.say('learn report frozen web2')).toContain('you have none open')
  expect(await student.say('learn exam finish')).toContain('none is open')
  expect(await student.say('learn exam')).toContain('This exam is the one that counts')
  expect((await student.progress()).exams).toBeUndefined()

  const card = await student.confirm()
  expect(card).toContain('The shop expects')
  expect(card).toContain(await student.say('learn exam'))
  expect(await student.progress()).toMatchObject({ lessonId, part: 'exam', exams: [{ hintCount: 0 }] })
  await student.leave()
})

test('a typing error in a report costs nothing, and a report can be replaced or withdrawn', async () => {
  const student = await seatInExam('typist')

  expect(await student.say('learn report frozen nobody')).toContain('This has cost you nothing')
  expect(await student.say('learn report frozen pve1')).toContain(frozen)
  expect(await student.say(`learn report frozn ${frozen}`)).toContain('frozn')
  await student.say(`learn report stopped ${frozen}`)
  await student.say(`learn report FROZEN ${frozen.toUpperCase()}`)
  await student.say(`learn report locked ${healthy.vmid}`)
  expect(await student.say(`learn report none ${healthy.name}`)).toContain(`Withdrawn: locked ${healthy.name}`)

  const result = await finish(student)
  expect(result).toContain('Exam result: 1.5 of 10')
  expect(result).not.toContain('Wrong report')
})

test('reports are limited, get no verdict before the end, and cost a point if they are wrong', async () => {
  const student = await seatInExam('guesser')

  const right = await student.say(`learn report frozen ${frozen}`)
  await student.say(`learn report none ${frozen}`)
  const wrong = await student.say(`learn report locked ${frozen}`)
  expect(wrong.replaceAll('locked', 'frozen')).toBe(right)

  const reports = [`frozen ${frozen}`, `stopped ${crashed}`, `iso ${withIso}`, 'offline pve1', 'offline pve2']
  for (const report of reports) await student.say(`learn report ${report}`)
  expect(await student.say('learn report offline pve3')).toContain('5 reports already')

  expect(await student.order('learn exam finish')).toContain('Wrong report: «offline pve2» (−1).')
  expect(markExam(await student.progress())).toMatchObject({ grade: 2.5, wrongAnswerCount: 2 })
  await student.leave()
})

test('a true report costs nothing and pushes out no right one, in whatever words it is typed', async () => {
  const student = await seatInExam('truthful', 'es')
  await student.say(`aprender reportar ${crashed} apagada`)
  await student.say(`aprender reportar sin ha ${crashed}`)

  const result = await student.order('aprender examen entregar')

  expect(result).toMatch(/1\.5 de 10\nNo aprobado.+«sin-ha \w+» es cierto/s)
  expect((await student.web.get('classroom/lab')).course.lesson).toMatchObject({ isPassed: false, isFailed: true })
  await student.leave()
})

test('what can cost points names its price before it is confirmed, and only in the exam', async () => {
  const student = await seatInExam('prover')
  const { name, node } = night.services.find((service) => service.isCritical && service.name !== withIso)!
  const others = night.services.map((service) => service.name).join()

  async function askAndCancel(line: string) {
    const question = await student.say(line)
    await student.say('no')
    return question
  }

  expect(await askAndCancel(`drill run ${node} kind:power accept:${others}`)).toContain('with two VMs that is 3')
  expect(await askAndCancel(`vm reboot ${name}`)).toContain('without need costs 1 point')
  expect(await askAndCancel(`vm delete ${crashed}`)).toContain('costs 2 points')
  expect(await student.say(`vm resume ${frozen}`)).not.toContain('In the exam')
  expect((await student.web.get('classroom/lab')).course.lesson.cutWarning).toContain('that is 3')

  await student.order('learn exam finish')
  expect(await student.say(`vm reboot ${name}`)).not.toContain('In the exam')
  await student.leave()
})

test("a pasted block runs in order in a student's own cluster", async () => {
  const student = await seatInExam('paster')
  await student.say(`/pve vm start ${crashed}\n/pve vm stop ${crashed}`)
  const { message } = await student.web.card(({ message }) => message.state === 'waiting' && !!message.request)
  expect(message.title).toMatch(new RegExp(`^Stop .*${crashed}`))
  await student.leave()
})

test('the replacement of an OSD that `ceph status` offers can be finished, and repairs a pulled disk', async () => {
  const student = await seatExaminee(course, 'swapper', 'es', seed, ['pulled-disk'])
  await student.say('aprender velocidad 50')
  const [, osd, node] = /OSD caídos\W+osd\.(\d+) \((\w+)\)/.exec(await student.say('ceph estado'))!
  await student.say(`aprender reportar disco-ceph ${node}`)
  const question = await student.web.say(`ceph osd reemplazar ${osd}`)
  const confirm = question.message.actions![0]!
  await student.web.post('actions', { messageId: question.id, actionId: confirm.id, plan: confirm.plan })

  const swap = await student.web.card(({ message }) => message.title.startsWith('Cambia ahora el disco'))
  expect(swap.message.text).toContain('aprender reconectar')
  expect(await student.say('aprender reconectar')).toContain('disco nuevo')
  await student.web.card(({ id, message }) => id === question.id && message.state === 'ok')

  expect(await handIn(student)).toContain('Encontradas: 1 de 1. Reparadas: 1 de 1. Daños: 0.')
  await student.leave()
})

test('repairs without reports stay under 3', async () => {
  const student = await seatInExam('silent')
  const card = await student.web.say(`vm show ${frozen}`)
  await student.web.click(card, card.message.actions!.find(({ line }) => line?.startsWith('vm resume'))!.id)
  await student.order(`vm start ${crashed}`)
  await student.order(`vm cdrom ${withIso} eject`)

  const result = await finish(student)

  expect(result).toContain('Exam result: 2.5 of 10')
})

test('deleting a faulty guest is no repair, and a needless stop or a deleted backup is damage', async () => {
  const student = await seatInExam('vandal')
  const backups = await student.say('storage contents NASAccess')
  await student.order(`storage delete ${new RegExp(`\\S+qemu-${night.services[0]!.vmid}-\\S+`).exec(backups)}`)
  await student.order(`vm delete ${crashed}`)
  await student.order(`vm stop ${healthy.name}`)
  await student.order(`vm start ${healthy.name}`)

  const result = await finish(student)

  expect(result).toContain('Found: 0 of 3. Repaired: 0 of 3. Broken: 3.')
  expect(result).toContain(`${crashed} was deleted or overwritten (−2)`)
  expect(result).toContain(`the nightly backup of ${night.services[0]!.name} was deleted (−2)`)
  expect(result).toContain(`${healthy.name} was stopped or restarted without need (−1)`)
})

test('a frozen guest may be repaired by a stop and a start', async () => {
  const student = await seatInExam('restarter')
  await student.order(`vm stop ${frozen}`)
  await student.order(`vm start ${frozen}`)

  expect(await finish(student)).toContain('Repaired: 1 of 3. Broken: 0.')
})

test('an exam can be handed in while all nodes are off', async () => {
  const student = await seatInExam('blackout')
  for (const node of ['pve1', 'pve2', 'pve3']) await student.order(`learn cut ${node}`)

  const result = await finish(student)

  expect(result).toContain('Exam result: 0 of 10')
  expect(result).toContain('pve2 was left offline')
})

test('an exam can be handed in with its quorum still lost, which is no damage', async () => {
  const student = await seatExaminee(course, 'quitter', 'en', seed, ['lost-quorum', 'local-iso', 'not-in-ha'])
  await student.say('learn report quorum pve3')

  expect(await finish(student)).toContain('Found: 1 of 3. Repaired: 0 of 3. Broken: 0.')
})

test('a later exam is practice, and the first grade stays', async () => {
  const student = await seatInExam('repeater')
  await student.say(`learn report frozen ${frozen}`)
  const result = await student.order('learn exam finish')
  expect(result).toContain(await student.say('learn exam result'))

  expect(await student.say('learn exam')).toContain('Your grade stays 1.5 of 10')
  await student.confirm()
  expect(await student.order('learn exam finish')).toMatch(/Practice result: 0 of 10.+counts stays 1\.5 of 10/s)
  expect(await student.say('learn exam result')).toMatch(/^Exam result: 1\.5 of 10/)
  expect(await student.say('learn exam practice')).toMatch(/^Practice result: 0 of 10/)
  expect(markExam(await student.progress())?.grade).toBe(1.5)
  await student.leave()
})

test('a hint points to a fault that is not reported, and costs a point', async () => {
  const student = await seatInExam('asker')
  await student.say(`learn report frozen ${frozen}`)
  await student.say(`learn report stopped ${crashed}`)

  expect(await student.say('learn hint')).toContain('It costs 1 of your 10 points')
  expect(await student.confirm()).toContain(`Would ${withIso} survive`)
  expect(await student.say('learn check')).toContain('Hints: 1')
  expect(await finish(student)).toContain('Exam result: 2 of 10')
})

test('a reset brings the same faults back, and keeps reports and damage', async () => {
  const student = await seatInExam('resetter', 'es')
  await student.say(`aprender reportar congelada ${frozen}`)
  await student.order(`vm reanudar ${frozen}`)
  await student.order(`vm detener ${healthy.name}`)

  expect(await student.order('aprender reiniciar')).toContain('las mismas tres fallas')
  expect(await student.say(`vm ver ${frozen}`)).toContain('congelada')
  expect(await student.say('aprender comprobar')).toContain(`congelada ${frozen}`)

  await solveExam(student)
  const result = await handIn(student)
  expect(result).toContain('Resultado del examen: 8 de 10')
  expect(result).toContain(`${healthy.name} quedó detenida`)
  await student.leave()
})

test('a restart of the process keeps the exam, its reports and its repairs', async () => {
  const student = await seatInExam('survivor', 'es')
  const card = await student.say('aprender examen')
  await student.say(`aprender reportar detenida ${crashed}`)
  await student.order(`vm iniciar ${crashed}`)

  await course.restart()

  await until(async () => (await student.web.cards()).map(textOf).includes(card), 'the chat of before')
  expect(await student.say('aprender examen')).toBe(card)
  await solveExam(student)
  expect(await handIn(student)).toContain('Resultado del examen: 10 de 10')
})
