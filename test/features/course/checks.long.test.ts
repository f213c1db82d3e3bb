import { expect, test } from 'vitest'
import type { StartingStep } from '../../../src/features/course/classroom/starting-state.ts'
import { readBuiltInLessons } from '../../../src/features/course/lessons/lesson-folder.ts'
import { call, createVm, startVm } from '../../../src/features/course/starting-steps.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { openTask } from './lesson-cluster.ts'

const open = (id: string, askedNodeIndex = 0) =>
  openTask(readBuiltInLessons().find((lesson) => lesson.id === id)!.guided, askedNodeIndex)

const web1 = { vmid: 100, name: 'web1' }
const db1 = { vmid: 101, name: 'db1' }
const cut = (node: string): StartingStep => ({ kind: 'cut-power', node })
const restore = (node: string): StartingStep => ({ kind: 'restore-power', node })
const wait = (seconds: number): StartingStep => ({ kind: 'wait', seconds })
const vm100 = '/nodes/pve1/qemu/100'

test('web1 does not count as moved without stopping if it was stopped, migrated and started', async () => {
  const { after, solution } = await open('why-converge')
  const migrate = call('POST', `${vm100}/migrate`, { target: 'pve3' })
  const steps = [startVm(db1, 'pve2'), call('POST', `${vm100}/status/stop`), migrate, startVm(web1, 'pve3')]
  expect(await after(...steps)).toMatch(/^web1 was stopped on the way/)
  expect(await solution()).toEqual(['learn reset'])
})

test('web1 may go to any other node, and may be renamed', async () => {
  const { after } = await open('why-converge')
  expect(await after()).toContain('db1 is not running')
  expect(await after(startVm(db1, 'pve2'))).toContain('still on pve1')
  expect(await after(call('POST', `${vm100}/migrate`, { target: 'pve3', online: 1 }))).toBe('passed')
  expect(await after(call('PUT', '/nodes/pve3/qemu/100/config', { name: 'shop' }))).toBe('passed')
  expect(await after(cut('pve3'))).toContain('pve3, which is offline')
  expect(
    await after(call('POST', '/nodes/pve2/qemu/101/status/stop'), call('DELETE', '/nodes/pve2/qemu/101')),
  ).toContain('db1 no longer exists')
})

test('any weights count that fit the two companies, in any order', async () => {
  const { after, progress } = await open('choose-platform')
  const equal = { scalability: 1, storage: 1, ha: 1, resources: 1, installation: 1, support: 1 }
  expect(await after()).toContain('for the shop is missing')
  progress.triedWeights = [{ ...equal, scalability: 4 }]
  expect(await after()).toContain('OpenStack has not won')
  progress.triedWeights.push({ ...equal, ha: 0, resources: 0, installation: 0 })
  expect(await after()).toMatch(/^A comparison for the shop is missing.*$/)
  progress.triedWeights.push({ ...equal, scalability: 0 })
  expect(await after()).toBe('passed')
})

test('every node needs a repository that works', async () => {
  const { after, sim } = await open('host-requirements')
  expect(await after()).toContain('pve1 cannot get updates')
  for (const node of sim.cluster.nodes)
    node.repositories = { 'no-subscription': true, enterprise: node.name === 'pve3' }
  expect(await after()).toMatch(/^pve3 cannot get updates/)
  expect(await after(cut('pve3'))).toContain('Not online: pve3')
  sim.cluster.nodes[2]!.repositories = { 'no-subscription': true }
  expect(await after(restore('pve3'), wait(20))).toBe('passed')
})

test('the bridge may have any common name, and may use a bond', async () => {
  const { after, solution } = await open('network')
  const bridge = (node: string, iface: string, ports = {}) => [
    call('POST', `/nodes/${node}/network`, { iface, type: 'bridge', autostart: 1, ...ports }),
    call('PUT', `/nodes/${node}/network`),
  ]
  const onCard = { bridge_ports: 'eno2' }
  expect(await after(...bridge('pve1', 'vmbr7', onCard))).toMatch(/^pve2 has no second bridge/)
  expect(await solution()).toEqual(['pve2', 'pve3'].map((node) => `node network ${node} vmbr7 type:bridge ports:eno2`))
  expect(await after(...bridge('pve2', 'vmbr7', onCard), ...bridge('pve3', 'vmbr5'))).toMatch(
    /^pve3 has no second bridge/,
  )
  expect(await after(...bridge('pve3', 'vmbr8', onCard))).toContain('is called vmbr8, not vmbr7')
  const bond = call('POST', '/nodes/pve3/network', { iface: 'bond0', type: 'bond', slaves: 'eno2', autostart: 1 })
  expect(
    await after(
      call('DELETE', '/nodes/pve3/network/vmbr8'),
      bond,
      ...bridge('pve3', 'vmbr7', { bridge_ports: 'bond0' }),
    ),
  ).toBe('passed')
})

test('the cluster may have any name, and needs all three nodes online', async () => {
  const { after, sim } = await open('create-cluster')
  expect(await after()).toContain('not in a cluster yet')
  formCluster(
    sim.cluster.nodes.filter(({ name }) => name !== 'pve2'),
    'office',
  )
  expect(await after()).toBe('pve2 has not joined the cluster.')
  formCluster(sim.cluster.nodes, 'office')
  expect(await after()).toBe('passed')
  expect(await after(cut('pve2'))).toContain('Not online: pve2')
})

test('any one node may be missing, by power, network or shutdown', async () => {
  const { after } = await open('quorum')
  expect(await after({ kind: 'cut-network', node: 'pve2' })).toContain('db1 is not running')
  expect(await after(startVm(db1, 'pve1'))).toBe('passed')
  expect(await after(cut('pve3'))).toContain('no quorum')
  expect(await after(restore('pve3'), { kind: 'restore-network', node: 'pve2' })).toContain(
    'All three nodes are online',
  )
  expect(await after(call('POST', '/nodes/pve3/status', { command: 'shutdown' }), wait(30))).toBe('passed')
})

test('db1 proves nothing about quorum if it was started before the cut', async () => {
  const { after } = await open('quorum')
  expect(await after(startVm(db1, 'pve1'), cut('pve3'))).toMatch(/^db1 was started before the node was offline/)
  expect(await after(call('POST', '/nodes/pve1/qemu/101/status/stop'), startVm(db1, 'pve1'))).toBe('passed')
})

test('the disk array is as good as the NAS, but a folder that is only marked as shared is not', async () => {
  const { after } = await open('shared-storage')
  expect(await after(call('PUT', '/storage/local', { shared: 1, content: 'images' }))).toContain('really share')
  expect(
    await after(
      call('POST', '/storage', {
        storage: 'nas',
        type: 'nfs',
        server: '172.16.1.20',
        export: '/volume1/NASAccess',
        content: 'iso',
      }),
    ),
  ).toContain('must accept images')
  expect(await after(call('PUT', '/storage/nas', { content: 'images', nodes: 'pve1,pve2' }))).toContain(
    'on all three nodes',
  )
  expect(
    await after(
      call('POST', '/storage', { storage: 'array', type: 'lvm', vgname: 'vg_array', shared: 1, content: 'images' }),
    ),
  ).toContain('still on local-lvm')
  expect(await after(call('POST', `${vm100}/move_disk`, { disk: 'scsi0', storage: 'array' }))).toBe('passed')
})

test('any VM counts that is large enough, whatever earlier tries are left', async () => {
  const { after } = await open('vm-from-iso')
  expect(await after()).toContain('no VM yet')
  expect(await after(createVm(web1, 'pve1', { scsi0: 'local-lvm:4' }))).toMatch(
    /cores: 1 of 2.*memory: 1 GiB of 4 GiB.*local-lvm.*no ISO/s,
  )
  expect(
    await after(createVm(db1, 'pve3', { sockets: 2, memory: 8192, ide2: 'NASAccess:iso/Win11.iso,media=cdrom' })),
  ).toMatch(/^db1 is not running/)
  expect(await after(startVm(db1, 'pve3'))).toBe('passed')
})

test('memory that a running VM gets only at its next start does not count', async () => {
  const { after } = await open('vm-from-iso')
  const small = createVm(web1, 'pve1', { cores: 2, memory: 2048, ide2: 'NASAccess:iso/debian-12.iso,media=cdrom' })
  const enlarge = call('PUT', `${vm100}/config`, { memory: 4096 })
  expect(await after(small, startVm(web1, 'pve1'), enlarge)).toMatch(/^web1 still runs with its old settings/)
  expect(await after(call('POST', `${vm100}/status/reboot`))).toBe('passed')
})

test('a full clone counts, but neither a new VM nor its clone', async () => {
  const { after } = await open('templates-and-containers')
  expect(await after(createVm(web1, 'pve1'), startVm(web1, 'pve1'))).toMatch(/No VM has been cloned.*no container/s)
  expect(await after(call('POST', `${vm100}/clone`, { newid: 105 }))).toContain('No VM has been cloned')
  const container = call('POST', '/nodes/pve2/lxc', {
    vmid: 200,
    hostname: 'dns',
    storage: 'local-lvm',
    rootfs: 'local-lvm:2',
    ostemplate: 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst',
  })
  expect(
    await after(container, call('POST', '/nodes/pve1/qemu/9000/clone', { newid: 101, name: 'db1', full: 1 })),
  ).toMatch(/db1 is not running.*dns is not running/s)
  expect(await after(startVm(db1, 'pve1'), call('POST', '/nodes/pve2/lxc/200/status/start'))).toBe('passed')
})

test('the HA group may have any name and order, and the drive may hold a shared image', async () => {
  const { after } = await open('ha-groups')
  const type = 'node-affinity'
  expect(await after()).toContain('HA does not manage')
  expect(await after(call('POST', '/cluster/ha/resources', { sid: 'vm:100' }))).toContain('in no HA group')
  expect(
    await after(
      call('POST', '/cluster/ha/rules', { rule: 'mine', type, resources: 'vm:100', nodes: 'pve1,pve2,pve3' }),
    ),
  ).toContain('different priority')
  expect(await after(call('PUT', '/cluster/ha/rules/mine', { type, nodes: 'pve1:90,pve3:20,pve2' }))).toMatch(
    /ide2 depends on local\.$/,
  )
  expect(await after(call('PUT', `${vm100}/config`, { ide2: 'NASAccess:iso/debian-12.iso,media=cdrom' }))).toBe(
    'passed',
  )
  expect(await after(call('PUT', '/cluster/ha/resources/vm:100', { state: 'ignored' }))).toContain('not asked to keep')
})

test('only failures count that moved web1, and a network cut is a crash too', async () => {
  const { after } = await open('shutdown-and-crash', 1)
  const shutDown = (node: string) => [call('POST', `/nodes/${node}/status`, { command: 'shutdown' }), wait(300)]
  expect(await after(...shutDown('pve3'), restore('pve3'), wait(100))).toMatch(/after a shutdown.*from a crash/s)
  expect(await after(...shutDown('pve1'), restore('pve1'), wait(300))).toMatch(/^web1 has not yet been recovered/)
  expect(await after({ kind: 'cut-network', node: 'pve1' }, wait(300))).toBe('passed')
})

test('the nodes may return in any order, and the check does not name the VM that is down', async () => {
  const { after } = await open('two-nodes-lost')
  expect(await after()).toContain('Not online: pve2, pve3')
  expect(await after(restore('pve3'), wait(300))).toContain('Not online: pve2.')
  expect(await after(restore('pve2'), wait(200))).toBe('A VM is still down. The list of VMs shows which.')
  expect(await after(startVm(db1, 'pve3'))).toBe('passed')
})

test('a disk of any node may be pulled, and Ceph must have made its copies again', async () => {
  const { after, sim } = await open('own-storage')
  expect(await after()).toContain('no Ceph storage')
  addCeph(sim.cluster)
  expect(await after()).toContain('still on local-lvm')
  expect(await after(call('POST', `${vm100}/move_disk`, { disk: 'scsi0', storage: 'vms' }))).toMatch(
    /^Ceph has not lost a disk/,
  )
  expect(await after({ kind: 'cut-disk', node: 'pve3' }, wait(30))).toContain('lacks its third copy')
  expect(await after(wait(900))).toBe('passed')
  expect(await after({ kind: 'restore-disk', node: 'pve3' }, wait(30))).toMatch(/^Ceph has not lost a disk/)
})
