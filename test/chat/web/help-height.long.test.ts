import { expect, onTestFinished, test } from 'vitest'
import { spellMessage } from '../../../src/syntax/spell-message.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import { hasBrowser, startBrowser } from './browser.ts'
import { PageFixture } from './page-fixture.ts'

const screenHeightPx = 700
const topics = ['', 'vm', 'node', 'ha', 'vm create', 'vm start', 'storage add', 'drill schedule']

test.skipIf(!hasBrowser)('help fits the screen of a phone in both languages', async () => {
  const [harness, fixture, browser] = await Promise.all([CommandHarness.open(), PageFixture.start(), startBrowser()])
  onTestFinished(async () => {
    await browser.close()
    await Promise.all([harness.close(), fixture.close()])
  })

  const linesById = new Map<string, string>()
  for (const language of ['en', 'es'] as const) {
    for (const topic of topics) {
      const card = await harness.say(`help ${topic}`, 'admin', language)
      linesById.set(fixture.say(spellMessage(card, language, catalogue)), `help ${topic} (${language})`)
    }
  }
  const page = await browser.newPage({ viewport: { width: 390, height: 844 }, reducedMotion: 'reduce' })
  await page.goto(fixture.url)

  for (const [id, line] of linesById) {
    const box = await page.locator(`[data-id="${id}"]`).boundingBox()
    expect.soft(box?.height, line).toBeLessThanOrEqual(screenHeightPx)
  }
})
