import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { startClass } from '../../../../src/app/bot/class.ts'
import { loadLessons } from '../../../../src/app/classroom/load-lessons.ts'
import { readEnvironment } from '../../../../src/config.ts'
import { hasBrowser, startBrowser } from '../../../chat/web/browser.ts'
import { findFreePort } from '../../../fixtures/free-port.ts'
import { barriers } from '../../../fixtures/readable.ts'
import { TestRedis } from '../../../fixtures/test-redis.ts'
import { inWholeRun } from '../../../sample.ts'
import { solutions } from '../challenge-solutions.ts'

const markup = '<img src=x onerror="document.title=1">'

let testRedis: TestRedis
let running: Awaited<ReturnType<typeof startClass>>
let browser: Browser

const laptop = { name: 'Ana', width: 1366, height: 768 }
const screens = [...inWholeRun(laptop), { name: 'Eva', width: 390, height: 844 }]

async function enter({ name, ...viewport }: (typeof screens)[number], suffix: string) {
  const page = await browser.newPage({ locale: 'es-EC', viewport })
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  onTestFinished(async () => {
    await page.close()
    expect(errors).toEqual([])
  })

  await page.goto(`${running.web}/join`)
  await page.getByLabel('Tu nombre').fill(`${name} ${suffix}`)
  await page.getByLabel('PIN').fill(running.pin)
  await page.getByRole('button', { name: 'Entrar' }).click()
  await page.getByRole('button', { name: 'Empezar el curso' }).waitFor()
  return page
}

/** A phone shows one tab at a time. */
async function show(page: Page, tab: 'Chat' | 'Lección' | 'Clúster'): Promise<void> {
  if (page.viewportSize()!.width < 760) await page.locator('.tabs').getByText(tab).click()
}

const findCard = (page: Page, title: string | RegExp): Locator =>
  page.locator('.card', { has: page.getByRole('heading', { name: title }) }).last()

async function type(page: Page, line: string, title: string | RegExp): Promise<Locator> {
  await show(page, 'Chat')
  await page.locator('.entry').fill(line)
  await page.locator('.entry').press('Enter')
  await findCard(page, title).waitFor()
  return findCard(page, title)
}

/** Types a command that starts a job about a guest, and waits for its success. */
async function order(page: Page, line: string, guest: string): Promise<void> {
  await type(page, line, guest)
  await page.locator('.card.state-ok h2', { hasText: guest }).waitFor()
}

async function expectReadable(page: Page): Promise<void> {
  expect(await barriers(page)).toEqual([])
  expect(await page.evaluate('document.body.scrollWidth')).toBe(page.viewportSize()!.width)
}

describe.skipIf(!hasBrowser)("a student's page", () => {
  beforeAll(async () => {
    testRedis = await TestRedis.start()
    const folder = join(testRedis.folder, 'lessons')
    mkdirSync(folder)
    const example = readFileSync('examples/lessons/instantaneas.yaml', 'utf8')
    writeFileSync(join(folder, 'a.yaml'), example.replace('Una actualización', `${markup} Una actualización`))

    const environment = readEnvironment({
      REDIS_URL: testRedis.redis.url,
      QUORUM_DATA: testRedis.folder,
      LOG_LEVEL: 'error',
    })
    const listen = { host: '127.0.0.1', port: await findFreePort() }
    const { lessons } = await loadLessons(folder)
    running = await startClass({ environment, listen, publicUrl: `http://127.0.0.1:${listen.port}`, size: 30, lessons })
    await running.registry!.exam.open({ teacher: 'web:teacher', once: 'open-exam' })
    browser = await startBrowser()
  })

  afterAll(async () => {
    await browser?.close()
    await running?.close()
    await testRedis?.close()
  })

  test.for(screens)(
    '$width px wide shows a lesson once, with its picture, and grades its challenge',
    async (screen) => {
      const page = await enter(screen, 'Lección')
      const lesson = await type(page, 'aprender empezar', /Lección 1 de \d+/)
      await page.locator('.panel h2', { hasText: 'Por qué converger' }).waitFor({ state: 'attached' })
      expect(await page.getByText('Una tienda pequeña').filter({ visible: true }).count()).toBe(1)
      expect(await lesson.getByRole('img', { name: /web1/ }).isVisible()).toBe(true)
      await expectReadable(page)

      await type(page, 'aprender velocidad 20', '×20')
      const offer = await type(page, 'enciende db1', /¿.*db1/)
      await offer.getByRole('button', { name: 'Ejecutar' }).last().click()
      await page.locator('.thread > .card.state-ok h2', { hasText: 'db1' }).waitFor()
      expect(await page.locator('.card h2', { hasText: 'db1' }).count()).toBe(1)
      await order(page, 'vm migrar web1 pve2', 'web1')
      await (await type(page, 'listo', 'Tarea cumplida')).getByRole('button', { name: 'B', exact: true }).click()
      const passed = findCard(page, 'Aprobaste la lección 1')
      await passed.getByText(/qm migrate 100 pve2/).waitFor()
      await expectReadable(page)

      await passed.getByRole('button', { name: 'Reto', exact: true }).click()
      const goal = await findCard(page, 'Reto 1:').locator('.text').textContent()
      const [, one, left, two, right] = solutions[0]!.goal.exec(goal!)!
      await show(page, 'Lección')
      await page.locator('.panel').getByText(`Lleva ${one}`).waitFor()
      await expectReadable(page)

      await type(page, 'aprender velocidad 30', '×30')
      await order(page, `vm migrar ${one} ${left}`, one!)
      await order(page, `vm migrar ${two} ${right}`, two!)
      const { guests } = await (await page.request.get(`${running.web}/api/classroom/lab`)).json()
      const idle = guests.find(({ name }: { name: string }) => ![one, two, 'debian-12-template'].includes(name)).name
      await order(page, `vm iniciar ${idle}`, idle)

      const question = await type(page, 'listo', 'Meta cumplida')
      const letter = /^(\w)\) Solo de/m.exec(await question.locator('.text').innerText())![1]!
      await question.getByRole('button', { name: letter, exact: true }).click()
      await findCard(page, 'Reto 1: 10 de 10').waitFor()
      await page.locator('.passed', { hasText: 'Aprobada' }).waitFor({ state: 'attached' })
      await (await type(page, 'aprender progreso', 'lecciones aprobadas')).getByText('10/10').waitFor()
      await expectReadable(page)
    },
  )

  test.for(screens)(
    '$width px wide keeps an exam through a reload, asks before a cut, and fails it',
    async (screen) => {
      const page = await enter(screen, 'Examen')
      await (await type(page, 'examen', 'Empezar el examen')).getByRole('button', { name: 'Confirmar' }).click()
      const exam = findCard(page, 'Examen: una noche de guardia')
      const [, vm] = /sin bloqueos: (\w+)/.exec((await exam.locator('.text').first().textContent())!)!
      await expectReadable(page)
      await type(page, `aprender reportar congelada ${vm}`, 'Anotado')

      await page.reload()
      await show(page, 'Lección')
      await page.locator('.panel').getByText(vm!).first().waitFor()
      await expectReadable(page)

      await show(page, 'Clúster')
      const cutPower = page.getByRole('button', { name: /: Cortar energía$/ }).first()
      const question = page.getByRole('group', { name: (await cutPower.getAttribute('aria-label'))! })

      // The cut does not reach the cluster, which could not be read and handed in right after one.
      const changes: string[] = []
      await page.route(/\/lab\/nodes\//, (route) => {
        changes.push(route.request().postData()!)
        return route.fulfill({ json: {} })
      })

      await cutPower.click()
      expect(await question.getByRole('alert').textContent()).toMatch(/punto/)
      await question.getByRole('button', { name: 'Cancelar' }).click()
      await question.waitFor({ state: 'hidden' })
      expect(changes).toEqual([])

      await cutPower.click()
      await Promise.all([
        page.waitForResponse(/\/lab\/nodes\//),
        question.getByRole('button', { name: 'Cortar energía de todos modos' }).click(),
      ])
      expect(changes).toEqual([expect.stringContaining('"power":"off"')])

      await show(page, 'Lección')
      await page.locator('.panel').getByRole('button', { name: 'Entregar', exact: true }).click()
      await show(page, 'Chat')
      await page.getByRole('button', { name: 'Confirmar' }).click()
      await findCard(page, /Resultado del examen: [\d.,]+ de 10/)
        .getByText(/Encontradas: [01] de 3/)
        .waitFor()
      await expectReadable(page)

      await show(page, 'Lección')
      await page.locator('.not-passed', { hasText: 'No aprobada' }).waitFor()
      expect(await page.locator('.passed').count()).toBe(0)
      await expectReadable(page)
    },
  )

  test("shows the Markdown of a teacher's lesson, and its HTML as text", async () => {
    const page = await enter(laptop, 'Propia')
    await type(page, 'aprender empezar 14', 'Lección 14: Un camino de vuelta')
    await page.locator('.panel strong', { hasText: 'snapshot' }).waitFor()
    expect(await page.locator('.panel').innerText()).toContain(markup)
    expect(await page.locator('.panel img, .card img').count()).toBe(0)
    await expectReadable(page)
  })
})
