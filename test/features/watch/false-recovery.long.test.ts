/** Failures in which Proxmox's lists say that all is well, and moves that look like failures. */

import { describe, expect, test } from 'vitest'
import { setMonitorBlocked } from '../../../src/simulator/ceph/controls.ts'
import { addCeph, addCephGuests } from '../../../src/simulator/ceph-scenario.ts'
import { crashGuest, haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { inWholeRun } from '../../sample.ts'
import { type LabGuest, OutageLab } from '../incidents/outage-lab.ts'

const files: LabGuest = { vmid: 102, name: 'files', node: 'pve3', start: 'ha' }
const wiki: LabGuest = { vmid: 110, name: 'wiki', node: 'pve3', start: 'by hand' }

const startLab = (...guests: LabGuest[]) => OutageLab.start({ nodeCount: 3, guests })
const listKinds = (lab: OutageLab) => lab.events.map(({ kind }) => kind)
const nodeIncident = (lab: OutageLab) => lab.incidents.find(({ kind }) => kind === 'node.lost')!
const readAction = (lab: OutageLab) =>
  lab.card(nodeIncident(lab)).fields?.find(({ name }) => name === 'What to do')?.value

async function passUntil(lab: OutageLab, isDone: () => unknown): Promise<void> {
  for (let polls = 0; polls < 300 && !isDone(); polls++) await lab.pass(2)
  expect(isDone()).toBeTruthy()
}

async function failOver(...guests: LabGuest[]): Promise<OutageLab> {
  const lab = await startLab(...guests)
  lab.apply('cutPower', 'pve3')
  await passUntil(lab, () => listKinds(lab).includes('guest.running'))
  await lab.pass(20)
  return lab
}

describe('a VM that HA starts on a Ceph without monitors', () => {
  async function loseMonitors(leadSeconds: number): Promise<OutageLab> {
    const lab = await OutageLab.start({ nodeCount: 3, guests: [], pollSeconds: 4 })
    addCeph(lab.sim)
    addCephGuests(lab.sim)
    await lab.pass(80)
    setMonitorBlocked(lab.sim, lab.sim.nodes[0]!, true)
    await lab.pass(leadSeconds)
    lab.apply('cutPower', 'pve3')
    return lab
  }

  test.each([20, ...inWholeRun(400)])(
    'is down until Ceph is back, with a monitor lost %i s before the node',
    async (leadSeconds) => {
      const lab = await loseMonitors(leadSeconds)
      await lab.pass(20)
      lab.afterPoll = () => expect(nodeIncident(lab).affected).toMatchObject([{ name: 'files', state: 'down' }])
      await lab.pass(600)

      const card = lab.card(nodeIncident(lab))
      expect(card.title).toBe('Node pve3 offline: Ceph is unavailable, 1 VM affected')
      expect(card.text).toMatch(/^Data on Ceph is unavailable.* files has not booted/)
      expect(readAction(lab)).toMatch(/^The monitors of Ceph have no quorum: start/)
      expect(listKinds(lab)).not.toContain('guest.running')
      expect(listKinds(lab)).not.toContain('task.done')
      expect(listKinds(lab)).not.toContain('storage.lost')
      expect(lab.events.filter(({ kind }) => kind === 'task.failed')).toMatchObject([
        { cause: 'ceph-unavailable', raw: "start failed: command '/usr/bin/kvm …' failed: got timeout" },
      ])

      lab.afterPoll = () => {}
      setMonitorBlocked(lab.sim, lab.sim.nodes[0]!, false)
      await lab.pass(90)
      expect(lab.card(nodeIncident(lab)).title).toBe('Node pve3 offline: 1 VM recovered elsewhere')
      expect(lab.card(nodeIncident(lab)).text).toContain('downtime 10 min')

      lab.apply('powerOn', 'pve3')
      await passUntil(lab, () => lab.incidents.every(({ state }) => state === 'resolved'))
    },
  )

  test('has not recovered either if the tasks cannot be read', async () => {
    const lab = await loseMonitors(20)
    lab.proxmox.clusterTasks = () => Promise.reject(new Error('no answer'))
    await lab.pass(20)
    lab.afterPoll = () => expect(nodeIncident(lab).affected).toMatchObject([{ state: 'down' }])
    await lab.pass(400)
    expect(listKinds(lab)).not.toContain('guest.running')
  })
})

test('a VM that halts on its new node no longer counts as recovered, and alerts', async () => {
  const lab = await failOver(files)
  haltVm(lab.sim, files.vmid)
  await lab.pass(30)

  expect(lab.card().title).toBe('Node pve3 offline: 1 VM affected')
  expect(lab.card().text).toBe('files is not running normally: its state is "internal-error".')
  expect(lab.card(lab.incidents[1])).toMatchObject({
    title: 'VM 102 (files) is not running normally: halted by QEMU (internal-error)',
    state: 'failed',
    incidentState: 'open',
  })
})

test('guests that the token may no longer see keep their incident open', async () => {
  const lab = await failOver(files, wiki)
  const { resources } = lab.proxmox
  lab.proxmox.resources = async (options) => ({ ...(await resources(options)), guests: [] })
  lab.apply('powerOn', 'pve3')
  await lab.pass(400)

  expect(lab.card().text).toMatch(/^The states of wiki and files are unknown/)
  expect(readAction(lab)).toContain('`doctor`')
})

test('a live failback adds no downtime, although its target is slow to list the VM', async () => {
  const lab = await failOver(files, wiki)
  lab.apply('powerOn', 'pve3')
  await lab.pass(120)

  const findFiles = () => nodeIncident(lab).affected.find(({ name }) => name === 'files')!
  const { downSeconds } = findFiles()
  lab.afterPoll = () => expect(findFiles()).toMatchObject({ state: 'running', downSeconds })

  const { nodeGuests } = lab.proxmox
  lab.proxmox.nodeGuests = async (node, ...rest) => (node === 'pve3' ? [] : nodeGuests(node, ...rest))
  await lab.call('POST', '/cluster/ha/resources/vm:102/migrate', { node: 'pve3' })
  await lab.pass(60)
  lab.proxmox.nodeGuests = nodeGuests
  await lab.pass(20)
  expect(findFiles().node).toBe('pve3')
})

test.each([60, ...inWholeRun(300)])(
  'the crash of an HA guest %i s after its migration is reported',
  async (seconds) => {
    const lab = await startLab(files)
    await lab.call('POST', '/cluster/ha/resources/vm:102/migrate', { node: 'pve1' })
    await passUntil(lab, () => listKinds(lab).includes('guest.moved'))
    await lab.pass(seconds)
    crashGuest(lab.sim, files.vmid)
    await lab.pass(120)

    expect(listKinds(lab)).toEqual(['guest.moved', 'guest.restarted'])
  },
)

test.each([0, ...inWholeRun(20), 70])(
  'a guest that crashes %i s after the incident of its node gets an incident of its own',
  async (seconds) => {
    const lab = await startLab(wiki)
    await lab.call('PUT', '/nodes/pve3/qemu/110/config', { onboot: 1 })
    lab.apply('cutPower', 'pve3')
    await lab.pass(90)
    lab.apply('powerOn', 'pve3')
    await passUntil(lab, () => nodeIncident(lab).state === 'resolved')
    await lab.pass(seconds)
    crashGuest(lab.sim, wiki.vmid)
    await lab.pass(70)

    expect(lab.incidents.slice(1)).toMatchObject([{ kind: 'guest.died', state: 'open' }])
  },
)

test('the card of a failed node says that guests are hidden from the token', async () => {
  const lab = await startLab()
  lab.proxmox.permissions = async () => ({})
  lab.apply('cutPower', 'pve3')
  await lab.pass(20)
  expect(lab.card().text).toMatch(/^Guests that are hidden from Quorum may be down: the token lacks VM.Audit/)
})

test('an unfamiliar HA state opens an incident that shows the word', async () => {
  const lab = await startLab(files)
  const { managerStatus } = lab.proxmox
  lab.proxmox.managerStatus = async (options) => {
    const status = await managerStatus(options)
    status.services['vm:102']!.state = 'made-up'
    return status
  }
  await lab.pass(70)
  expect(lab.card().title).toBe('VM 102 (files) is in HA state "made-up"')
})

async function loseManager(...guests: LabGuest[]): Promise<OutageLab> {
  const lab = await startLab(...guests)
  const { haStatus } = lab.proxmox
  lab.proxmox.haStatus = async (options) => (await haStatus(options)).filter(({ type }) => type !== 'master')
  await lab.pass(160)
  expect(lab.card().title).toBe('HA has guests in main, but no manager')
  return lab
}

test('without an HA manager, the card of a failed node promises no restart', async () => {
  const lab = await loseManager(files, wiki)
  lab.apply('cutPower', 'pve3')
  await lab.pass(20)

  const forecast = lab.card(nodeIncident(lab)).fields?.[0]?.value
  expect(forecast).toContain('HA has no working manager, so it does not start or recover files.')
  expect(forecast).toContain('wiki is not managed by HA')
})

test('the incident of a missing HA manager ends when HA has no guests left', async () => {
  const lab = await loseManager(files)
  await lab.call('DELETE', '/cluster/ha/resources/vm:102', {})
  await passUntil(lab, () => lab.incidents[0]!.state === 'resolved')
  expect(lab.events.filter(({ kind }) => kind === 'master.back')).toMatchObject([{ cause: 'no-guests' }])
})

test('the card of a failed node promises no restart while the HA service of another node is dead', async () => {
  const lab = await startLab(files)
  const { haStatus } = lab.proxmox
  lab.proxmox.haStatus = async (options) =>
    (await haStatus(options)).map((entry) =>
      entry.type === 'lrm' && entry.node === 'pve2' ? { ...entry, status: 'pve2 (old timestamp - dead?, Sun)' } : entry,
    )
  await passUntil(lab, () => listKinds(lab).includes('lrm.dead'))
  lab.apply('cutPower', 'pve3')
  await lab.pass(20)

  const readForecast = () => lab.card(nodeIncident(lab)).fields?.[0]?.value
  expect(readForecast()).toMatch(/^HA tries to restart files.* It may choose pve2/)
  expect(readAction(lab)).toContain('pve-ha-lrm on pve2')

  lab.proxmox.haStatus = haStatus
  await lab.pass(30)
  expect(readForecast()).not.toContain('pve2')
})
