/**
 * Replays the calls that were recorded on a three-node Proxmox VE 8.4 cluster against the simulator. They cover HA
 * groups, logins, migrations and statistics. See scene.ts for how scenes work.
 */
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest, addSharedStorage } from '../../cluster/ha/recorded-site.ts'
import { type Scene, singleCalls } from './scene.ts'

export async function playVersion8(scene: Scene): Promise<void> {
  await prepareSite(scene)
  await scene.play('version', { volatile: ['version', 'repoid'] })
  await playRange(scene, 'auth.unknown-user', 'group.delete-used')
  await playRunningVm(scene)
  await playRange(scene, 'rrd.unknown-guest', 'resource.delete')
  await playDeadNode(scene)
}

/** Plays the recordings from `first` to `last` in their recorded order, because each builds on the earlier ones. */
async function playRange(scene: Scene, first: string, last: string): Promise<void> {
  const names = singleCalls.map(({ name }) => name)
  for (const name of names.slice(names.indexOf(first), names.indexOf(last) + 1)) await scene.play(name)
}

async function prepareSite(scene: Scene): Promise<void> {
  const { cluster, pve1 } = scene
  addSharedStorage(cluster, pve1.config)

  const guests = [
    { vmid: 201, name: 'web1', node: 'pve1', running: true },
    { vmid: 202, name: 'db1', node: 'pve2', running: true },
    { vmid: 203, name: 'app1', node: 'pve3', running: true },
    { vmid: 204, name: 'cache1', node: 'pve2', running: true },
    { vmid: 210, name: 'tpl', node: 'pve1', template: true },
  ]
  for (const guest of guests) addGuest(cluster, pve1.config, { ...guest, cores: 1, gigabytes: 1 }).keys.memory = '128'
  // Remove db1's disk, which has no volume behind it, so that db1 can start on another node.
  delete pve1.config.guests.get(202)!.keys.scsi0
  await scene.run('POST /nodes/pve1/qemu', { vmid: 900, name: 'rec1', memory: 64 })

  await scene.send('POST /cluster/ha/groups', { group: 'web', nodes: 'pve1:3,pve2:2,pve3:1' })
  await scene.send('POST /cluster/ha/groups', { group: 'db', nodes: 'pve2:2,pve3:1', restricted: 1 })
  await scene.send('POST /cluster/ha/resources', { sid: 'vm:201', group: 'web', max_restart: 3 })
  await scene.send('POST /cluster/ha/resources', { sid: 'vm:202', group: 'db' })
  await scene.send('POST /cluster/ha/resources', { sid: 'vm:203' })
  await scene.wait(60)
}

async function playRunningVm(scene: Scene): Promise<void> {
  // The newest recorded row of the VM's statistics is from before its start.
  await scene.wait(60)
  await scene.play('rrd.guest-hour')

  await scene.send('PUT /cluster/ha/resources/vm:900', { state: 'started' })
  await scene.wait(60)
  await scene.play('migrate.preconditions-running')
  await scene.play('qemu.list')
  await scene.play('rrd.node-day')

  // These values are specific to the recording machine. The keys within them are still compared.
  const machineSpecific = ['cpuinfo', 'current-kernel', 'kversion', 'pveversion']
  await scene.play('node.status', { volatile: machineSpecific })

  // Any node can be the HA manager, and db1 happened to be starting when the status was recorded.
  await scene.play('ha.status', { ignoreMembers: ['master', 'service:vm:202'] })
}

/** The only node of a restricted group loses power, so HA finds no node on which to recover its guest. */
async function playDeadNode(scene: Scene): Promise<void> {
  await scene.send('DELETE /cluster/ha/resources/vm:203')
  await scene.send('POST /cluster/ha/groups', { group: 'solo', nodes: 'pve2', restricted: 1 })
  await scene.send('POST /cluster/ha/resources', { sid: 'vm:204', group: 'solo' })
  await scene.wait(60)

  cutPower(scene.cluster, scene.cluster.nodes[1]!)
  await scene.wait(300)
  await scene.play('ha.status-restricted-node-dead', { ignoreMembers: ['master'] })
}
