/**
 * Records the README's first three lines in a new lab, and takes the picture of their drill's report.
 *
 * The recording is a series of screenshots of the real page. Each is taken when something has happened and is held for
 * as long as it takes to read, so the minutes of the drill become seconds.
 */

import { until } from '../until.ts'
import { encodeGif, type Frame } from './encode.ts'
import { cardWindow, type Studio, send, setSpeed, waitForCard } from './studio.ts'

const texts = {
  en: {
    drill: /drill/i,
    passed: /^Drill passed.*web1 .*in \d/,
    report: 'drill report',
  },
  es: {
    drill: /simulacro/i,
    passed: /^Simulacro superado.*web1 .*en \d/,
    report: 'simulacro informe',
  },
}

/** The three nodes fit next to the chat, and the text can be read when the recording is shown 720 px wide. */
const recordingWindow = { width: 860, height: 620 }

/** A faster clock leaves the drill too few readings to measure the downtime well. */
const drillSpeed = 5

const lettersPerFrame = 5

export async function recordDrill(studio: Studio): Promise<void> {
  const strings = texts[studio.language]
  const chat = await studio.startUntouchedLab()
  await setSpeed(chat, drillSpeed)
  const page = await studio.open(chat.url, recordingWindow, 2)

  const frames: Frame[] = []
  const hold = async (holdMs: number) => {
    frames.push({ screenshot: await page.screenshot(), holdMs })
  }
  const holdOnce = async (selector: string, holdMs: number) => {
    await page.locator(selector).waitFor()
    // If the HA manager happens to run on pve1, one more warning makes the card taller than the window.
    await page
      .locator('.thread:last-child > .card > .card-head')
      .evaluate((head) => head.scrollIntoView({ block: 'nearest' }))
    await hold(holdMs)
  }

  const type = async (line: string) => {
    for (let length = lettersPerFrame; length < line.length; length += lettersPerFrame) {
      await page.locator('.entry').fill(line.slice(0, length))
      // The list of completions would cover the cards.
      await page.locator('.entry').blur()
      await hold(120)
    }
    await page.locator('.entry').fill(line)
    await page.locator('.entry').blur()
    await hold(1000)
    await page.locator('.entry').press('Enter')
  }

  const { createVm, addToHa, runDrill } = studio.readFirstLines()
  await page.locator('.tour .icon-button').click()
  await type(createVm)
  await waitForCard(page, 'ok', /web1.*pve1/)
  await holdOnce('[data-node=pve1] .guest-running', 2000)

  await type(addToHa)
  await waitForCard(page, 'ok', /web1.*HA/)
  await hold(1500)

  await type(runDrill)
  const question = await waitForCard(page, 'waiting', strings.drill)
  await hold(3500)
  await question.locator('.actions .button').first().focus()
  await hold(600)
  await page.keyboard.press('Enter')

  const approval = await chat.card(({ actions = [] }) => actions.some(({ id }) => id === 'approve'), 'the approval')
  await waitForCard(page, 'waiting', strings.drill)
  await holdOnce('.card.state-waiting .actions', 2500)
  await chat.click('operator', approval.id, 'approve')

  await holdOnce('.card.state-running .progress', 2000)
  await holdOnce('[data-node=pve1].state-failed', 2500)
  await page.locator('.card.state-running', { hasText: '@ pve2' }).waitFor()
  await holdOnce('[data-node=pve2] .guest-running', 2500)
  await holdOnce('[data-node=pve1].state-ok', 1500)

  await waitForCard(page, 'ok', strings.passed)
  await holdOnce('.thread > .card.state-ok img.picture', 7000)
  await studio.save('lab', 'gif', encodeGif(frames))

  const narrow = await studio.open(chat.url, cardWindow, 2)
  await send(narrow, strings.report)
  const report = narrow.locator('.thread:last-child > .card.state-ok', { has: narrow.locator('img.picture') })
  await until(() => report.locator('img').evaluate((image: HTMLImageElement) => image.complete), 'the timeline')
  await studio.savePng('drill', await report.screenshot())
}
