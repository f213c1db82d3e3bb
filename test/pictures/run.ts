/**
 * `npm run pictures [-- NAME…]` makes the pictures of docs/images/ from the real web chat, in both languages.
 *
 * A scene starts a lab or a class of its own and takes all its pictures. `npm run pictures -- health` runs the scene
 * of health.png and health-es.png, and `npm run pictures -- health-es` runs it in Spanish only.
 */

import type { Browser } from 'playwright-core'
import { startBrowser } from '../chat/web/browser.ts'
import { takeCards, takeIncident } from './cards.ts'
import { recordDrill } from './drill.ts'
import { Studio } from './studio.ts'
import { takeClass } from './teaching.ts'

const scenes = [
  { pictures: ['health', 'shutdown-plan'], take: takeCards },
  { pictures: ['lab', 'drill'], take: recordDrill },
  { pictures: ['incident', 'web-chat'], take: takeIncident },
  { pictures: ['teaching-student', 'teaching-phone', 'teaching-teacher'], take: takeClass },
]

const allNames = scenes.flatMap(({ pictures }) => pictures)
const names = process.argv.length > 2 ? process.argv.slice(2) : allNames
const unknownName = names.find((name) => !allNames.includes(name.replace(/-es$/, '')))
if (unknownName !== undefined) {
  console.error(`Unknown picture "${unknownName}": use one of ${allNames.join(', ')}.`)
  process.exit(1)
}

const browser = await startBrowser()
try {
  if (!(await drawsEmoji(browser))) throw new Error('Cards need an emoji font, such as fonts-noto-color-emoji.')

  for (const { pictures, take } of scenes) {
    for (const language of ['en', 'es'] as const) {
      const isNamed = (picture: string) =>
        names.includes(picture) || (language === 'es' && names.includes(`${picture}-es`))
      if (!pictures.some(isNamed)) continue

      const studio = new Studio(browser, language)
      await take(studio).finally(() => studio.close())
    }
  }
} finally {
  await browser.close()
}

/** Without such a font Chromium draws a black box, which has no green in it. */
async function drawsEmoji(browser: Browser): Promise<boolean> {
  const page = await browser.newPage()
  const hasGreen = await page.evaluate(() => {
    const canvas = new OffscreenCanvas(20, 20).getContext('2d')!
    canvas.fillText('✅', 0, 15)
    return canvas.getImageData(0, 0, 20, 20).data.some((value, at) => at % 4 === 1 && value > 0)
  })
  await page.close()
  return hasGreen
}
