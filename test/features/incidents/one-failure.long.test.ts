import { expect, test } from 'vitest'
import { pushTitleOf } from '../../../src/core/cards/push.ts'
import { fillPool } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { inWholeRun } from '../../sample.ts'
import { OutageLab } from './outage-lab.ts'

async function startLab(node: string): Promise<OutageLab> {
  const guests = [
    { vmid: 100, name: 'web1', node, start: 'ha' },
    { vmid: 101, name: 'db1', node, start: 'by hand' },
  ] as const
  return OutageLab.start({ nodeCount: 3, guests, pollSeconds: 10 })
}

test.each(['pve1', ...inWholeRun('pve2')])('the loss and return of %s with Ceph is one card', async (node) => {
  const lab = await startLab(node)
  lab.sim.clock.pause = async () => {}
  addCeph(lab.sim)
  fillPool(lab.sim, 'vms', 0.02)
  await lab.pass(60)

  lab.apply('cutPower', node)
  await lab.pass(420)
  expect(lab.card().text).toContain('Data on Ceph is degraded')
  lab.apply('powerOn', node)
  await lab.pass(120)
  await lab.startGuest(101)
  await lab.pass(300)

  expect(lab.allCards.map(({ subject, state }) => [subject, state])).toEqual([[`node ${node}`, 'resolved']])
})

test('the push text of an alert names the guests', async () => {
  const lab = await startLab('pve2')
  lab.apply('cutPower', 'pve2')
  await lab.pass(30)

  expect(pushTitleOf({ message: lab.card() })).toMatch(/^Node pve2 offline: 2 VMs affected\. web1 and db1 are down/)
})

test('a node that only a person can power on gets advice in place of the button', async () => {
  const lab = await startLab('pve2')
  lab.manualPowerNodes = ['pve2']
  lab.apply('cutPower', 'pve2')
  await lab.pass(30)
  const { actions, fields } = lab.card()

  expect(actions?.map(({ label }) => label)).toEqual(['Acknowledge', 'If pve2 stays down', 'Note', 'Resolve'])
  expect(fields?.find(({ name }) => name === 'What to do')?.value).toContain('Use the power button or the BMC of pve2')
})

test('without quorum, only the nodes that Quorum can power on get a button', async () => {
  const lab = await startLab('pve2')
  lab.manualPowerNodes = ['pve2']
  lab.apply('cutPower', 'pve2', 'pve3')
  await lab.pass(30)
  const { actions = [] } = lab.card(lab.incidents.find(({ subject }) => subject === 'quorum'))

  expect(actions.map(({ label }) => label).filter((label) => label.startsWith('Power on'))).toEqual(['Power on pve3'])
})

test('the events of a guest have its name', async () => {
  const lab = await startLab('pve2')
  await lab.call('POST', '/cluster/ha/resources/vm:100/migrate', { node: 'pve3' })
  await lab.pass(120)

  expect(lab.card(lab.allCards[0]).title).toBe('VM 100 (web1) migrated from pve2 to pve3')
})
