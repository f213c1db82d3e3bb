/** The main job as on a phone: nothing is typed but `help` and the names of new things. Two sentences follow it. */
import { setTimeout as delay } from 'node:timers/promises'
import { type TestContext, test } from 'vitest'
import { powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { SimNode } from '../../src/simulator/model/model.ts'
import { Channel } from '../cluster/guests/installation.ts'
import { installOnLoneHost } from '../fixtures/lone-host.ts'
import { addThesisStorages } from '../fixtures/thesis-site.ts'
import { until } from '../until.ts'
import { type Button, openDiscordPhone, openSlackPhone, openWebPhone, type Phone } from './phones.ts'
import { hasBrowser } from './web/browser.ts'

const timeout = 600_000
const stepTimeoutMs = 120_000

test('Slack: from help to a passed drill', { timeout }, async (context) => doMainJob(await openSlackPhone(), context))
test('Discord: from help to a passed drill', { timeout }, async (context) =>
  doMainJob(await openDiscordPhone(), context),
)
test.skipIf(!hasBrowser)('web: from help to a passed drill', { timeout }, async (context) =>
  doMainJob(await openWebPhone(), context),
)

async function doMainJob(phone: Phone, { expect, onTestFinished }: TestContext): Promise<void> {
  onTestFinished(() => phone.close())
  const { sim, chat } = await installOnLoneHost({ pve: '8.4', speed: 20 }, onTestFinished, phone.config)
  const [pve1, , pve3] = sim.cluster.nodes as [SimNode, SimNode, SimNode]
  const findGuest = (name: string) => [...pve1.config.guests.values()].find(({ keys }) => keys.name === name)
  const runsOn = (node: SimNode, name: string): boolean => node.processes.has(findGuest(name)!.vmid)

  // A colleague has set up two nodes, their storage and a template.
  const colleague = new Channel(chat, 'admin', 300_000)
  const setup = ['cluster create campus', 'cluster join pve2', ...addThesisStorages]
  for (const line of [...setup, 'vm create base disk:NASAccess:8G node:pve1', 'vm template base']) {
    expect(['ok', 'warning'], line).toContain((await colleague.type(line)).state)
  }
  await phone.connect?.(chat)

  const waitFor = <T>(what: string, find: () => T | Promise<T>) =>
    until(find, what, stepTimeoutMs).catch(async (error: Error) => {
      throw new Error(`${error.message}; the chat says:\n${(await phone.read()).slice(-3000)}`)
    })

  /** Types a line, and presses these buttons, each on the card that the one before has opened. */
  async function press(labels: string[], line = 'help'): Promise<void> {
    const earlier = new Set((await phone.buttons()).map(({ card }) => card))
    await phone.type(line)
    for (const wanted of labels) {
      const isNext = ({ card, label }: Button): boolean => label.replace('…', '') === wanted && !earlier.has(card)
      const button = await waitFor(wanted, async () => (await phone.buttons()).find(isNext))
      earlier.add(button.card)
      await button.press('admin')
    }
  }

  /** Also sends the form that the last button opens. */
  async function follow(labels: string[], values: Record<string, string>, line?: string): Promise<void> {
    await press(labels, line)
    await phone.submit(values)
  }

  async function decide(user: string, action: 'confirm' | 'approve'): Promise<void> {
    const button = await waitFor(action, async () => (await phone.buttons()).findLast(({ id }) => id === action))
    await button.press(user)
  }

  /** A job's card can be cancelled until the job has ended. */
  async function finish(what: string, isDone: () => unknown): Promise<void> {
    await waitFor(what, isDone)
    await waitFor(`the job of ${what}`, async () => (await phone.buttons()).every(({ id }) => id !== 'cancel'))
  }

  await press(['Join pve3'])
  await decide('admin', 'confirm')
  await finish('the join', () => pve1.config.corosync?.nodes.some(({ name }) => name === 'pve3'))

  await follow(['Create a VM'], { name: 'db1', iso: 'debian-12.iso' })
  await finish('db1', () => findGuest('db1'))
  expect(findGuest('db1')!.keys.ide2).toContain('iso/debian-12.iso')

  await follow(['New VM from base'], { name: 'web1' }, 'vm list template:true')
  await finish('web1', () => findGuest('web1') && sim.cluster.nodes.some((node) => runsOn(node, 'web1')))
  expect(findGuest('web1')!.keys.scsi0).toContain('base-100-')

  // Dialogs reuse a list for 3 s, and this story is faster than any person.
  await delay(3000)
  const { vmid } = findGuest('web1')!
  const readGroup = () => String(pve1.config.ha.groups.get('prod')?.nodes).split(',').sort().join()
  await follow(['HA groups', 'New group'], { name: 'prod', nodes: 'pve1,pve2' })
  await finish('the group', () => readGroup() === 'pve1,pve2')

  await follow(['HA groups', 'Add a guest to prod'], { guest: String(vmid) })
  await finish('web1 in the group', () => pve1.config.ha.resources.get(`vm:${vmid}`)?.keys.group === 'prod')

  // Only pve3 gets a priority here: the form has the present nodes.
  await follow(['HA groups', 'Change prod'], { nodes: 'pve3:1' })
  await finish('the changed group', () => readGroup() === 'pve1,pve2,pve3:1')
  await waitFor('HA to move web1', () => {
    const service = pve1.config.ha.manager.service_status?.[`vm:${vmid}`]
    return service?.node === 'pve3' && service.state === 'started'
  })

  await press(['Run a drill on pve3'])
  await decide('admin', 'confirm')
  await decide('operator', 'approve')
  await waitFor('the failover', () => sim.cluster.nodes.some((node) => node !== pve3 && runsOn(node, 'web1')))
  await waitFor('the request for power', async () => /please power on pve3/i.test(await phone.read()))
  powerOn(sim.cluster, pve3)
  await finish('the drill', () => runsOn(pve3, 'web1'))

  expect((await colleague.type('drill report')).state).toBe('ok')

  await follow(['Edit'], { name: 'app2' }, 'create app1 from the debian iso with 2 cores')
  await finish('the edited VM', () => findGuest('app2'))
  expect([findGuest('app1'), String(findGuest('app2')!.keys.cores)]).toEqual([undefined, '2'])

  // The page shows a form at once, and the other chats behind a button.
  await follow(phone.config ? ['Create VM'] : [], { iso: 'debian-12.iso' }, 'create app3 from the fedora iso')
  await finish('the VM of the form', () => findGuest('app3'))
  expect(findGuest('app3')!.keys.ide2).toContain('iso/debian-12.iso')
  await waitFor('the question to go', async () => !(await phone.read()).includes('Not used'))
  expect(phone.violations).toEqual([])
}
