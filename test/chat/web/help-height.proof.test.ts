import { expect, onTestFinished, test } from 'vitest'
import { spellMessage } from '../../../src/syntax/spell-message.ts'
import { CommandHarness, catalogue } from '../../commands/fixtures/harness.ts'
import { addBareVm } from '../../features/health/healthy-cluster.ts'
import { hasBrowser, startBrowser } from './browser.ts'
import { PageFixture } from './page-fixture.ts'

const screenHeightPx = 700
const topics = ['', 'vm', 'node', 'ha', 'vm create', 'vm start', 'storage add', 'drill schedule']
const lines = [...topics.map((topic) => `help ${topic}`), 'impact', 'impact pve1', 'health', 'vm show web1']

test.skipIf(!hasBrowser)('help and the commonest cards fit the screen of a phone in both languages', async () => {
  const [harness, fixture, browser] = await Promise.all([CommandHarness.open(), PageFixture.start(), startBrowser()])
  onTestFinished(async () => {
    await browser.close()
    await Promise.all([harness.close(), fixture.close()])
  })

  const { cluster } = harness.sim
  const keys = {
    description: 'Shop',
    ide2: 'NASAccess:iso/debian-12.iso,media=cdrom',
    ostype: 'l26',
    net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0',
  }
  addBareVm(cluster, 100, { name: 'web1', state: 'ha', keys })
  addBareVm(cluster, 101, { name: 'db1', state: 'running' })
  await cluster.clock.advance(120)

  const linesById = new Map<string, string>()
  for (const language of ['en', 'es'] as const) {
    for (const line of lines) {
      const card = await harness.say(line, 'admin', language)
      linesById.set(fixture.say(spellMessage(card, language, catalogue)), `${line} (${language})`)
    }
  }
  const page = await browser.newPage({ viewport: { width: 390, height: 844 }, reducedMotion: 'reduce' })
  await page.goto(fixture.url)

  for (const [id, line] of linesById) {
    const box = await page.locator(`[data-id="${id}"]`).boundingBox()
    expect.soft(box?.height, line).toBeLessThanOrEqual(screenHeightPx)
  }
})
