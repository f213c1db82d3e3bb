import { describe, expect, test } from 'vitest'
import {
  type CheckTopic,
  type ClusterFacts,
  checkNodes,
  findWorstVerdict,
  type NodeFacts,
} from '../../../src/cluster/nodes/node-check.ts'
import { clockOffsets } from '../../../src/cluster/nodes/node-facts.ts'
import { hostsEn, hostsEs } from '../../../src/cluster/nodes/texts.ts'

const GIB = 1024 ** 3
const GB = 1e9

const disk = { devpath: '/dev/sda', type: 'ssd', size: 480 * GB, used: 'partitions', health: 'PASSED', lifeLeft: 99 }
const boot = (parent: string) => ({ ...disk, devpath: `${parent}2`, parent, type: 'partition', used: 'EFI' })
const status = { machine: 'x86_64', flags: ['lm', 'vmx'], memory: 64 * GIB, version: '9.2.1', rootTotal: 90 * GB }

/** Returns the facts of a node that has one repository, which is enabled if it has a URI. */
const withRepository = (handle: string, ...enabledUris: string[]) => ({
  repositories: [{ handle, on: enabledUris.length > 0 }],
  aptSources: { errors: [], enabledUris },
})

/** A node that meets all requirements. */
const good: NodeFacts = {
  name: 'pve1',
  online: true,
  status,
  disks: [disk, { ...disk, devpath: '/dev/sdb' }, boot('/dev/sda'), boot('/dev/sdb')],
  interfaces: [
    { iface: 'eno1', type: 'eth', active: true },
    { iface: 'eno2', type: 'eth', active: true },
    { iface: 'vmbr0', type: 'bridge', active: true, cidr: '172.16.1.103/24' },
  ],
  cards: [{ iommuGroup: 3 }],
  ...withRepository('enterprise', 'https://enterprise.proxmox.com/debian/pve'),
  subscription: 'active',
  address: '172.16.1.103',
  clockOffset: 0,
  served: 0,
  promised: 8 * GIB,
}
const links = ['172.16.1.103', '172.16.3.103']
const other = (name: string, changes: Partial<NodeFacts> = {}): NodeFacts => ({ ...good, name, ...changes })
const corosync = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, votes: 1, links }))
const site = (changes: Partial<NodeFacts>, more: Partial<ClusterFacts> = {}): ClusterFacts => ({
  hosts: [{ ...good, ...changes }, other('pve2'), other('pve3')],
  corosync,
  ...more,
})

const judged = (topic: CheckTopic, of: ClusterFacts) =>
  checkNodes(of).find((one) => one.topic === topic && one.node === 'pve1')

test('a node that meets all requirements passes every check', () => {
  const findings = checkNodes(site({}))
  expect(findings.filter(({ verdict }) => verdict !== 'pass')).toEqual([])
  expect(new Set(findings.map(({ topic }) => topic)).size).toBe(Object.keys(hostsEn.topics).length)
})

describe.each<[string, CheckTopic, string, string, Partial<NodeFacts>]>([
  ['POWER blades', 'architecture', 'fail', 'other-host', { status: { ...status, machine: 'ppc64le' } }],
  ['no VT', 'virtualization', 'fail', 'bios', { status: { ...status, flags: ['lm'] } }],
  ['no VT in a VM', 'virtualization', 'fail', 'nested', { status: { ...status, flags: ['lm', 'hypervisor'] } }],
  ['no VT-d', 'passthrough', 'warn', 'iommu', { cards: [{}] }],
  ['half a GB', 'memory', 'fail', 'memory', { status: { ...status, memory: GIB / 2 }, promised: 0 }],
  ['80 TB of ZFS', 'memory', 'warn', 'memory-left', { served: 80 * 1024 ** 4 }],
  ['all promised', 'memory', 'warn', 'memory-left', { promised: 63 * GIB }],
  ['a USB stick', 'boot-disk', 'warn', 'boot-usb', { disks: [{ ...disk, type: 'usb' }, boot('/dev/sda')] }],
  ['28 GB', 'boot-disk', 'warn', 'boot-small', { disks: [{ ...disk, size: 28 * GB }, boot('/dev/sda')] }],
  ['one boot disk', 'boot-disk', 'pass', 'boot-single', { disks: [disk, boot('/dev/sda')] }],
  ['hard disks', 'disks', 'warn', 'ssd', { disks: [{ ...disk, type: 'hdd' }] }],
  ['a dying disk', 'disks', 'fail', 'replace', { disks: [{ ...disk, health: 'FAILED' }] }],
  ['a worn disk', 'disks', 'warn', 'replace', { disks: [{ ...disk, lifeLeft: 4 }] }],
  ['one card', 'cards', 'warn', 'second-card', { interfaces: good.interfaces!.slice(1) }],
  ['no card', 'cards', 'fail', 'card', { interfaces: [] }],
  [
    'another range',
    'address',
    'warn',
    'one-range',
    { address: '10.0.0.3', interfaces: [{ iface: 'vmbr0', type: 'bridge', active: true, cidr: '10.0.0.3/24' }] },
  ],
  ['ten seconds off', 'clock', 'warn', 'chrony', { clockOffset: -10 }],
  ['an hour off', 'clock', 'fail', 'chrony', { clockOffset: 3600 }],
  ['an older patch', 'version', 'warn', 'same-version', { status: { ...status, version: '9.1.4' } }],
  ['the major before', 'version', 'fail', 'same-version', { status: { ...status, version: '8.4.1' } }],
  ['enterprise unpaid', 'updates', 'fail', 'no-subscription', { subscription: 'notfound' }],
  ['no repository', 'updates', 'fail', 'no-subscription', withRepository('enterprise')],
  ['the test one', 'updates', 'warn', 'no-test', withRepository('test', 'http://download.proxmox.com/debian/pve')],
  ['off', 'reach', 'fail', 'switch-on', { online: false }],
])('%s', (_, topic, verdict, todo, changes) => {
  test(`${topic}: ${verdict}, ${todo}`, () => {
    expect(judged(topic, site(changes))).toMatchObject({ verdict, todo })
  })

  test('has texts in both languages', () => {
    for (const strings of [hostsEn, hostsEs]) {
      const { found } = judged(topic, site(changes))!
      expect((strings.todo as Record<string, string>)[todo]).toMatch(/\S/)
      expect((strings.found as Record<string, string>)[found]).toMatch(/\S/)
    }
  })
})

test('a node that updates from a mirror is not said to lack a repository', () => {
  const aptSources = { errors: [], enabledUris: ['http://mirror.example.org/debian/pve'] }
  expect(judged('updates', site({ repositories: [], aptSources }))?.verdict).toBe('pass')
})

test('facts that could not be read are unknown, not passed', () => {
  const { name, online, served, promised } = good
  const hosts = [{ name, online, served, promised }]
  const unknown = checkNodes({ hosts }).filter(({ topic }) => topic !== 'reach')
  expect(unknown.map(({ verdict }) => verdict)).toEqual(unknown.map(() => 'unknown'))
})

test('two nodes or a single link give a warning, a single node fails', () => {
  const two = [corosync[0]!, { ...corosync[1]!, links: links.slice(1) }]
  expect(judged('votes', site({}, { corosync: two }))).toMatchObject({ verdict: 'warn', todo: 'third-node' })
  expect(judged('votes', site({}, { corosync: two.slice(1) }))).toMatchObject({ verdict: 'fail' })
  const single = [{ ...corosync[0]!, links: links.slice(1) }]
  expect(judged('links', site({}, { corosync: single }))).toMatchObject({ verdict: 'warn', todo: 'second-link' })
})

test('an offline node is only checked for being online', () => {
  const findings = checkNodes(site({ online: false }))
  expect(findings.filter(({ node }) => node === 'pve1').map(({ topic }) => topic)).toEqual(['reach'])
  expect(findings.filter(({ node }) => node === 'pve2').length).toBeGreaterThan(5)
})

test('clocks are compared with the median clock, and a slow answer does not count as a difference', () => {
  const rounds = [
    { pve1: 1000, pve2: 1000, pve3: 1090 },
    { pve1: 1007, pve2: 1001, pve3: 1091 },
  ]
  expect(clockOffsets(rounds)).toEqual({ pve1: 0, pve2: 0, pve3: 84 })
  expect(clockOffsets([{}])).toEqual({})
})

test('the worst of several results counts', () => {
  expect(findWorstVerdict(['pass', 'unknown', 'warn'])).toBe('warn')
  expect(findWorstVerdict(['unknown', 'pass'])).toBe('unknown')
  expect(findWorstVerdict([])).toBe('pass')
})
