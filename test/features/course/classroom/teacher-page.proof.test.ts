import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { unzipSync } from 'fflate'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startClass } from '../../../../src/app/bot/class.ts'
import { readEnvironment } from '../../../../src/config.ts'
import type { Listing } from '../../../../src/features/course/class-list/listing.ts'
import { StudentFiles } from '../../../../src/features/course/classroom/student-files.ts'
import { readBuiltInLessons } from '../../../../src/features/course/lessons/lesson-folder.ts'
import { hasBrowser, startBrowser } from '../../../chat/web/browser.ts'
import { findFreePort } from '../../../fixtures/free-port.ts'
import { barriers } from '../../../fixtures/readable.ts'
import { TestRedis } from '../../../fixtures/test-redis.ts'
import { inWholeRun } from '../../../sample.ts'
import { finishedStudent, studentWith } from './graded-students.ts'

const lessons = readBuiltInLessons()

const laptop = { width: 1366, height: 768 }
const phone = { width: 390, height: 844 }
const longName = 'María Fernanda Peñaherrera Villavicencio'
const namesakes = ['Eva Paz (0102)', 'Eva Paz (0103)']

let testRedis: TestRedis
let running: Awaited<ReturnType<typeof startClass>>
let browser: Browser
/**
 * Each width has its own page, because headless Chromium can stop drawing after a resize, and a click waits for a
 * frame.
 */
const panels = new Map<typeof laptop, Page>()
let student: Page
const pageErrors: string[] = []

async function open(path: string, viewport: typeof laptop): Promise<Page> {
  const page = await browser.newPage({ locale: 'es-EC', timezoneId: 'America/Guayaquil', viewport })
  page.on('pageerror', ({ message }) => pageErrors.push(message))
  await page.goto(running.web + path)
  return page
}

async function openPanel(viewport: typeof laptop): Promise<Page> {
  const page = await open(`/teach?key=${running.teacherKey}`, viewport)
  await page.getByRole('button').click()
  if (viewport === phone) await page.locator('.tabs').getByText('Clase').click()
  return page
}

const measureHiddenWidth = (page: Page, selector: string): Promise<number> =>
  page.locator(selector).evaluate((box) => box.scrollWidth - box.clientWidth)

describe.skipIf(!hasBrowser)("the teacher's page with 30 students", () => {
  beforeAll(async () => {
    testRedis = await TestRedis.start()
    const files = new StudentFiles(join(testRedis.folder, 'students'), () => {})
    await files.readRecords()
    const names = [longName, ...Array.from({ length: 25 }, (_, index) => `Estudiante ${index + 1}`)]
    for (const name of names) await files.saveRecord(finishedStudent(name, lessons))

    const listed = (name: string, listing: Listing) => ({ ...studentWith(name, { results: {} }), listing })
    await files.saveRecord(listed(namesakes[0]!, { name: 'Eva Paz', idNumber: '0102' }))
    await files.saveRecord(listed(namesakes[1]!, { name: 'Eva Paz', idNumber: '0103' }))
    await files.saveRecord(listed('Ana', { name: 'Ana', idNumber: '0104' }))

    // This student's counts are wider than their columns.
    const slow = finishedStudent('Luis', lessons)
    for (const result of Object.values(slow.progress.results))
      Object.assign(result, { wrongAnswerCount: 12, activeSeconds: 9000 })
    await files.saveRecord(slow)

    const environment = readEnvironment({
      REDIS_URL: testRedis.redis.url,
      QUORUM_DATA: testRedis.folder,
      LOG_LEVEL: 'error',
    })
    const listen = { host: '127.0.0.1', port: await findFreePort() }
    running = await startClass({ environment, listen, publicUrl: `http://127.0.0.1:${listen.port}`, size: 30, lessons })
    browser = await startBrowser()

    student = await open('/join', phone)
    await student.getByLabel('Tu nombre').fill('Ana')
    await student.getByLabel('PIN').fill(running.pin)
    await student.getByRole('button', { name: 'Entrar' }).click()
    await student.getByText('Tu docente puede leer el chat de este curso.').waitFor()
    await student.getByRole('button', { name: 'Empezar el curso' }).click()

    for (const viewport of [laptop, phone]) panels.set(viewport, await openPanel(viewport))
  })

  afterAll(async () => {
    await browser?.close()
    await running?.close()
    await testRedis?.close()
    expect(pageErrors).toEqual([])
  })

  test('a laptop shows every column of the progress and of the gradebook', async () => {
    const teacher = panels.get(laptop)!
    await teacher.getByRole('row', { name: /^Ana 1\. / }).waitFor()
    expect(await measureHiddenWidth(teacher, '.progress-sheet')).toBe(0)
    expect(await barriers(teacher)).toEqual([])

    for (const name of namesakes) await teacher.getByRole('rowheader', { name: `${name} aún no entra` }).waitFor()
    expect(await teacher.getByText('aún no entra').count()).toBe(namesakes.length)

    await teacher.getByRole('button', { name: 'Notas', exact: true }).click()
    const row = teacher.getByRole('row', { name: longName })
    await row.getByRole('cell', { name: 'nota 8; pistas: 2, respuestas incorrectas: 2, minutos: 26' }).waitFor()
    const failed = row.getByRole('cell', { name: 'no aprobado: meta 3/7 (pistas: 2), pregunta 3/3' }).first()
    expect(await failed.textContent()).toBe('6✗')
    expect(await teacher.locator('.legend').textContent()).toContain('✗ no llega a la nota mínima de 7')
    expect(await row.getByRole('cell').count()).toBe(lessons.length + 4)
    expect(await measureHiddenWidth(teacher, '.grade-sheet')).toBe(0)
    expect(await barriers(teacher)).toEqual([])
  })

  test('on a phone the names stay in view while the grades scroll', async () => {
    const teacher = panels.get(phone)!
    await teacher.getByRole('button', { name: 'Notas', exact: true }).click()
    await teacher.locator('.grade-sheet').evaluate((box) => box.scrollTo(box.scrollWidth, 0))

    const name = await teacher.getByRole('button', { name: 'Ana', exact: true }).boundingBox()
    expect(name!.x).toBeGreaterThan(0)
    expect(await measureHiddenWidth(teacher, '.panel')).toBe(0)
    expect(await barriers(teacher)).toEqual([])
  })

  test("the gradebook is downloaded as a workbook in the browser's time zone", async () => {
    const teacher = panels.get(laptop)!
    await teacher.getByRole('button', { name: 'Exportar notas (.xlsx)' }).click()
    const [download] = await Promise.all([teacher.waitForEvent('download'), teacher.getByLabel('Descargar').click()])

    const texts = Buffer.from(unzipSync(await readFile(await download.path()))['xl/sharedStrings.xml']!).toString()
    expect(download.suggestedFilename()).toBe('notas.xlsx')
    expect(texts).toContain(longName)
    expect(texts).toContain('America/Guayaquil')
  })

  test.each(['Moodle', 'Canvas'])('a button asks for the export to %s', async (platform) => {
    const teacher = panels.get(laptop)!
    await teacher.getByRole('button', { name: `Exportar para ${platform}` }).click()
    await teacher.locator('.said', { hasText: `clase exportar ${platform.toLowerCase()}` }).waitFor()
  })

  test.each([laptop, ...inWholeRun(phone)])(
    "at $width px a student's chat is shown live, with nothing to click",
    async (viewport) => {
      const teacher = panels.get(viewport)!
      await teacher.getByRole('button', { name: 'Ana', exact: true }).click()
      const chat = teacher.getByRole('region', { name: 'Chat de Ana' })
      await chat
        .getByRole('heading', { name: /Por qué converger/ })
        .first()
        .waitFor()

      const line = `vm show missing${viewport.width}`
      await student.locator('.entry').fill(line)
      await student.locator('.entry').press('Enter')
      await chat.locator('.said', { hasText: line }).waitFor()

      expect(await chat.locator('.command, .actions, form, a[href^="#"]').count()).toBe(0)
      expect(await barriers(teacher)).toEqual([])
      await teacher.getByRole('button', { name: 'Volver a la clase' }).click()
    },
  )

  test.each([...inWholeRun(laptop), phone])(
    'a message from $width px is text on a phone that shows the lesson',
    async (viewport) => {
      const text = `<b>${viewport.width}</b> "ya" 'tis \`/pve learn reset\` --explain @everyone`
      await student.locator('.tabs').getByText('Lección').click()
      const teacher = panels.get(viewport)!
      await teacher.getByLabel('Mensaje para todos').fill(text)
      await teacher.getByRole('button', { name: 'Enviar a todos' }).click()

      const news = student.getByRole('complementary', { name: 'De tu docente' })
      await news.getByText(text).waitFor()
      expect(await student.locator('.quote').last().textContent()).toBe(text)
      expect(await student.locator('.quote *').count()).toBe(0)
      expect(await barriers(student)).toEqual([])

      await news.getByRole('button', { name: 'Cerrar' }).click()
      await news.waitFor({ state: 'hidden' })
    },
  )

  test('the exam is opened and closed with buttons, and its state is shown', async () => {
    const teacher = panels.get(laptop)!
    const state = teacher.locator('.panel').getByRole('status')
    await state.getByText('Cuenta el primer examen').waitFor()

    await teacher.locator('.panel').getByRole('button', { name: 'Cerrar el examen' }).click()
    await teacher.getByRole('button', { name: 'Confirmar' }).click()
    await state.getByText('El examen está cerrado').waitFor()
    expect(await teacher.locator('.panel').getByRole('button', { name: 'Cerrar el examen' }).count()).toBe(0)

    await teacher.locator('.panel').getByRole('button', { name: 'Abrir el examen' }).click()
    await state.getByText('El examen está abierto').waitFor()
  })
})
