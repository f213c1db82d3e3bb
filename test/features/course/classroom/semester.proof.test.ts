/**
 * A semester in Spanish, with the real program. Everything is typed and pressed in a browser: the student has a phone.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ListedMessage } from '../../../../src/core/message.ts'
import { ended } from '../../../bench/installation.ts'
import { hasBrowser, startBrowser } from '../../../chat/web/browser.ts'
import { childEnv } from '../../../fixtures/child-env.ts'
import { findFreePort } from '../../../fixtures/free-port.ts'
import { program as programFolder } from '../../../fixtures/test-installation.ts'
import { until } from '../../../until.ts'
import { sampleListPath } from '../class-list/lists.ts'
import { type ExamChat, handIn, solveExam } from '../exam/card-reader.ts'
import { textOf } from '../exam/examinee.ts'

let program: ChildProcess
let browser: Browser
let folder: string
let url: string
let teacher: Page
let ana: Page

async function startProgram(...options: string[]): Promise<string> {
  const args = [
    `${programFolder}/src/cli.js`,
    'class',
    '--address',
    '127.0.0.1',
    '--port',
    new URL(url).port,
    '--language',
    'es',
  ]
  const env = { ...childEnv, PATH: process.env.PATH, QUORUM_DATA: folder }
  program = spawn(process.execPath, [...args, ...options], { env, stdio: ['ignore', 'pipe', 'inherit'] })

  let printed = ''
  program.stdout!.on('data', (text) => {
    printed += text
  })
  return until(() => printed.includes('clase examen') && printed, 'the class')
}

async function enterAsTeacher(printed: string): Promise<void> {
  await teacher.goto(/\S+teach\?\S+/.exec(printed)![0])
  await teacher.getByRole('button').click()
  await teacher.getByRole('rowheader', { name: 'Ana Pérez Mora' }).waitFor()
}

/** Types and presses in the page. It reads the cards as the page gets them, so that a table keeps its rows. */
function chatIn(page: Page, channel?: string): ExamChat {
  let lastId: string

  async function readCards(): Promise<ListedMessage[]> {
    channel ??= (await (await page.request.get(`${url}/api/classroom`)).json()).channel
    const { messages } = await (await page.request.get(`${url}/api/messages?channel=${channel}`)).json()
    return messages.filter(({ id }: ListedMessage) => id.startsWith('c-'))
  }

  async function waitForCard(fits: (card: ListedMessage) => boolean): Promise<string> {
    const isOver = ({ message }: ListedMessage) => message.state !== 'queued' && message.state !== 'running'
    const card = await until(async () => (await readCards()).find((one) => fits(one) && isOver(one)), 'the answer')
    lastId = card.id
    return textOf(card)
  }

  return {
    async say(line) {
      const before = new Set((await readCards()).map(({ id }) => id))
      await page.locator('.entry').fill(line)
      await page.locator('.entry').press('Enter')
      return waitForCard(({ id }) => !before.has(id))
    },
    async confirm() {
      await page.locator(`[data-id="${lastId}"]`).getByRole('button', { name: 'Confirmar' }).click()
      return waitForCard(({ id, message }) => id === lastId && message.state !== 'waiting')
    },
  }
}

const showTab = (name: 'Chat' | 'Lección'): Promise<void> => ana.locator('.tabs').getByText(name).click()

async function exportFor(platform: 'Moodle' | 'Canvas'): Promise<Record<string, string>[]> {
  await teacher.getByRole('button', { name: `Exportar para ${platform}` }).click()
  const card = teacher.locator('.card', { has: teacher.getByRole('heading', { name: platform }) }).last()
  const [download] = await Promise.all([teacher.waitForEvent('download'), card.getByLabel('Descargar').click()])
  return parse(await readFile(await download.path()), { bom: true, columns: true })
}

describe.skipIf(!hasBrowser)('a semester', () => {
  let student: ExamChat

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'quorum-semester-'))
    url = `http://127.0.0.1:${await findFreePort()}`
    browser = await startBrowser()
    teacher = await browser.newPage({ locale: 'es-EC', viewport: { width: 1366, height: 768 } })
    ana = await browser.newPage({ locale: 'es-EC', viewport: { width: 390, height: 844 } })
    student = chatIn(ana)
  })

  afterAll(async () => {
    await browser?.close()
    await ended(program)
    await rm(folder, { recursive: true, force: true, maxRetries: 3 })
  })

  async function order(line: string): Promise<string> {
    const card = await student.say(line)
    return card.includes('para confirmar') ? student.confirm() : card
  }

  test('a list is loaded, and a student on it joins', async () => {
    const printed = await startProgram('--roster', sampleListPath)
    expect(printed).toContain('El examen está cerrado')
    await enterAsTeacher(printed)

    await ana.goto(`${url}/join`)
    await ana.getByLabel('Tu nombre').fill('perez mora ana')
    await ana.getByLabel('PIN').fill(/PIN +(\d+)/.exec(printed)![1]!)
    await ana.getByRole('button', { name: 'Entrar' }).click()
    await ana.getByRole('button', { name: 'Empezar el curso' }).waitFor()
    await showTab('Chat')
  })

  test('her curiosity on the first day is only practice', async () => {
    await order('examen')
    expect(await handIn(student)).toMatch(/^Resultado de la práctica: 0 de 10.+todavía no tienes nota/s)
  })

  test('she learns to find faults', async () => {
    expect(await student.say('aprender empezar 14')).toContain('Encontrar fallas')
    await student.say('aprender velocidad 50')
    expect(await student.say('salud')).toMatch(/103 \(wiki1\).*bloque/)
    await ana.getByRole('button', { name: /Desbloquear/ }).waitFor()
    expect(await student.say('porqué mail1')).toContain('vm nic cambiar')

    const repairs = [
      'vm desbloquear wiki1',
      'ha grupo ajustar db restringido:no',
      'vm reanudar web1',
      'vm nic cambiar mail1 conectada:sí',
      'almacenamiento actualizar NASAccess desactivado:no',
      'aprender reconectar',
    ]
    for (const line of repairs) await order(line)

    await until(async () => (await student.say('listo')).includes('Tarea cumplida'), 'the task to be done')
    expect(await student.say('c')).toContain('Aprobaste la lección 14')
  })

  test('she fails the exam, which the teacher opens and closes', async () => {
    await teacher.getByRole('button', { name: 'Abrir el examen' }).click()
    await ana.getByRole('heading', { name: 'Examen abierto por tu docente' }).first().waitFor()
    expect(await student.say('examen')).toContain('Este examen es el que cuenta')
    await student.confirm()

    await teacher.getByRole('button', { name: 'Cerrar el examen' }).click()
    await teacher.getByRole('button', { name: 'Confirmar' }).click()

    await ana.getByRole('heading', { name: 'Resultado del examen: 0 de 10' }).waitFor()
    await showTab('Lección')
    await ana.locator('.not-passed', { hasText: 'No aprobada' }).waitFor()
    await showTab('Chat')
  })

  test('she retakes it and passes', async () => {
    expect(await chatIn(teacher, 'class').say('clase examen repetir Ana Perez')).toContain('reemplazará el 0 de 10')

    await solveExam(student)

    expect(await handIn(student)).toMatch(/^Resultado del examen: 10 de 10\nAprobado/)
    await showTab('Lección')
    await ana.locator('.passed', { hasText: 'Aprobada' }).waitFor()
  })

  test('after a restart, the grade is explained, and both exports have it under her identifier', async () => {
    await ended(program)
    await enterAsTeacher(await startProgram())

    expect(await chatIn(teacher, 'class').say('clase notas 0102345678')).toMatch(
      /Resultado del examen: 10 de 10.+Reemplaza estas notas anteriores: 0/s,
    )

    const moodle = await exportFor('Moodle')
    expect(moodle.map((row) => [row['Número de ID'], row['Examen (Quorum)']])).toEqual([
      ['0102345678', '10'],
      ['0103456789', ''],
      ['0104567890', ''],
      ['1712345678', ''],
    ])
    const canvas = await exportFor('Canvas')
    expect(canvas.find((row) => row['SIS User ID'] === '0102345678')).toMatchObject({ 'Examen (Quorum)': '10' })
  })
})
