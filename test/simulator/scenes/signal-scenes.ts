/**
 * Recreates the situations of `recordings/signals` in the simulator and replays their calls, which cover node services,
 * a VM's charts, backup and guest agent, and booting nodes. See scene.ts for how scenes work.
 *
 * The cluster has three nodes and the shared directory `nas`. Only VM 110 has an operating system and a guest agent.
 */
import { GIB } from '../../../src/simulator/base/sizes.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import type { Rules } from '../replay.ts'
import { recordedData, type Scene } from './scene.ts'

const pressures = ['cpu', 'io', 'memory'].flatMap((resource) => [`pressure${resource}some`, `pressure${resource}full`])

/**
 * Ignores the fields from QEMU's monitor that Proxmox passes on, but Quorum doesn't read and the simulator doesn't
 * have.
 */
const fullListRules: Rules = {
  volatile: pressures,
  ignore: ['balloon', 'ballooninfo', 'blockstat', 'freemem', 'proxmox-support', 'running-machine', 'running-qemu'],
}

/** Allows for the simulator using elliptic-curve keys, which is faster, and writing IPv6 addresses in short form. */
const certificateRules: Rules = { volatile: ['san', 'public-key-type', 'public-key-bits'] }

/** Services that an installation from Proxmox's ISO image has, but the recording machines didn't. */
const missingUnits = [
  'ksmtuned',
  'lxcfs',
  'postfix',
  'proxmox-firewall',
  'pve-lxc-syscalld',
  'pvefw-logger',
  'spiceproxy',
]

/** Gives the cluster the recorded one's name (`office`), memory, second bridge and shared storage. */
export function prepareOffice({ cluster, pve1, player }: Scene): void {
  player.ourNames.set('10.77.0.', '10.99.0.')
  pve1.config.corosync!.name = 'office'
  for (const node of cluster.nodes) {
    node.hardware.memory = 25_273_536_512
    node.interfaces.push({
      iface: 'vmbr1',
      type: 'bridge',
      method: 'manual',
      method6: 'manual',
      families: ['inet'],
      active: 1,
      priority: 5,
    })
  }

  const content = ['images', 'backup', 'snippets']
  pve1.config.storages.set('nas', {
    storage: 'nas',
    type: 'dir',
    content,
    shared: true,
    disable: false,
    options: { path: '/mnt/nas' },
  })
  const snippet = { name: 'snippets/user.yaml', content: 'snippets', format: 'snippet', size: 14, ctime: 1 } as const
  cluster.shared.set('dir:/mnt/nas', { total: 252 * GIB, baseUsed: 0, volumes: [snippet] })
}

export function addSmallVm({ cluster }: Scene, vm: Omit<Parameters<typeof addGuest>[1], 'keys'>): void {
  const scsi0 = `nas:${vm.vmid}/vm-${vm.vmid}-disk-0.qcow2,size=64M`
  addGuest(cluster, { ...vm, keys: { memory: '64', scsi0, net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr1' } })
}

export async function playNodes(scene: Scene): Promise<void> {
  prepareOffice(scene)
  for (const node of ['own-node', 'other-node']) await scene.play(`certificates-info.${node}`, certificateRules)
  for (const state of ['running', 'not-installed']) await scene.play(`chrony-state.${state}`)
  for (const load of ['alone', 'alone-quiet', 'three-at-once'])
    await scene.play(`services.${load}`, { ignoreMembers: missingUnits })
  for (const reader of ['read', 'act', 'root']) await scene.play(`snippets.${reader}`)

  scene.adoptTasks('tasks.cluster', 'tasks.since-limit-5000')
  for (const name of ['tasks.since-limit-5000', 'tasks.since-limit-5', 'tasks.cluster', 'auditor.backup-tasks'])
    await scene.play(name)
}

export async function playLinuxVm(scene: Scene): Promise<void> {
  prepareOffice(scene)
  addSmallVm(scene, { vmid: 101, name: 'app1', node: 'pve2', state: 'running' })
  addSmallVm(scene, { vmid: 102, name: 'db1', node: 'pve1', state: 'running' })
  addSmallVm(scene, { vmid: 900, name: 'tiny-template', node: 'pve1', state: 'template' })

  // The yearly chart has six-hour steps, none of which ended while the recorded VM existed. Wait for a new one to
  // begin.
  const yearStepSeconds = 6 * 3600
  await scene.wait(yearStepSeconds - (scene.cluster.clock.now() % yearStepSeconds) + 60)
  await scene.run('POST /nodes/pve1/qemu', {
    vmid: 110,
    name: 'lin1',
    agent: 1,
    memory: 384,
    ostype: 'l26',
    tags: 'prod;web',
    boot: 'order=scsi0;net0',
    net0: 'virtio,bridge=vmbr1',
    scsihw: 'virtio-scsi-single',
    scsi0: 'nas:0.0625,format=qcow2',
    scsi1: 'nas:0.0625,format=qcow2,backup=0',
  })
  await scene.run('POST /nodes/pve1/qemu/110/status/start')
  await scene.wait(45 * 60)
  for (const timeframe of ['hour', 'day', 'week', 'month', 'year']) await scene.play(`rrddata.${timeframe}`)

  await playBackup(scene)
  await playAgent(scene)
  await scene.play('vncproxy.generate-password', { volatile: ['cert', 'password'] })
}

async function playBackup(scene: Scene): Promise<void> {
  const guest = scene.pve1.config.guests.get(110)!
  await scene.play('qemu-full.running', fullListRules)
  await scene.send('POST /nodes/pve1/vzdump', { vmid: 110, storage: 'nas', compress: 'zstd' })
  await scene.waitUntil(() => guest.lock === 'backup')
  await scene.play('qemu-full.during-backup', fullListRules)
  await scene.waitUntil(() => guest.lock === undefined)

  const archive = await scene.adoptBackup('nas', 'vzdump-qemu-110-2026_12_30-01_32_04.vma.zst')
  await scene.play('auditor.backup-list')
  await scene.play('restore.extractconfig')

  const { name, tags, description, onboot, protection, net0 } =
    recordedData<Record<string, unknown>>('restore.copy-config')
  await scene.run('POST /nodes/pve1/qemu', {
    vmid: 103,
    archive,
    unique: 1,
    name,
    tags,
    description,
    onboot,
    protection,
  })
  await scene.send('PUT /nodes/pve1/qemu/103/config', { net0 })
  await scene.play('restore.copy-config')
}

async function playAgent(scene: Scene): Promise<void> {
  // The simulated agent only lists the commands that it implements.
  await scene.play('agent-info.answers', { volatile: ['version'], openLists: true })
  await scene.play('agent-info.not-configured')
  await scene.play('agent-info.forbidden')

  scene.pve1.config.guests.get(110)!.fileSystems = []
  await scene.play('agent-fsinfo.initramfs')

  scene.pve1.processes.get(110)!.trouble = 'panic'
  await scene.play('agent-info.kernel-panic')
  await scene.play('status-current.kernel-panic', { volatile: pressures })
}

/** Cuts and restores the power of pve3, which VM 100 prefers, and then of pve1, which runs the HA manager. */
export async function playBoots(scene: Scene): Promise<void> {
  const { cluster, pve1 } = scene
  const pve3 = cluster.nodes[2]!
  const getService = () => pve1.config.ha.manager.service_status?.['vm:100']
  prepareOffice(scene)
  addSmallVm(scene, { vmid: 100, name: 'web1', node: 'pve3', state: 'ha' })
  await scene.send('POST /cluster/ha/rules', {
    rule: 'home',
    type: 'node-affinity',
    resources: 'vm:100',
    nodes: 'pve3:2,pve2:1',
  })
  await scene.waitUntil(() => getService()?.running === 1)

  cutPower(cluster, pve3)
  await scene.waitUntil(() => getService()?.node === 'pve2' && getService()?.running === 1)
  powerOn(cluster, pve3)
  await scene.waitUntil(() => getService()?.state === 'migrate')
  for (const call of ['cluster-status', 'resources', 'ha-status', 'node-status']) await scene.play(`boot.${call}`)

  // In the recording, the manager failed before it had learned that the VM was running on pve3.
  await scene.waitUntil(() => getService()?.node === 'pve3')
  cutPower(cluster, pve1)
  await scene.wait(80)
  powerOn(cluster, pve1)
  await scene.wait(120)
  await scene.play('ha-status.after-manager-loss')
  await scene.waitUntil(() => getService()?.running === 1)
}
