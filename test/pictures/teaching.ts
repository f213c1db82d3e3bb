/**
 * Takes the documentation's screenshots of the classroom mode: a student's page on a laptop and on a phone, and the
 * teacher's page.
 *
 * The student Ana joins and works as a real student would. Her classmates' grades are sample records that we store
 * before the class starts.
 */

import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { startClass } from '../../src/app/bot/class.ts'
import { teacherStrings } from '../../src/chat/web/page/course/teacher-texts.ts'
import { readEnvironment } from '../../src/config.ts'
import { StudentFiles } from '../../src/features/course/classroom/student-files.ts'
import { readBuiltInLessons } from '../../src/features/course/lessons/lesson-folder.ts'
import { finishedStudent, gradedResult, studentWith } from '../features/course/classroom/graded-students.ts'
import { findFreePort } from '../fixtures/free-port.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { type Studio, send, waitForCard } from './studio.ts'

const texts = {
  en: {
    name: 'Your name',
    start: 'learn start 6',
    lesson: /^Lesson 6 .*Quorum/,
    cut: 'learn cut pve3',
    incident: /^Node pve3 offline/,
    classCut: 'class cut pve2',
    classCutPlan: /^Cut the power of pve2/,
  },
  es: {
    name: 'Tu nombre',
    start: 'aprender empezar 6',
    lesson: /^Lección 6 .*[Qq]uórum/,
    cut: 'aprender cortar pve3',
    incident: /^Nodo pve3 fuera de línea/,
    classCut: 'clase cortar pve2',
    classCutPlan: /^Cortar .*pve2/,
  },
}

const laptop = { width: 1366, height: 768 }
const phone = { width: 360, height: 720 }
const gradedLessonCounts = { Carla: 6, Diego: 4, Elena: 8 }

export async function takeClass(studio: Studio): Promise<void> {
  const strings = texts[studio.language]
  const { web, pin, teacherKey } = await startSampleClass(studio)

  const student = await studio.open(`${web}/join`, laptop)
  await student.getByLabel(strings.name).fill('Ana')
  await student.getByLabel('PIN').fill(pin)
  await student.getByLabel('PIN').press('Enter')
  await student.locator('.panel .button').first().waitFor()

  await send(student, strings.start)
  await waitForCard(student, 'info', strings.lesson)
  await send(student, strings.cut)
  await waitForCard(student, 'failed', strings.incident)
  await student.locator('[data-node=pve3].state-failed').waitFor()
  await studio.savePng('teaching-student', await student.screenshot())
  await studio.savePng('teaching-phone', ...(await takeTabs(student)))

  const teacher = await studio.open(`${web}/teach?key=${teacherKey}`, { ...laptop, height: 900 })
  await teacher.getByRole('button').click()
  await teacher.getByRole('button', { name: teacherStrings[studio.language].gradebook, exact: true }).click()
  await teacher.locator('.grade-sheet').waitFor()
  await send(teacher, strings.classCut)
  await waitForCard(teacher, 'waiting', strings.classCutPlan)
  await studio.savePng('teaching-teacher', await teacher.screenshot())
}

async function startSampleClass(studio: Studio): ReturnType<typeof startClass> {
  const testRedis = await TestRedis.start()
  studio.onClose(() => testRedis.close())

  const lessons = readBuiltInLessons()
  const files = new StudentFiles(join(testRedis.folder, 'students'), () => {})
  await files.readRecords()
  const gradedLessons = lessons.filter(({ drawChallenge }) => drawChallenge)
  await files.saveRecord(finishedStudent('Bruno', gradedLessons))
  for (const [name, count] of Object.entries(gradedLessonCounts)) {
    const results = lessons.slice(0, count).map(({ id }, index) => [id, gradedResult((index + count) % 3, 12 + index)])
    await files.saveRecord(studentWith(name, { lessonId: lessons[count]!.id, results: Object.fromEntries(results) }))
  }

  const environment = readEnvironment({
    REDIS_URL: testRedis.redis.url,
    QUORUM_DATA: testRedis.folder,
    LOG_LEVEL: 'error',
  })
  const listen = { host: '127.0.0.1', port: await findFreePort() }
  const publicUrl = `http://${listen.host}:${listen.port}`
  const running = await startClass({ environment, listen, publicUrl, size: 30, lessons })
  studio.onClose(() => running.close())
  return running
}

/** Switches to a phone-sized window and returns a screenshot of each tab. */
async function takeTabs(page: Page): Promise<Buffer[]> {
  await page.setViewportSize(phone)

  const screenshots: Buffer[] = []
  for (const tab of await page.locator('.tabs a').all()) {
    await tab.click()
    await tab.and(page.locator('[aria-current]')).waitFor()
    screenshots.push(await page.screenshot())
  }
  return screenshots
}
