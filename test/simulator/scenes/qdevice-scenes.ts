/**
 * Recreates the situations of `recordings/qdevice` in the simulator and replays their calls. pve3 is removed, and the
 * other two nodes get a QDevice (an external tie-breaking vote). Then its services are stopped, and the nodes and the
 * QDevice's host fail in turn. See scene.ts for how scenes work.
 */
import { cutPower, healNetwork, powerOn, shutDown } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { cutQnetdHost, splitNetwork } from '../../../src/simulator/faults/node-faults.ts'
import { isRunning, lacksProxy } from '../../../src/simulator/model/model.ts'
import { changeQdevice } from '../../../src/simulator/model/qdevice.ts'
import { removeMember } from '../../../src/simulator/system/join.ts'
import { recordedData, type Scene } from './scene.ts'
import { addSmallVm, prepareOffice } from './signal-scenes.ts'

export async function playPair(scene: Scene): Promise<void> {
  scene.player.ourNames.set('10.77.0.14', '10.99.0.250')
  prepareOffice(scene)
  await playRemovedNode(scene)
  await playFailedReboot(scene)

  await playCalls(scene, 'none', ['qdevice', 'status', 'nodes'])
  scene.pve1.config.corosync!.qdevice = { isConnected: true }
  await playCalls(scene, 'both-up', ['qdevice', 'status', 'nodes', 'totem', 'join', 'corosync-qdevice-state'])
  await playStoppedServices(scene)
  await playLosses(scene)
}

/** Replays the recordings named `STATE.CALL`, such as `both-up.status`. */
async function playCalls(scene: Scene, state: string, calls = ['qdevice', 'status']): Promise<void> {
  for (const call of calls) await scene.play(`${state}.${call}`)
}

async function playRemovedNode(scene: Scene): Promise<void> {
  const { cluster, pve1 } = scene
  const pve3 = cluster.nodes[2]!

  // Turn pve1 off for a while, so that pve2 becomes the HA manager.
  addSmallVm(scene, { vmid: 100, name: 'web1', node: 'pve3', state: 'ha' })
  cutPower(cluster, pve1)
  await scene.wait(60)
  powerOn(cluster, pve1)
  await scene.wait(180)

  const comment = '[quorum: failback off while pve3 is drained]'
  await scene.send('PUT /cluster/ha/resources/vm:100', { failback: 0, comment })
  await scene.send('POST /cluster/ha/resources/vm:100/migrate', { node: 'pve2' })
  await scene.wait(90)
  shutDown(cluster, pve3, 'shutdown')
  await scene.waitUntil(() => !pve3.member)
  removeMember(cluster, pve1, 'pve3')
  await scene.wait(80)
  await scene.play('removed-node.status-current')
  await scene.play('removed-node.manager_status', { volatile: ['uid'], ignore: ['results'] })
}

/** Reboots a VM that can't start again, because its ISO image is missing. */
async function playFailedReboot(scene: Scene): Promise<void> {
  const { pve1, player } = scene
  addSmallVm(scene, { vmid: 102, name: 'db1', node: 'pve1', state: 'running' })
  pve1.config.guests.get(102)!.keys.ide2 = 'local:iso/gone.iso,media=cdrom'
  player.ourNames.set('shared:iso', 'local:iso')
  await scene.wait(60)
  await player.call('pve1', {
    auth: 'token quorum@pve!act',
    method: 'POST',
    path: '/nodes/pve1/qemu/102/status/reboot',
  })
  await scene.wait(30)

  for (const { type, upid } of recordedData<{ type: string; upid: string }[]>('reboot-start-fails.tasks')) {
    player.ourNames.set(upid, pve1.tasks.findLast((task) => task.type === type)!.upid)
  }
  await scene.play('reboot-start-fails.tasks', { volatile: ['total'] })
}

async function playStoppedServices(scene: Scene): Promise<void> {
  const { pve1 } = scene
  const pve2 = scene.cluster.nodes[1]!
  changeQdevice(pve2, 'qdevice-ended')
  await playCalls(scene, 'stopped-on-pve2')
  changeQdevice(pve1, 'qdevice-ended')
  await scene.play('stopped-on-both.qdevice')
  changeQdevice(pve2, 'qdevice-repaired')
  await scene.play('stopped-on-pve1.qdevice')
  changeQdevice(pve1, 'qdevice-repaired')

  changeQdevice(pve1, 'qnetd-ended')
  await playCalls(scene, 'qnetd-stopped')
  changeQdevice(pve1, 'qdevice-repaired')
  await scene.play('qnetd-back.qdevice')
}

async function playLosses(scene: Scene): Promise<void> {
  const { cluster, pve1 } = scene
  const pve2 = cluster.nodes[1]!
  shutDown(cluster, pve2, 'shutdown')
  await scene.waitUntil(() => !pve2.member)
  await playCalls(scene, 'pve2-off')
  powerOn(cluster, pve2)
  await scene.playNext('pve2-boots.qdevice')
  await scene.waitUntil(() => isRunning(pve2) && !lacksProxy(pve2))
  await scene.playNext('pve2-boots.qdevice')

  cutPower(cluster, pve1)
  await scene.play('pve1-cut.qdevice')
  await scene.playNext('pve1-cut.status')
  await scene.wait(10)
  await scene.playNext('pve1-cut.status')
  powerOn(cluster, pve1)
  await scene.wait(180)

  splitNetwork(cluster, pve1)
  await scene.wait(10)
  await playCalls(scene, 'split')
  healNetwork(cluster, pve2)
  await scene.wait(10)

  cutQnetdHost(cluster, pve1)
  for (const seconds of [5, 13, 23]) {
    await scene.wait(seconds)
    await scene.playNext('qnetd-host-cut.qdevice')
  }
}
