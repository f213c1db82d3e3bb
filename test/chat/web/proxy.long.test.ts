/** The web chat in Chromium, behind the real nginx on another port than 443. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { findFreePort } from '../../fixtures/free-port.ts'
import { ask } from '../../fixtures/http.ts'
import { program, TestInstallation } from '../../fixtures/test-installation.ts'
import { isWholeRun } from '../../sample.ts'
import { hasBrowser, startBrowser } from './browser.ts'
import { startNginx } from './nginx.ts'

/** Chromium resolves this name to loopback by itself. To Quorum it is a public name like any other. */
const hostname = 'quorum.localhost'

interface Setup {
  /** What follows the port in `publicUrl`. */
  path: string
  locations(web: string, http: string): Record<string, string>
}

const setups: Record<string, Setup> = {
  'at the root': { path: '', locations: (web, http) => ({ '~ ^/secret/': http, '~ ^/': web }) },
  'below a path that the proxy removes': {
    path: '/tools/quorum/',
    locations: (web, http) => ({ '/tools/quorum/': `${web}/`, '/tools/quorum/secret/': `${http}/secret/` }),
  },
  'below a path that the proxy passes on': {
    path: '/quorum',
    locations: (web, http) => ({ '/quorum': web, '/quorum/secret/': http }),
  },
  'below a path that the proxy replaces with a slash': {
    path: '/quorum',
    locations: (web, http) => ({ '/quorum': `${web}/`, '/quorum/secret': `${http}/secret` }),
  },
}

const triedSetups = isWholeRun ? Object.keys(setups) : ['below a path that the proxy removes']

describe.skipIf(!hasBrowser)('behind nginx', () => {
  let installation: TestInstallation
  let browser: Browser
  let count = 0

  beforeAll(async () => {
    ;[installation, browser] = await Promise.all([TestInstallation.start({ speed: 100 }), startBrowser()])
  })

  afterAll(async () => {
    await browser?.close()
    await installation?.close()
  })

  async function start({ path, locations }: Setup) {
    const port = await findFreePort()
    const publicUrl = `https://${hostname}:${port}${path}`
    const env = await installation.environment(`proxy${++count}`, {
      chat: { web: { listen: '127.0.0.1:0', signIn: 'link' } },
      http: { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' }, publicUrl },
      roles: [{ role: 'admin', who: ['web:ana'] }],
    })
    const bot = await installation.both(env)
    onTestFinished(bot.close)
    const nginx = await startNginx(port, locations(bot.url, bot.http))
    onTestFinished(nginx.close)

    const login = await promisify(execFile)(process.execPath, [`${program}/src/cli.js`, 'web-login', 'ana'], { env })
    return { bot, address: publicUrl.replace(/\/$/, ''), link: login.stdout.trim() }
  }

  async function send(page: Page, line: string): Promise<void> {
    await page.locator('.entry').fill(line)
    await page.keyboard.press('Enter')
  }

  test.for(triedSetups)('%s, a person signs in, creates a VM and sees its card change', async (setupName) => {
    const setup = setups[setupName]!
    const { bot, address, link } = await start(setup)
    const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1400, height: 900 } })
    onTestFinished(() => context.close())
    const page = await context.newPage()
    const failures: string[] = []
    page.on('pageerror', (error) => failures.push(error.message))
    page.on('response', (response) => {
      const isFailure = response.status() >= 400 && !response.url().endsWith('/favicon.ico')
      if (isFailure) failures.push(`${response.status()} ${response.url()}`)
    })

    await page.goto(link)
    await page.getByRole('button', { name: 'Sign in as ana' }).click()
    await page.waitForURL(`${address}/#general`)

    expect(await context.cookies()).toMatchObject([{ path: setup.path.replace(/\/$/, '') || '/' }])

    // The job cannot end while its first write is held, so the page has to get its result as an edit.
    const { promise: released, resolve: release } = createGate()
    installation.sim.cluster.intercept = (call, carryOut) =>
      call.method === 'GET' ? carryOut() : released.then(carryOut)
    const name = `proxied${count}`
    await send(page, `vm create ${name}`)
    await page.locator('.card.state-running', { hasText: name }).waitFor()
    release()
    await page.locator('.card.state-ok', { hasText: name }).waitFor()
    expect(await page.locator('.card.state-running').count()).toBe(0)

    await page.locator('.guest', { hasText: name }).first().waitFor()
    const imageWidths = await page
      .locator('img')
      .evaluateAll((images) => images.map((image) => (image as HTMLImageElement).naturalWidth))
    expect(imageWidths).not.toContain(0)
    expect(failures).toEqual([])

    await page.goto(`${address}/secret/unknown`)
    expect(await page.title()).toContain('Quorum')

    // People type the address without its trailing slash.
    await page.goto(address)
    await page.locator('.card.state-ok', { hasText: name }).waitFor()
    expect(page.url()).toBe(`${address}/#general`)

    await page.getByRole('button', { name: 'Sign out' }).click()
    await page.getByText('quorum web-login').first().waitFor()
    expect(await context.cookies()).toEqual([])

    // nginx has dropped the port from `Host`, which must not let in the site on port 443 of that name.
    const fromOtherPort = await ask(`${bot.url}/api/me`, {
      headers: { host: hostname, origin: `https://${hostname}` },
    })
    expect(JSON.parse(fromOtherPort.body).error.code).toBe('wrong-origin')
  })
})

function createGate(): { promise: Promise<void>; resolve(): void } {
  let resolve = (): void => {}
  const promise = new Promise<void>((open) => {
    resolve = open
  })
  return { promise, resolve }
}
