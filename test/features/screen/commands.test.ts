import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { takeScreenshot } from '../../../src/features/screen/screenshot.ts'
import { setScreenFault } from '../../../src/simulator/faults/guest-faults.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
let writes: string[]

const web1 = { node: 'pve1', kind: 'qemu', vmid: 100 } as const
const processOf = (vmid: number) => harness.sim.cluster.nodes[0]!.processes.get(vmid)!
const labelsOf = ({ actions = [] }: { actions?: { label: string }[] }) => actions.map(({ label }) => label)
const keysSent = () => writes.filter((path) => path.endsWith('/sendkey'))

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 1, grant: 'setup-with-screens' })
  const { cluster } = harness.sim
  const guests = {
    web1: {},
    cloud: { vga: 'serial0', serial0: 'socket' },
    headless: { vga: 'none' },
    resting: {},
    asleep: {},
    huge: {},
    halted: {},
  }
  for (const [index, [name, keys]] of Object.entries(guests).entries()) {
    addGuest(cluster, { vmid: 100 + index, name, node: 'pve1', state: 'running', keys })
  }
  addGuest(cluster, { vmid: 110, name: 'off', node: 'pve1', state: 'stopped', keys: {} })
  addGuest(cluster, {
    vmid: 200,
    name: 'dns',
    node: 'pve1',
    state: 'running',
    keys: { rootfs: 'local-lvm:vm-200-disk-0' },
  })
  await cluster.clock.advance(30)

  processOf(103).qmpstatus = 'paused'
  processOf(106).qmpstatus = 'internal-error'
  setScreenFault(cluster, 104, 'asleep')
  setScreenFault(cluster, 105, 'huge')
  cluster.intercept = ({ method, path }, carryOut) => {
    if (method !== 'GET') writes.push(path)
    return carryOut()
  }
})

beforeEach(() => {
  writes = []
  harness.forgetLanguages()
  harness.conversations.forget()
})
afterAll(() => harness.close())

describe('vm screen', () => {
  test('answers its caller alone, is not green, and is in the audit trail', async () => {
    const card = await harness.say('vm screen web1')
    expect(card).toMatchObject({ title: 'Screen of VM 100 (web1)', state: 'info', onlyTo: 'web:operator' })
    expect(labelsOf(card)).toEqual(['Again', 'Wake', 'Share'])

    const [entry] = await harness.trail.list((record) => record.card === card.key, 1)
    expect(entry?.record).toMatchObject({ who: { identity: 'web:operator' }, plan: { title: card.title } })
  })

  test('a viewer gets no picture', async () => {
    expect((await harness.say('vm screen web1', 'viewer')).state).toBe('refused')
    expect(writes).toEqual([])
  })

  test.each([
    ['show me the screen of web1', 'Screen of VM 100 (web1)'],
    ['muéstrame la pantalla de web1', 'Pantalla de VM 100 (web1)'],
  ])('"%s" takes one picture', async (line, title) => {
    expect(await harness.say(line)).toMatchObject({ title, onlyTo: 'web:operator' })
    expect(writes).toEqual(['/nodes/pve1/qemu/100/vncproxy'])
  })

  test('Share posts the picture that was seen, and only its owner can', async () => {
    const card = await harness.say('vm screen web1')
    const share = card.actions!.at(-1)!
    writes = []

    expect((await harness.click(card.key, share.id, 'admin')).reply?.error?.code).toBe('no-such-picture')
    expect((await harness.say(share.line!.replace('100', '104'))).error?.code).toBe('no-such-picture')

    await harness.click(card.key, share.id)
    const shared = harness.outbox.cards.get(harness.outbox.keys.at(-1)!)!
    expect(shared.onlyTo).toBeUndefined()
    expect(shared.message.image?.url).toMatch(/^data:image\/png/)
    expect(writes).toEqual([])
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

  test.each([
    ['web1 hunter2', 'bad-argument'],
    ['web1 1', 'bad-argument'],
    ['resting enter', 'key-paused'],
    ['halted enter', 'key-lost'],
    ['headless enter', 'screen-none'],
  ])('%s sends nothing', async (rest, code) => {
    expect((await harness.say(`vm key ${rest}`)).error?.code).toBe(code)
    expect(writes).toEqual([])
  })

  test('Ctrl-Alt-Del waits for a confirmation, whose card gets no picture', async () => {
    const question = await harness.say('vm key web1 Ctrl+Alt+Del')
    expect(question.state).toBe('waiting')
    expect(writes).toEqual([])

    const { message } = await harness.click(question.key, 'confirm')
    expect(message.title).toBe('Sent ctrl-alt-delete to VM 100 (web1)')
    expect(message.image).toBeUndefined()
    expect(harness.outbox.cards.get(harness.outbox.keys.at(-1)!)).toMatchObject({
      onlyTo: 'web:operator',
      message: { image: {} },
    })
    expect(keysSent()).toHaveLength(1)
  })

  test('Ctrl-Alt-Del is refused during a backup', async () => {
    const guest = harness.sim.cluster.nodes[0]!.config.guests.get(100)!
    guest.lock = 'backup'
    onTestFinished(() => void delete guest.lock)
    expect((await harness.say('vm key web1 ctrl-alt-delete')).error?.code).toBe('guest-locked')
  })

  test('a request that arrives twice presses once, and does not claim to have sent', async () => {
    const request = { id: 'c-twice', cluster: 'main', guest: web1, caller: 'web:operator', key: 'enter' } as const
    const { visit } = harness.services.screens
    expect([(await visit(request))?.key, (await visit(request))?.key]).toEqual(['sent', 'perhaps-sent'])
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
