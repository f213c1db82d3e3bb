/** Launches the Chromium or Chrome that is installed on this machine, for the Playwright tests of the web chat. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium, type Page } from 'playwright-core'

const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/bin']
const executablePath = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']
  .flatMap((name) => folders.map((folder) => join(folder, name)))
  .find(existsSync)

/** Whether a browser is installed. Tests that need one are skipped otherwise. */
export const hasBrowser = executablePath !== undefined

/**
 * Don't add `--disable-features`. It would replace Playwright's list, which avoids known hangs and background requests.
 */
const args = ['--disable-gpu', '--disable-quic']

/** Pastes text into the message box and sends it. */
export async function pasteAndSend(page: Page, text: string): Promise<void> {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.locator('.entry').focus()
  await page.evaluate((copied) => navigator.clipboard.writeText(copied), text)
  await page.keyboard.press('ControlOrMeta+V')
  await page.keyboard.press('Enter')
}

/** Makes the page believe that the user has left its tab, or returned to it. */
export function setVisibility(page: Page, state: 'visible' | 'hidden'): Promise<void> {
  return page.evaluate((value) => {
    Object.defineProperty(document, 'visibilityState', { value, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))
  }, state)
}

export const startBrowser = (): Promise<Browser> => chromium.launch({ executablePath: executablePath ?? '', args })
