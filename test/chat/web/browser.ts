import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'

const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/bin']
const executablePath = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']
  .flatMap((name) => folders.map((folder) => join(folder, name)))
  .find(existsSync)

/** Where none is installed, what needs one is skipped. */
export const hasBrowser = executablePath !== undefined

/** Nothing runs beside the page: no update, no spare process, no network of the browser's own. */
const args = [
  ...['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--mute-audio'],
  ...['--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-extensions'],
  ...['--disable-site-isolation-trials', '--renderer-process-limit=1'],
  '--disable-features=Translate,OptimizationHints,MediaRouter,PaintHolding,BackForwardCache,SpareRendererForSitePerProcess',
]

export const startBrowser = (): Promise<Browser> => chromium.launch({ executablePath: executablePath ?? '', args })
