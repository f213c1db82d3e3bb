/**
 * Records the README's animated GIF, which shows its first three commands in a new lab: creating a VM, putting it under
 * HA, and running a drill (a deliberate node failure). Also takes the picture of the drill's report.
 *
 * The recording is a series of screenshots of the real page. We take one whenever something has happened and show it
 * for as long as it takes to read, so the drill's minutes become seconds.
 */

import { until } from '../until.ts'
import { encodeGif, type Frame } from './encode.ts'
import { cardWindow, type Studio, send, setSpeed, waitForCard } from './studio.ts'

const texts = {
  en: {
    drill: /drill/i,
    passed: /^Drill passed.*web1 .*downtime \d/,
    report: 'drill report',
  },
  es: {
    drill: /simulacro/i,
    passed: /^Simulacro superado.*web1 .*caída de \d/,
    report: 'simulacro informe',
  },
}

/** At this size, the three nodes fit next to the chat, and the text is readable when the GIF is shown 720 px wide. */
const recordingWindow = { width: 860, height: 620 }

/** The speed of the lab's clock. Any faster, and the drill would take too few samples to measure the downtime well. */
const drillSpeed = 5

const lettersPerFrame = 5

export async function recordDrill(studio: Studio): Promise<void> {
  const strings = texts[studio.language]
  const chat = await studio.startUntouchedLab()
  await setSpeed(chat, drillSpeed)
  const page = await studio.open(chat.url, recordingWindow, 2)

  const frames: Frame[] = []
  /** Adds a screenshot as a frame that is shown for `holdMs`. */
  const hold = async (holdMs: number) => {
    frames.push({ screenshot: await page.screenshot(), holdMs })
  }
  /** Waits for an element to appear, and then adds a frame. */
  const holdWhenVisible = async (selector: string, holdMs: number) => {
    await page.locator(selector).waitFor()
    // Scroll the newest message's heading into view. If the HA manager happens to run on pve1, an extra warning makes
    // the message taller than the window.
    await page
      .locator('.thread:last-child > .card > .card-head')
      .evaluate((head) => head.scrollIntoView({ block: 'nearest' }))
    await hold(holdMs)
  }

  const type = async (line: string) => {
    for (let length = lettersPerFrame; length < line.length; length += lettersPerFrame) {
      await page.locator('.entry').fill(line.slice(0, length))
      // Close the list of completions, which would cover the messages.
      await page.locator('.entry').blur()
      await hold(120)
    }
    await page.locator('.entry').fill(line)
    await page.locator('.entry').blur()
    await hold(1000)
    await page.locator('.entry').press('Enter')
  }

  const { createVm, addToHa, runDrill } = studio.readFirstLines()
  // Close the lab's introductory tour.
  await page.locator('.tour .icon-button').click()
  await type(createVm)
  await waitForCard(page, 'ok', /web1.*pve1/)
  await holdWhenVisible('[data-node=pve1] .guest-running', 2000)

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
  await holdWhenVisible('.card.state-waiting .actions', 2500)
  await chat.click('operator', approval.id, 'approve')

  await holdWhenVisible('.card.state-running .progress', 2000)
  await holdWhenVisible('[data-node=pve1].state-failed', 2500)
  await page.locator('.card.state-running', { hasText: '(pve2)' }).waitFor()
  await holdWhenVisible('[data-node=pve2] .guest-running', 2500)
  await holdWhenVisible('[data-node=pve1].state-ok', 1500)

  await waitForCard(page, 'ok', strings.passed)
  await holdWhenVisible('.thread > .card.state-ok img.picture', 7000)
  await studio.save('lab', 'gif', encodeGif(frames))

  const narrow = await studio.open(chat.url, cardWindow, 2)
  await send(narrow, strings.report)
  const report = narrow.locator('.thread:last-child > .card.state-ok', { has: narrow.locator('img.picture') })
  await until(() => report.locator('img').evaluate((image: HTMLImageElement) => image.complete), 'the timeline')
  await studio.savePng('drill', await report.screenshot())
}
