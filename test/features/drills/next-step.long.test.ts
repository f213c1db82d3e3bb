import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type Message, opensForm } from '../../../src/core/message.ts'
import type { Order } from '../../../src/core/order.ts'
import { nextSteps } from '../../../src/features/drills/next-step/offer-step.ts'
import type { DrillReport } from '../../../src/features/drills/report/report.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { NAS, type Scenario } from '../../../src/simulator/scenarios.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'

const mainButtonOf = (card: Message) => card.actions?.find(({ style }) => style === 'primary')

async function openSite(scenario: Scenario) {
  const harness = await CommandHarness.open({ scenario, transport: 'pipes', speed: 0 })
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim

  return {
    harness,
    cluster,
    config: cluster.nodes[0]!.config,
    /** Returns the line of the suggested next step. A refusal without one highlights its own hint instead. */
    async stepAfter(line: string, who = 'admin') {
      const card = await harness.say(line, who)
      return card.nextStep && mainButtonOf(card)?.line
    },
    async addVm(vmid: number, name: string, config: object, node = 'pve1') {
      cluster.clock.setSpeed(200)
      await harness.machine(vmid, name, { node, running: true, config })
      cluster.clock.setSpeed(0)
      await cluster.clock.advance(20)
    },
    async addToHa(vmid: number) {
      const sid = `vm:${vmid}`
      cluster.nodes[0]!.config.ha.resources.set(sid, { sid, type: 'vm', keys: { state: 'started' } })
      await cluster.clock.advance(60)
    },
  }
}

const onArray = { scsi0: 'Storage:1' }
const addStorage = 'storage add type:nfs content:images,rootdir,iso'

const reportOf = (verdict: DrillReport['verdict'], outcome = 'moves') =>
  ({ cluster: 'main', verdict, guests: [{ predicted: { outcome, to: 'pve2' } }] }) as DrillReport

describe('the next step', () => {
  test('of a bare host is the form of a cluster, also after a join that came too early', async () => {
    const { harness, stepAfter } = await openSite('empty')

    const button = mainButtonOf(await harness.say('help', 'admin', 'es'))!
    expect(button).toMatchObject({ label: 'Crear un clúster', line: 'cluster create' })
    expect(opensForm(button.id)).toBe(true)
    expect(await stepAfter('cluster join pve2')).toBe('cluster create')
    expect(await stepAfter('drill run pve1')).toBe('cluster create')
  })

  test('of two nodes is a listed host, or else the form for an address', async () => {
    const { harness, cluster, stepAfter } = await openSite('empty')
    formCluster(cluster.nodes.slice(0, 2), 'office')

    expect(await stepAfter('help')).toBe('cluster join pve3')
    expect(await stepAfter('cluster join pve2')).toBe('cluster join pve3')
    harness.hosts.length = 0
    expect(await stepAfter('help')).toBe('cluster join')
  })

  test('is shared storage, on the NAS if there is one', async () => {
    const { harness, config, stepAfter } = await openSite('cluster')
    config.storages.delete('Storage')
    config.storages.get('NASAccess')!.content = ['iso']
    expect(await stepAfter('help')).toBe('storage update NASAccess content:iso,images,rootdir')

    config.storages.delete('NASAccess')
    expect(await stepAfter('help')).toBe(addStorage)
    expect(await stepAfter('help', 'operator')).toBeUndefined()

    harness.services.isSimulated = true
    expect(await stepAfter('help')).toContain(`server:${NAS.options.server} export:${NAS.options.export}`)
  })

  test('is a VM from an ISO, from a template without one, and an image without either', async () => {
    const { cluster, config, stepAfter } = await openSite('cluster')
    expect(await stepAfter('help')).toBe('vm create iso:debian-12.iso storage:Storage')

    config.storages.delete('NASAccess')
    for (const { local } of cluster.nodes) local.get('local')!.volumes = []
    expect(await stepAfter('help')).toBe('vm create template:9000 storage:Storage')

    config.guests.clear()
    expect(await stepAfter('help')).toBe('storage download')
    expect(await stepAfter('vm create web1 iso:debian-12.iso')).toBe('storage download')
  })

  test('of a guest that HA refuses is its storage, then its disk, then its disc', async () => {
    const { harness, config, stepAfter, addVm } = await openSite('cluster')
    await addVm(100, 'web1', {})
    await addVm(101, 'web2', onArray)
    const { keys } = config.guests.get(100)!
    keys.ide2 = 'local:iso/own.iso,media=cdrom'
    const array = config.storages.get('Storage')!

    config.storages.delete('Storage')
    config.storages.delete('NASAccess')
    const refusal = await harness.say('ha add web1', 'admin')
    expect(mainButtonOf(refusal)?.line).toBe(addStorage)
    expect(refusal.error?.says).toMatch(/ide2.*\nscsi0.*no shared storage/)

    config.storages.set('Storage', array)
    expect(await stepAfter('ha add web1')).toBe('vm disk move 100 scsi0 Storage')

    keys.scsi0 = 'Storage:vm-100-disk-0,size=1G'
    expect(await stepAfter('ha add web1')).toBe('vm cdrom 100 eject drive:ide2')
  })

  test('is HA, then a drill, until one has passed that moved a guest', async () => {
    const { harness, stepAfter, addVm, addToHa } = await openSite('cluster')
    await addVm(100, 'web1', onArray, 'pve2')
    expect(await stepAfter('help')).toBe('ha add 100')
    expect(await stepAfter('drill run pve1')).toBe('ha add 100')

    await addToHa(100)
    expect(await stepAfter('drill run pve1')).toBe('drill run pve2')
    expect(await stepAfter('drill run pve2 kind:reboot')).toBeUndefined()
    expect(await stepAfter('vm create web2 iso:nothing-like-it.iso')).toBeUndefined()

    harness.drills.reports = [reportOf('failed'), reportOf('passed', 'stays')]
    expect(await stepAfter('help')).toBe('drill run pve2')
    harness.drills.reports.push(reportOf('passed'))
    expect(await stepAfter('help')).toBeUndefined()
  })

  test('shows its plan and waits, although the typed command would run at once', async () => {
    const { harness, addVm } = await openSite('cluster')
    await addVm(100, 'web1', onArray)

    const help = await harness.say('help')
    const { reply } = await harness.click(help.key, mainButtonOf(help)!.id)
    expect(reply).toMatchObject({ title: 'Add VM 100 (web1) to HA', state: 'waiting' })
    expect(reply?.form).toBeUndefined()
    expect(harness.enqueued).toEqual([])

    await harness.click(harness.outbox.keys.at(-1)!, 'confirm')
    expect(harness.enqueued).toMatchObject([{ worker: 'ha-config', isConfirmed: true }])
  })

  test('of a pair with a QDevice and replicas is a drill that spares the node of Quorum', async () => {
    const { harness, cluster, stepAfter } = await openSite('pair')
    await cluster.clock.advance(60)

    harness.power.ownPlace = { kind: 'node', node: 'pve2' }
    expect(await stepAfter('help')).toBe('drill run pve1')
    harness.power.ownPlace = { kind: 'node', node: 'pve1' }
    expect(await stepAfter('help')).toBe('drill run pve2 accept:chatops')
  })
})

test.each([
  ['new.iso', 'iso:NASAccess:iso/new.iso'],
  ['Win11_25H2.iso', 'preset:windows-11'],
  ['web.qcow2', 'image:local:import/web.qcow2'],
])('after the download of %s, the only button for a new VM has %s', async (file, argument) => {
  const { harness } = await openSite('cluster')
  const { outcome } = await done(harness, `storage download https://example.com/${file}`)
  const order = { card: 'c-1', path: 'storage download', values: {}, cluster: 'main', language: 'en' } as Order
  Object.assign(order, { requester: 'web:admin', target: 'web:general' })

  const result: Message = { title: 'Downloaded', state: 'ok', actions: outcome!.actions! }
  const { actions } = await nextSteps.addToResult(result, order, harness.services)

  expect(actions).toMatchObject([{ label: 'Create a VM', line: expect.stringContaining(argument) }])
})

describe('no step is offered', () => {
  test('while a job takes it, or on a result after which its person has typed on', async () => {
    const { harness, stepAfter } = await openSite('cluster')
    const order = { card: 'c-1', path: 'storage add', values: {}, cluster: 'main', language: 'en' } as Order
    Object.assign(order, { requester: 'web:admin', target: 'web:general' })
    const offer = async () =>
      mainButtonOf(await nextSteps.addToResult({ title: 'Added', state: 'ok' }, order, harness.services))?.label

    const queued = [
      { ...order, createdAt: 1 },
      { ...order, card: 'c-2', requester: 'web:ana', createdAt: 2 },
    ]
    Object.assign(harness.jobs, { listOrders: async () => queued })
    expect(await offer()).toBe('Create a VM')
    queued.push({ ...order, card: 'c-3', createdAt: 3 })
    expect(await offer()).toBeUndefined()

    harness.jobs.views.push({ ...order, path: 'vm create', state: 'running' } as never)
    expect(await stepAfter('help')).toBeUndefined()
  })

  test('during an incident, after work on a storage, or once HA manages four guests', async () => {
    const { harness, stepAfter, addVm, addToHa } = await openSite('cluster')
    const addHaGuest = (vmid: number) => addVm(vmid, `web${vmid}`, onArray).then(() => addToHa(vmid))
    for (const vmid of [100, 101, 102]) await addHaGuest(vmid)
    expect(await stepAfter('help')).toBe('drill run pve1')

    const order = { card: 'c-1', path: 'storage add', values: {}, cluster: 'main', language: 'en' } as Order
    Object.assign(order, { requester: 'web:admin', target: 'web:general' })
    const result = await nextSteps.addToResult({ title: 'Added', state: 'ok' }, order, harness.services)
    expect(mainButtonOf(result)).toBeUndefined()

    const listIncidents = vi.spyOn(harness.services.incidents, 'list').mockResolvedValue([{} as never])
    expect(await stepAfter('help')).toBeUndefined()
    listIncidents.mockRestore()

    await addHaGuest(103)
    expect(await stepAfter('help')).toBeUndefined()
  })

  test('on a lone host with guests', async () => {
    const { stepAfter } = await openSite('single')
    for (const line of ['help', 'drill run pve1', 'ha set web state:stopped']) {
      expect(await stepAfter(line), line).toBeUndefined()
    }
  })

  test('to a viewer, after a failed read, or in an outage', async () => {
    const { harness, cluster, stepAfter } = await openSite('cluster')
    expect(await stepAfter('help', 'viewer')).toBeUndefined()

    const fail = () => Promise.reject(new Error('no answer'))
    const restore = wrapClient(harness, (name, call) => (name === 'storageContents' ? fail : call))
    expect(await stepAfter('help')).toBeUndefined()
    restore()
    expect(await stepAfter('help')).toBeDefined()

    cutPower(cluster, cluster.nodes[2]!)
    await cluster.clock.advance(60)
    expect(await stepAfter('help')).toBeUndefined()
  })
})
