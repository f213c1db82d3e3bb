/**
 * Drains, `impact` and HA changes know the same obstacles as `vm migrate`, which refuses nothing that Proxmox accepts.
 */
import { expect, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import { type Change, inTurn, openSite } from '../guards/guard-case.ts'
import { Caller } from '../simulator/calls.ts'
import { changeHardware, changeStorage, container, onTank, replicate, snapshot, tank, vm } from './situations.ts'

const withIsoInSnapshot = inTurn(vm('ha'), snapshot({ ide2: 'local:iso/debian.iso,media=cdrom' }))

test.each<[title: string, given: Change, line: string, shows: RegExp]>([
  [
    'a drain avoids a node with too few threads',
    inTurn(changeHardware(1, { cpus: 4 }), vm('running', { cores: 8 })),
    'node drain pve3',
    /web.*pve2/,
  ],
  [
    'a drain takes a replicated VM to the target of its replication',
    inTurn(tank, vm('running', onTank), replicate({ target: 'pve2' })),
    'node drain pve3 local:true',
    /web.*pve2/,
  ],
  [
    'impact knows that a snapshot keeps the node from shutting down',
    withIsoInSnapshot,
    'impact pve3 kind:migrate',
    /web would block the shutdown.*its snapshot before holds/s,
  ],
  [
    'a shutdown under the policy migrate warns of it',
    inTurn(withIsoInSnapshot, ({ config }) => Object.assign(config.options, { ha: 'shutdown_policy=migrate' })),
    'node shutdown pve3',
    /pve3 does not finish shutting down: .*web/,
  ],
  [
    'ha migrate names the cause for a stranded guest, instead of its HA state',
    inTurn(
      vm('ha'),
      changeStorage('Storage', { nodes: ['pve3'] }),
      (site) => site.powerOff(3),
      (site) => site.wait(400),
    ),
    'ha migrate web pve2',
    /its own node does not have, so it cannot leave/,
  ],
  ['ha migrate refuses it', withIsoInSnapshot, 'ha migrate web pve1', /its snapshot before holds/],
  [
    'ha relocate refuses a node on which the VM cannot start',
    inTurn(changeHardware(1, { cpus: 4 }), vm('ha', { cores: 8 })),
    'ha relocate web pve1',
    /more vCPUs than the target has threads/,
  ],
  [
    'ha add names the node with too few threads',
    inTurn(changeHardware(1, { cpus: 4 }), vm('running', { cores: 8 })),
    'ha add web',
    /8 vCPU, more than the threads of pve1/,
  ],
  [
    'vm set asks before it gives an HA VM more cores than another node has threads',
    inTurn(changeHardware(1, { cpus: 4 }), vm('ha')),
    'vm set web cores:6',
    /6 vCPU, more than the threads of pve1.*\[Confirm/s,
  ],
  [
    'vm start names the disk that a recovered VM has left behind',
    inTurn(
      vm('ha', { scsi0: 'local-lvm:vm-100-disk-0,size=1G' }),
      (site) => site.powerOff(3),
      (site) => site.wait(400),
    ),
    'vm start web',
    /which does not have its disk scsi0.*\(why 100\)/s,
  ],
  [
    'a stopped VM may go to a node with too few threads, after a warning',
    inTurn(changeHardware(1, { cpus: 4 }), vm('stopped', { cores: 8 })),
    'vm migrate web pve1',
    /It may not start on pve1.*\[Confirm/s,
  ],
])('%s', async (_title, given, line, shows) => {
  const site = await openSite('cluster')
  await given(site)
  expect(visibleText(await site.harness.say(line, 'admin'))).toMatch(shows)
})

test.each<[title: string, given: Change]>([
  [
    'a container with more cores than the target has threads',
    inTurn(changeHardware(1, { cpus: 4 }), container('running', { cores: 8 })),
  ],
  ['a container with a device', container('running', { dev0: '/dev/net/tun' })],
  ['a linked clone on LVM-thin', vm('running', { scsi0: 'local-lvm:vm-100-disk-0,size=1G' })],
  [
    'a stopped VM to a node that it is not replicated to',
    inTurn(tank, vm('stopped', onTank), replicate({ target: 'pve2' })),
  ],
  [
    'a running VM with snapshots to its replica',
    inTurn(tank, vm('running', onTank), snapshot(), replicate({ target: 'pve1' })),
  ],
  [
    'a running VM whose local disk is newer than its snapshots',
    inTurn(vm('running', { scsi1: 'local-lvm:vm-100-disk-1,size=1G' }), snapshot({ scsi1: 'none,media=cdrom' })),
  ],
])('%s is planned and migrates', async (_title, given) => {
  const site = await openSite('cluster')
  await given(site)
  const { type } = site.config.guests.get(100)!
  expect((await site.harness.say('vm migrate web pve1 local:true', 'admin')).error).toBeUndefined()

  const caller = new Caller(site.harness.sim)
  const options = type === 'qemu' ? { online: 1, 'with-local-disks': 1 } : { restart: 1 }
  const task = await caller.begin('POST', `/nodes/pve3/${type}/100/migrate`, { target: 'pve1', ...options })
  await site.wait(120)
  caller.player.close()
  expect(task.exitstatus).toBe('OK')
})
