/**
 * Shared helpers for `npm run pictures`, which takes the documentation's screenshots. A `Studio` starts a lab (Quorum
 * with a simulated cluster), opens browser pages in one language, and saves the images to docs/images/.
 */

import { writeFile } from 'node:fs/promises'
import type { Browser, Locator, Page, ViewportSize } from 'playwright-core'
import type { Language } from '../../src/core/language.ts'
import { readTours, startLab, typeLine } from '../fixtures/lab-tour.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { encodePng } from './encode.ts'

type CleanUp = () => unknown

const locales = { en: 'en-US', es: 'es-EC' }
const timeoutMs = 120_000

/**
 * The window for pictures of a single chat message (card). It is a little wider than the 480 px at which a card is
 * shown, and tall enough that no card scrolls.
 */
export const cardWindow = { width: 560, height: 1600 }

const readmes = { en: 'README.md', es: 'docs/es/README.md' }

export class Studio {
  readonly language: Language
  readonly #browser: Browser
  readonly #cleanUps: CleanUp[] = []
  #hidesTour = false

  constructor(browser: Browser, language: Language) {
    this.#browser = browser
    this.language = language
  }

  onClose(cleanUp: CleanUp): void {
    this.#cleanUps.unshift(cleanUp)
  }

  async close(): Promise<void> {
    for (const cleanUp of this.#cleanUps) await cleanUp()
  }

  /** Returns the first three chat commands in the README. */
  readFirstLines(): { createVm: string; addToHa: string; runDrill: string } {
    const [createVm, addToHa, runDrill] = readTours(readmes[this.language]).get('')!
    return { createVm: createVm!, addToHa: addToHa!, runDrill: runDrill! }
  }

  startUntouchedLab(): Promise<Chat> {
    return startLab('', (cleanUp) => this.onClose(cleanUp as CleanUp))
  }

  /** Starts a lab in which web1 runs on pve1 under HA, and then runs `furtherLines`. Throws if any command fails. */
  async startLab(furtherLines: string[] = []): Promise<Chat> {
    const chat = await this.startUntouchedLab()
    this.#hidesTour = true
    const { createVm, addToHa } = this.readFirstLines()
    for (const line of [createVm, addToHa, ...furtherLines]) {
      const card = await typeLine(chat, line)
      if (card.state !== 'ok') throw new Error(`${line}: ${JSON.stringify(card)}`)
    }
    return chat
  }

  async open(url: string, viewport: ViewportSize, deviceScaleFactor = 1): Promise<Page> {
    const locale = locales[this.language]
    const page = await this.#browser.newPage({ locale, viewport, deviceScaleFactor, reducedMotion: 'reduce' })
    this.onClose(() => page.close())

    page.setDefaultTimeout(timeoutMs)
    if (this.#hidesTour)
      await page.addLocatorHandler(page.locator('.tour .icon-button'), (closeButton) =>
        closeButton.dispatchEvent('click'),
      )
    await page.goto(url)
    return page
  }

  async savePng(name: string, ...screenshots: Buffer[]): Promise<void> {
    await this.save(name, 'png', encodePng(screenshots))
  }

  async save(name: string, extension: string, bytes: Uint8Array): Promise<void> {
    const path = `docs/images/${name}${this.language === 'es' ? '-es' : ''}.${extension}`
    await writeFile(path, bytes)
    console.log(`${path}: ${Math.round(bytes.length / 1000)} kB`)
  }
}

export async function send(page: Page, line: string): Promise<void> {
  await page.locator('.entry').fill(line)
  await page.locator('.entry').press('Enter')
}

/** Waits for the chat message that a picture is meant to show. Throws if none appears with this state and title. */
export async function waitForCard(page: Page, state: string, title: RegExp): Promise<Locator> {
  const card = page.locator(`.thread > .card.state-${state}`, { has: page.locator('h2', { hasText: title }) }).last()
  await card.waitFor().catch(async (cause) => {
    const shown = await page.locator('.messages').innerText()
    throw new Error(`No ${state} card is titled ${title}. The chat ends with:\n${shown.slice(-2000)}`, { cause })
  })
  return card
}

export async function setSpeed(chat: Chat, speed: number): Promise<void> {
  const reply = await chat.post('/api/lab/clock', { speed })
  if (!reply.ok) throw new Error(`The lab refused the speed ${speed}: ${await reply.text()}`)
}
