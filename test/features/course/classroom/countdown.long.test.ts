import { expect, onTestFinished, test } from 'vitest'
import { startCourseBot } from './course-bot.ts'

test('an unanswered cut goes ahead, also after a restart, and an answered one does nothing more', async () => {
  const course = await startCourseBot({ classroom: { students: ['web:*'], teachers: [], size: 5 } })
  onTestFinished(course.close)
  const teacher = course.student('admin', 'en', 'class')
  const ana = course.student('ana')
  const readPower = async () => (await ana.sim()).cluster.nodes.map(({ power }) => power)
  await ana.say('learn start')

  await teacher.click(await teacher.say('class cut pve1'), 'cancel')
  await teacher.click(await teacher.say('class cut pve2 network'), 'confirm')
  const question = await teacher.say('class cut pve3')
  expect(question.message).toMatchObject({
    state: 'waiting',
    text: 'Nothing has been done yet. This goes ahead in 30 s unless you cancel it.',
    actions: [{ id: 'confirm' }, { id: 'cancel' }],
  })
  expect(await readPower()).toEqual(['on', 'on', 'on'])

  await course.restart()
  const end = await teacher.card(({ id, message }) => id === question.id && message.state === 'ok')

  expect(await readPower()).toEqual(['on', 'on', 'off'])
  expect(JSON.stringify(end.message)).not.toMatch(/confirmed/i)
  expect((await teacher.cards()).map(({ message }) => message.state)).toEqual(['warning', 'ok', 'ok'])
})
