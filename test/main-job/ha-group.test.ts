/**
 * The story of an HA group: lines typed into the web chat go through a real bot, Redis and a worker, until the
 * simulated cluster has the group and HA has moved its guests. Proxmox VE 8 stores it as a group, and 9 as a rule.
 */
import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { createProxmoxWriter } from '../../src/proxmox/client.ts'
import { visibleText } from '../card-text.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'

/** Starts Quorum in front of a cluster in which web (100) runs on pve1 and db (101) on pve3, both without HA. */
async function start(pve: '8.4' | '9.2') {
  const installation = await TestInstallation.start({ pve, speed: 0 })
  onTestFinished(() => installation.close())
  const { sim } = installation
  const { clock, nodes } = sim.cluster

  const connection = { cluster: 'main', endpoints: sim.endpoints, tls: { ca: sim.ca } }
  const proxmox = createProxmoxWriter({ ...connection, auth: { token: sim.token } })
  const vm = { memory: 64, scsi0: 'Storage:1', net0: 'virtio,bridge=vmbr0', start: true }
  await proxmox.createGuest('pve1', 'qemu', { ...vm, vmid: 100, name: 'web' })
  await proxmox.createGuest('pve3', 'qemu', { ...vm, vmid: 101, name: 'db' })
  await proxmox.close()
  await clock.advance(60)

  const chat = await installation.both(await installation.environment('ha'), {}, { tempo: 10 })

  /** Types a line, and lets the cluster's time pass until its card has ended. */
  async function run(line: string): Promise<Message> {
    const cardId = await chat.ask('operator', line)
    return until(async () => {
      const { message } = (await chat.messages()).find(({ id }) => id === cardId)!
      if (!['queued', 'running'].includes(message.state ?? '')) return message
      await clock.advance(5)
    }, `the end of ${line}`)
  }

  const findNode = (vmid: number) => nodes.find(({ processes }) => processes.has(vmid))?.name
  return { run, ha: nodes[0]!.config.ha, findNodes: () => [findNode(100), findNode(101)] }
}

test.for([
  {
    pve: '8.4',
    created: { nodes: 'pve2:2,pve1:1', restricted: 1, nofailback: 0 },
    changed: { nodes: 'pve3:5,pve2:1', restricted: 0, nofailback: 1 },
    guest: { state: 'started', group: 'shop' },
  },
  {
    pve: '9.2',
    created: { nodes: 'pve2:2,pve1:1', strict: 1, resources: 'vm:100,vm:101' },
    changed: { nodes: 'pve3:5,pve2:1', strict: 0, resources: 'vm:100,vm:101' },
    guest: { state: 'started', failback: 0 },
  },
] as const)('on Proxmox VE $pve, a group is created, gets guests and is changed', async (expected) => {
  const { run, ha, findNodes } = await start(expected.pve)
  const readGroup = () => (expected.pve === '8.4' ? ha.groups.get('shop') : ha.rules.get('shop')?.keys)
  const listGroups = async () => (await run('ha groups')).table?.rows

  expect((await run('ha group create shop nodes:pve1:1,pve2:2 restricted:true')).state).toBe('ok')
  for (const line of ['ha group create spare pve3', 'ha group delete spare']) expect((await run(line)).state).toBe('ok')
  expect(await listGroups()).toEqual([['shop', 'pve2:2 pve1:1', 'yes', 'yes', 'none']])

  const joined = await run('ha group set shop guests:web,db')
  expect(joined).toMatchObject({ state: 'ok', title: 'HA group shop saved' })
  expect(visibleText(joined)).toContain('only on pve2:2 pve1:1')
  expect(readGroup()).toMatchObject(expected.created)
  expect(findNodes()).toEqual(['pve2', 'pve2'])

  const changed = await run('ha group set shop nodes:pve3:5,pve2:1 restricted:false nofailback:true')
  expect(changed.state).toBe('ok')
  expect(visibleText(changed)).toContain('Running on pve2: web, db')
  expect(readGroup()).toMatchObject(expected.changed)
  expect([...ha.resources.values()]).toMatchObject([{ keys: expected.guest }, { keys: expected.guest }])
  expect(await listGroups()).toEqual([['shop', 'pve3:5 pve2:1', 'no', 'no', 'web (vm:100), db (vm:101)']])

  const failedBack = await run('ha group set shop nofailback:false')
  expect(visibleText(failedBack)).toContain('Migrated from pve2 to pve3: web, db')
  expect([failedBack.state, findNodes()]).toEqual(['ok', ['pve3', 'pve3']])
})
