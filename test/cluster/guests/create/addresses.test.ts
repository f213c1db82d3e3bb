/** When the fixed address of a new VM needs a confirmation. `../new-guest-plans.test.ts` has the plain cases. */

import { expect, test } from 'vitest'
import { addGuest } from '../../../../src/simulator/odd/add-guest.ts'
import { fieldOf } from '../../../commands/fixtures/ha-harness.ts'
import { useSite } from './site.ts'

const site = useSite()
const owner = { name: 'db', net0: 'virtio,bridge=vmbr0,tag=20', ipconfig0: 'ip=10.0.0.5/16' }

/** Asks for a VM with 10.0.0.5 on VLAN 20 of vmbr0. Returns the state of the reply, and whose address that is. */
async function ask(source = 'template:cloud') {
  const card = await site.say(`${source} ip:10.0.0.5/24`)
  return [card.state, /the address of (.*)\./.exec(fieldOf(card, 'Address in use') ?? '')?.[1]]
}

function addRunningGuest(vmid: number, keys: Record<string, string>): void {
  addGuest(site.cluster, { vmid, name: keys.name!, node: 'pve1', state: 'running', keys })
}

test('a stopped guest with the address is only named, and a template is not', async () => {
  site.addGuest(150, owner, { template: true })
  expect(await ask()).toEqual(['queued', undefined])
  site.addGuest(150, owner)
  expect(await ask()).toEqual(['queued', 'VM 150 (db)'])
})

test('a running guest is only named if it is on another bridge, or the new VM stays stopped', async () => {
  addRunningGuest(150, owner)
  expect(await ask()).toEqual(['waiting', 'VM 150 (db)'])
  expect(await ask('image:debian-13 vlan:20 start:false')).toEqual(['queued', 'VM 150 (db)'])
  site.keysOf(150).net0 = 'virtio,bridge=vmbr1,tag=20'
  expect(await ask()).toEqual(['queued', 'VM 150 (db)'])
})

test("an address from DHCP counts if the guest's agent reports it", async () => {
  addRunningGuest(150, { ...owner, ipconfig0: 'ip=dhcp', agent: '1' })
  const addresses = [{ 'ip-address': '10.0.0.5', 'ip-address-type': 'ipv4', prefix: 24 }]
  site.beforeCall = ({ path }) =>
    path.includes('/agent/') ? { result: [{ name: 'eth0', 'ip-addresses': addresses }] } : undefined
  expect(await ask()).toEqual(['waiting', 'VM 150 (db)'])
})

test('a running guest is compared however many newer ones there are', async () => {
  addRunningGuest(150, owner)
  for (let vmid = 200; vmid < 220; vmid++) site.addGuest(vmid, { name: `vm${vmid}` })
  expect(await ask()).toEqual(['waiting', 'VM 150 (db)'])
})

test.each([
  ['will start it', {}, ['waiting', 'db']],
  ['will leave it stopped', { payload: { start: false } }, ['queued', 'db']],
  ['uses another VLAN', { values: { ip: '10.0.0.5/24', vlan: '30' } }, ['queued', 'db']],
  ['has ended', { endedAt: 1 }, ['queued', undefined]],
])('a job creates a guest with the address, and %s', async (_what, change, result) => {
  const placement = { name: 'db', memoryBytes: 1, nodes: ['pve1'], prefers: 'emptiest' }
  const job = { cluster: 'main', placement, payload: { start: true }, values: { ip: '10.0.0.5/24', vlan: '20' } }
  site.harness.jobs.views = [{ ...job, ...change } as never]
  expect(await ask()).toEqual(result)
})

test('a user who is limited to a pool does not learn the names of guests outside it', async () => {
  addRunningGuest(150, owner)
  site.config.access.pools.set('class', { poolid: 'class', vmids: new Set([9001]), storages: new Set() })
  site.harness.grants.push({ role: 'operator', who: ['web:student'], pools: ['class'] })
  const card = await site.harness.say('vm create app template:cloud pool:class ip:10.0.0.5/24', 'student')
  expect(fieldOf(card, 'Address in use')).toBe('10.0.0.5 is also the address of another guest.')
})
