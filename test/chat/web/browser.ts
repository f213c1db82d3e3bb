import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium, type Page } from 'playwright-core'

const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/bin']
const executablePath = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']
  .flatMap((name) => folders.map((folder) => join(folder, name)))
  .find(existsSync)

/** Where none is installed, what needs one is skipped. */
export const hasBrowser = executablePath !== undefined

/** Nothing runs beside the page: no update, no spare process, no network of the browser's own. */
const args = [
  '--headless',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--mute-audio',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-extensions',
  '--disable-site-isolation-trials',
  '--renderer-process-limit=1',
  '--disable-features=Translate,OptimizationHints,MediaRouter,PaintHolding,BackForwardCache,SpareRendererForSitePerProcess',
]

/** Sends a text through the clipboard. `fill` would lose its line breaks. */
export async function pasteAndSend(page: Page, text: string): Promise<void> {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.locator('.entry').focus()
  await page.evaluate((copied) => navigator.clipboard.writeText(copied), text)
  await page.keyboard.press('ControlOrMeta+V')
  await page.keyboard.press('Enter')
}

export const startBrowser = (): Promise<Browser> => chromium.launch({ executablePath: executablePath ?? '', args })
