/** Follows the lab's tour on a phone, by clicks alone. `TOUR_PICTURES=FOLDER` saves a screenshot before each click. */
import type { Page } from 'playwright-core'
import { describe, expect, type TestContext, test } from 'vitest'
import type { LabState } from '../../../src/simulator/lab-state.ts'
import { hasBrowser, pasteAndSend, startBrowser } from '../../chat/web/browser.ts'
import { readTours, startLab, typeLine } from '../../fixtures/lab-tour.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { pasteReadme, type Reader } from './readme-blocks.ts'

const texts = {
  en: {
    decision: /^(Confirm|Start drill|Approve)$/,
    approveNow: 'You are speaking as operator',
    passed: /^Drill passed: .*web1/,
    powerOn: 'Power on pve3',
    finished: 'That was the tour',
  },
  es: {
    decision: /^(Confirmar|Iniciar simulacro|Aprobar)$/,
    approveNow: 'Estás hablando como operator',
    passed: /^Simulacro superado: .*web1/,
    powerOn: 'Encender pve3',
    finished: 'Ese fue el recorrido',
  },
}
type Language = keyof typeof texts

async function openLab(scenario: string, locale: Language, { onTestFinished }: TestContext) {
  const [chat, browser] = await Promise.all([
    startLab(`--scenario ${scenario} --speed 1`, onTestFinished),
    startBrowser(),
  ])
  onTestFinished(() => browser.close())

  const page = await browser.newPage({ locale, viewport: { width: 390, height: 700 }, reducedMotion: 'reduce' })
  page.setDefaultTimeout(180_000)
  await page.goto(chat.url)
  const readLab = async () => (await (await fetch(`${chat.url}/api/lab`)).json()) as LabState
  return { chat, page, readLab }
}

/** The reader is their own colleague, and stays that for the next block, since the README does not say otherwise. */
function readOnPage(page: Page, chat: Chat): Reader {
  async function press(user: string, card: string, name: string): Promise<void> {
    if ((await page.locator('#person').inputValue()) !== user) {
      await page.locator('.menu').click()
      await page.locator('#person').selectOption(user)
      await page.locator('.sidebar .close').click()
    }
    await page.locator(`[data-id="${card}"]`).getByRole('button', { name, exact: true }).click()
  }

  return {
    type: (block) => pasteAndSend(page, block),
    read: async () => (await chat.messages()).map(({ message }) => message.title).join('\n'),
    buttons: async () =>
      (await chat.messages()).flatMap(({ id: card, message: { actions = [] } }) =>
        actions.map(({ id, label }) => ({ card, id, label, press: (user: string) => press(user, card, label) })),
      ),
  }
}

const tourButton = (page: Page) => page.locator('.tour .actions button:enabled')

/** The command that a button of the tour sends, or the label of any other. */
const nameButton = (button: Element) => (button.parentElement!.querySelector('code') ?? button).textContent!

function isOnScreen(element: Element): boolean {
  const { x, y, width, height } = element.getBoundingClientRect()
  return document.elementFromPoint(x + width / 2, y + height / 2) === element
}

/** Presses what the tour asks for until it shows the button `lastLabel`, and returns what was pressed. */
async function followTour(page: Page, language: Language, lastLabel: string): Promise<string[]> {
  const { decision, approveNow } = texts[language]
  const asksToDecide = page.locator('.tour', { hasText: new RegExp(`Confirm|${approveNow}`) })
  const cardButton = page.locator('.chat', { has: asksToDecide }).locator('.card button:enabled', { hasText: decision })
  const button = tourButton(page).or(cardButton)

  const labels: string[] = []
  for (let label = await button.evaluate(nameButton); label !== lastLabel; label = await button.evaluate(nameButton)) {
    if (!decision.test(label)) expect(labels, 'a step that failed is offered again').not.toContain(label)
    labels.push(label)
    await expect.poll(() => button.evaluate(isOnScreen), { message: `${label} needs no scrolling` }).toBe(true)
    if (process.env.TOUR_PICTURES)
      await page.screenshot({ path: `${process.env.TOUR_PICTURES}/${language}-${labels.length}.png` })
    await button.click()
    await button.locator('..').filter({ hasText: label }).waitFor({ state: 'detached' })
  }
  return labels
}

describe.skipIf(!hasBrowser)('the tour', () => {
  test.for([['cluster', 'en', /^\/pve vm create/], ...inWholeRun(['empty', 'es', /^\/pve cluster crear/])] as const)(
    'leads through the main job: %s, %s',
    async ([scenario, language, firstStep], context) => {
      const { chat, page, readLab } = await openLab(scenario, language, context)
      const { passed, powerOn, finished } = texts[language]

      const labels = await followTour(page, language, powerOn)

      expect(labels[0]).toMatch(firstStep)
      await chat.card(({ state, title }) => state === 'ok' && passed.test(title), 'the passed drill')
      await chat.card(({ incidentState }) => incidentState === 'acknowledged', 'the acknowledged incident')
      expect((await chat.messages()).filter(({ message }) => message.state === 'refused')).toEqual([])
      const { guests, storages } = await readLab()
      expect(guests.filter(({ template }) => !template).map(({ name }) => name)).toEqual(['web1', 'web2'])
      expect(storages.find(({ type }) => type === 'nfs')?.shared).toBe(true)

      await tourButton(page).click()
      await page.getByText(finished).waitFor()
    },
  )

  test.for([['empty', 'es'], ...inWholeRun(['cluster', 'en'], ['cluster', 'es'], ['empty', 'en'])] as const)(
    'goes on after the pasted blocks of the README, and again after a reset: %s, %s',
    async ([scenario, language], context) => {
      const { chat, page } = await openLab(scenario, language, context)
      const { powerOn } = texts[language]
      await chat.post('/api/lab/clock', { speed: 20 })

      await pasteReadme(readOnPage(page, chat), language, scenario)

      if (scenario === 'empty') {
        await page
          .locator('.tour code')
          .filter({ hasText: /cluster (?:join|unir) pve3/ })
          .waitFor()
        if (!isWholeRun) return
      }
      expect((await followTour(page, language, powerOn)).join()).toMatch(/incident ack|incidente reconocer/)

      await chat.post('/api/lab/reset', { scenario })
      await page.locator('.tour .introduction').waitFor()
      expect((await followTour(page, language, powerOn)).join()).toMatch(/ha (?:group create|grupo crear) web/)
    },
  )

  test.for(inWholeRun('empty'))(
    'builds the cluster of the README after a drill and a reset to %s',
    async (scenario, context) => {
      const { chat, page } = await openLab('cluster', 'en', context)
      const tours = readTours('README.md')
      await chat.post('/api/lab/clock', { speed: 20 })
      for (const line of tours.get('')!) await typeLine(chat, line)

      await chat.post('/api/lab/reset', { scenario })
      for (const line of tours.get('--scenario empty')!) expect((await typeLine(chat, line)).error).toBeUndefined()
      await page.getByText('Join the third host').waitFor()

      expect(await followTour(page, 'en', texts.en.powerOn)).toContain('/pve incident ack')
      expect((await chat.messages()).filter(({ id }) => /^(?:lost-records|data-loss|loop)-/.test(id))).toEqual([])
    },
  )

  test('survives a cancelled step and a reload, ends when asked, and begins again after a reset', async (context) => {
    const { chat, page } = await openLab('empty', 'en', context)
    await tourButton(page).dblclick()
    await page.getByRole('button', { name: 'Cancel' }).click()
    await page.getByText('This step did not finish').waitFor()
    expect(await page.locator('.said').count()).toBe(1)

    await followTour(page, 'en', '/pve cluster join pve2')
    await page.reload()
    await page.getByText('Join the second host').waitFor()

    await page.getByRole('button', { name: 'End the tour' }).click()
    await page.locator('.tour').waitFor({ state: 'detached' })

    await chat.post('/api/lab/reset', { scenario: 'empty' })
    expect(await tourButton(page).innerText()).toBe('Send this command')
    expect(await tourButton(page).evaluate(nameButton)).toBe('/pve cluster create office')
  })
})
