/** The incident of a QDevice whose vote some nodes lack, with the real poller, comparison and cards. */
import { expect, test, vi } from 'vitest'
import { predictQuorum } from '../../../src/cluster/ha/prediction/quorum-outcome.ts'
import { readVoters } from '../../../src/cluster/hosts/voters.ts'
import { isQuorate } from '../../../src/simulator/model/model.ts'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import { visibleText } from '../../card-text.ts'
import { OutageLab } from '../incidents/outage-lab.ts'

async function startWithQdevice(nodeCount: number): Promise<OutageLab> {
  const lab = await OutageLab.start({ nodeCount, guests: [], pollSeconds: 4 })
  lab.sim.nodes[0]!.config.corosync!.qdevice = { isConnected: true }
  return lab
}

const listKinds = ({ events }: OutageLab): string[] =>
  events.map(({ kind }) => kind).filter((kind) => kind.startsWith('qdevice'))

test.each([0, 1])(
  'a service that has ended on node %i opens an incident, which only its answer ends',
  async (index) => {
    const lab = await startWithQdevice(2)
    const node = lab.sim.nodes[index]!
    const requests = vi.spyOn(lab.proxmox, 'qdevice')
    changeQdevice(node, 'qdevice-ended')
    await lab.pass(100)
    expect(requests.mock.calls.length).toBeLessThanOrEqual(Math.ceil(100 / 15))
    expect(lab.card().title).toBe(`The QDevice of main does not vote on ${node.name}: corosync-qdevice is not running`)
    expect(visibleText(lab.card())).toContain(`On ${node.name}: \`systemctl enable --now corosync-qdevice\``)

    lab.restartWorker()
    lab.apply('cutPower', node.name)
    await lab.pass(60)
    expect(listKinds(lab)).toEqual(['qdevice.lost'])

    lab.apply('powerOn', node.name)
    await lab.pass(240)
    expect(listKinds(lab)).toEqual(['qdevice.lost', 'qdevice.back'])
    expect(lab.incidents[0]!.state).toBe('resolved')
  },
)

test('a server that is offline is reported once for six nodes, and the removal of the QDevice ends that', async () => {
  const lab = await startWithQdevice(6)
  changeQdevice(lab.sim.nodes[0]!, 'qnetd-ended')
  await lab.pass(60)
  expect(lab.card().title).toBe('The QDevice of main does not vote')
  await lab.pass(160)

  delete lab.sim.nodes[0]!.config.corosync!.qdevice
  await lab.pass(60)
  expect(listKinds(lab)).toEqual(['qdevice.lost', 'qdevice.back'])
})

test('a node that reboots in order opens no incident of the QDevice', async () => {
  const lab = await startWithQdevice(2)
  await lab.pass(20)
  await lab.call('POST', '/nodes/pve2/status', { command: 'reboot' })
  changeQdevice(lab.sim.nodes[1]!, 'qdevice-ended')
  await lab.pass(200)
  expect(lab.events.map(({ kind }) => kind)).toContain('node.back')
  expect(listKinds(lab)).toEqual([])
})

test('a node whose guests take minutes to stop may end its service first', async () => {
  const lab = await startWithQdevice(2)
  await lab.pass(20)
  const bulkStop = { upid: 'UPID:pve2:stopall', type: 'stopall', node: 'pve2', id: '', user: 'root@pam', starttime: 0 }
  vi.spyOn(lab.proxmox, 'clusterTasks').mockResolvedValue([bulkStop as never])
  changeQdevice(lab.sim.nodes[1]!, 'qdevice-ended')
  await lab.pass(120)
  expect(listKinds(lab)).toEqual([])
})

test('a service that is started and cannot connect keeps its incident, with the new next step', async () => {
  const lab = await startWithQdevice(2)
  for (const fault of ['qdevice-ended', 'qdevice-disconnected'] as const) {
    changeQdevice(lab.sim.nodes[1]!, fault)
    await lab.pass(100)
  }
  expect(lab.incidents).toMatchObject([{ state: 'open' }])
  expect(visibleText(lab.card())).toContain('Check the network from pve2')
  expect(lab.card(undefined, 'es').title).toBe('El QDevice de main no vota en pve2: corosync-qdevice no está conectado')
})

test('of four nodes, the one without the vote loses quorum with the second failure, as predicted', async () => {
  const lab = await startWithQdevice(4)
  const pve2 = lab.sim.nodes[1]!
  changeQdevice(pve2, 'qdevice-ended')

  for (const [lost, outcome] of Object.entries({ pve4: 'kept', pve3: 'lost' })) {
    expect(predictQuorum(lost, await readVoters(lab.proxmox, {}))).toBe(outcome)
    lab.apply('cutPower', lost)
    await lab.sim.clock.advance(20)
    expect(isQuorate(lab.sim, pve2)).toBe(outcome === 'kept')
  }
})
