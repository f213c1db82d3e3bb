/**
 * Further cases of `vm screen` and `vm key`. commands.test.ts has those about rights and about keys that must not be
 * sent.
 */
import { randomBytes } from 'node:crypto'
import { describe, expect, onTestFinished, test } from 'vitest'
import { takeScreenshot } from '../../../src/features/screen/screenshot.ts'
import { harness, keysSent, labelsOf, useScreenSite, web1, writes } from './screen-site.ts'

useScreenSite()

describe('vm screen', () => {
  test.each([
    ['show me the screen of web1', 'Screen of VM 100 (web1)'],
    ['muéstrame la pantalla de web1', 'Pantalla de VM 100 (web1)'],
  ])('"%s" takes one picture', async (line, title) => {
    expect(await harness.say(line)).toMatchObject({ title, onlyTo: 'web:operator' })
    expect(writes).toEqual(['/nodes/pve1/qemu/100/vncproxy'])
  })

  test.each([
    ['off', 'screen-stopped', 'vm start 110'],
    ['cloud', 'screen-serial', 'qm set 101 --vga std'],
    ['headless', 'screen-none', 'qm set 102 --vga std'],
    ['dns', 'screen-container', 'ct console 200'],
    ['huge', 'screen-too-large', 'vm console 105'],
  ])('%s gets its cause and the next step', async (guest, code, step) => {
    expect((await harness.say(`vm screen ${guest}`)).error).toMatchObject({ code, hint: expect.stringContaining(step) })
  })

  test('a display that waits for a reboot is not there yet', async () => {
    await harness.proxmox.updateGuest({ ...web1, vmid: 101 }, { vga: 'std' })
    expect((await harness.say('vm screen cloud')).error?.code).toBe('screen-serial')
  })

  test.each([
    ['resting', /paused, so this is its last picture/, 'Resume'],
    ['halted', /not running normally.*last picture/, 'Why?'],
  ])('the picture of %s is called its last', async (guest, text, button) => {
    const card = await harness.say(`vm screen ${guest}`)
    expect(card).toMatchObject({ state: 'warning', text: expect.stringMatching(text) })
    expect(labelsOf(card)).toEqual(['Again', button, 'Share'])
  })

  test('Wake brings back a screen that is asleep', async () => {
    const card = await harness.say('vm screen asleep')
    expect(card.text).toContain('press Wake')

    const { reply } = await harness.click(card.key, card.actions![1]!.id)
    expect(reply?.title).toBe('Sent shift to VM 104 (asleep)')
    expect(reply?.text).toBeUndefined()
  })

  test('a screen that does not compress is made small enough for Slack', async () => {
    const noise = { width: 1920, height: 1080, pixels: randomBytes(1920 * 1080 * 3) }
    const { png, width } = await takeScreenshot({ ...harness.proxmox, guestScreen: async () => noise }, web1)
    expect([width, png.readUInt32BE(16)]).toEqual([1920, 960])
  })
})

describe('vm key', () => {
  test.each(['enter', 'Return', 'intro', 'ESC', 'ctrl+c', 'abajo'])('reads %s', async (key) => {
    expect(await harness.say(`vm key web1 ${key}`)).toMatchObject({ state: 'info', onlyTo: 'web:operator' })
    expect(keysSent()).toHaveLength(1)
  })

  test('a key whose picture fails is still reported as sent', async () => {
    const card = await harness.say('vm key huge enter')
    expect(card).toMatchObject({ title: 'Sent enter to VM 105 (huge)', state: 'warning' })
    expect(card.text).toContain('There is no picture')
  })

  test('without an answer of a worker, it is unknown whether the key was sent', async () => {
    const { screens } = harness.services
    harness.services.screens = { ...screens, visit: async () => undefined }
    onTestFinished(() => {
      harness.services.screens = screens
    })

    expect((await harness.say('vm key web1 enter')).title).toBe('It is unknown whether enter reached VM 100 (web1)')
    expect((await harness.say('vm screen web1')).error?.code).toBe('screen-no-worker')
  })
})
