/**
 * What the cards about a dead node offer, from the first alert until its guests run again. The tests of the story must
 * run in order.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Language } from '../../../../src/core/language.ts'
import type { Message } from '../../../../src/core/message.ts'
import { incidentCard } from '../../../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { listStartStep } from '../../../../src/features/incidents/cards/start-step.ts'
import { addGuest } from '../../../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../../../card-text.ts'
import { CommandHarness, strings } from '../../../commands/fixtures/harness.ts'
import { OutageLab } from '../outage-lab.ts'

let harness: CommandHarness
let lab: OutageLab

const vmids = Array.from({ length: 60 }, (_, i) => 200 + i)
const contextFor = (language: Language) => createRenderContext(strings, harness.access, { language, tz: 'UTC' })
const listLabels = ({ actions = [] }: Message) => actions.map(({ label }) => label)
const listHighlighted = ({ actions = [] }: Message) => actions.filter(({ style }) => style).map(({ label }) => label)
const readAdvice = ({ fields = [] }: Message) => fields.find(({ name }) => name === 'What to do')?.value

beforeAll(async () => {
  harness = await CommandHarness.open()
  const { cluster } = harness.sim
  for (const vmid of vmids) {
    const keys = vmid % 3 === 0 ? { rootfs: `Storage:vm-${vmid}-disk-0,size=1G` } : {}
    addGuest(cluster, { vmid, name: `payroll-${vmid}`, node: 'pve2', state: 'running', keys })
  }
  for (const vmid of Array.from({ length: 12 }, (_, i) => 300 + i))
    addGuest(cluster, { vmid, name: `web-${vmid}`, node: 'pve2', state: 'ha', keys: {} })
  await cluster.clock.advance(60)
  lab = await OutageLab.watch(cluster)
  harness.incidents.list = async () => lab.incidents
  harness.incidents.get = async () => lab.incidents[0]
  harness.incidents.ofCard = async (card) => (card.startsWith('i-') ? lab.incidents[0] : undefined)
})
afterAll(() => harness.close())

describe('while the node is dead', () => {
  beforeAll(async () => {
    lab.apply('cutPower', 'pve2')
    await lab.pass(20)
  })

  test('its alert is short in both languages, and highlights Acknowledge', () => {
    const card = lab.card()
    expect(listLabels(card)).toEqual(['Acknowledge', 'Power on pve2', 'If pve2 stays down', 'Note'])
    expect(listHighlighted(card)).toEqual(['Acknowledge'])
    expect(visibleText(lab.card(undefined, 'es')).length).toBeLessThan(650)
  })

  test.each(['status', 'why pve2', 'why 200', 'down', 'node status pve2', 'health', 'incident show'])(
    '`%s` offers the next step of the incident',
    async (line) => {
      lab.acknowledge(lab.incidents[0]!)
      const card = await harness.say(line)
      expect(listLabels(card).slice(0, 2)).toEqual(['Power on pve2', 'If pve2 stays down'])
      expect(listLabels(card).length).toBeLessThanOrEqual(4)
      expect(listHighlighted(card)).toEqual(['Power on pve2'])
      expect(readAdvice(card)).toBe(readAdvice(lab.card()))
    },
  )

  test('`why` begins with the cause, and leaves the log to its thread', async () => {
    const card = await harness.say('why pve2')
    expect(card.text).toMatch(/^pve\d lost contact with it/)
    expect(card.log).toBeUndefined()
    expect((await harness.say(card.actions!.at(-1)!.line!)).log?.join()).toContain('corosync')
  })

  test('`down` says that guests without HA stay down', async () => {
    expect(visibleText(await harness.say('down'))).toMatch(/60 guests are not managed by HA and stay down\./)
  })
})

describe('once the node is back', () => {
  const highlighted = new Set<string>()
  beforeAll(async () => {
    lab.afterPoll = () => {
      for (const label of listHighlighted(lab.card())) highlighted.add(label)
    }
    lab.apply('powerOn', 'pve2')
    await lab.pass(240)
  })

  test('the card has never highlighted a screen or Resolve while it waited for the boot', () => {
    expect([...highlighted].join()).not.toMatch(/Screen|Resolve/)
    expect(highlighted).toContain('Start 60 guests')
  })

  test('one button starts all its stopped VMs and containers', async () => {
    const key = `${lab.incidents[0]!.id}.web.general`
    const message = incidentCard(lab.incidents[0]!, contextFor('en'))
    await harness.outbox.put({ key, target: 'web:general', stage: 1, message })
    expect(listLabels(message)).toEqual(['Start 60 guests', 'Resolve', 'Hand over', 'Take over'])
    expect(listHighlighted(message)).toEqual(['Start 60 guests'])

    await harness.click(key, message.actions![0]!.id)
    expect(harness.enqueued.at(-1)).toMatchObject({ payload: { guests: vmids.map((vmid) => ({ vmid })) } })
  })

  test.each(['why pve2', 'down', 'status', 'incident show'])('`%s` has the same button', async (line) => {
    expect(listHighlighted(await harness.say(line))).toEqual(['Start 60 guests'])
  })
})

test('one button starts 600 guests', async () => {
  const guests = Array.from({ length: 600 }, (_, i) => ({ vmid: 10_000 + i, name: `lab-${i}` }))
  for (const guest of guests) addGuest(harness.sim.cluster, { ...guest, node: 'pve1', state: 'stopped', keys: {} })
  const sids = guests.map(({ vmid }) => ({ guest: `vm:${vmid}` }))
  const [step] = listStartStep(sids, contextFor('es'))
  expect(step?.label).toBe('Iniciar 600 VM')

  await harness.say(step!.line, 'ana')
  expect(harness.enqueued.at(-1)).toMatchObject({ payload: { guests, title: 'Iniciar 600 guests' } })
})

test('if the VMIDs are too long for one command, the button starts as many guests as fit, and says how many', () => {
  const guests = Array.from({ length: 600 }, (_, i) => ({ guest: `vm:${100_000_000 + i}` }))
  const [step] = listStartStep(guests, contextFor('en'))
  expect(step).toMatchObject({ label: 'Start 380 VMs', line: expect.stringMatching(/,100000379$/) })
})
