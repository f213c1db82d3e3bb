/** What is checked before a join, and how messages of a failed join are explained. */
import { describe, expect, test } from 'vitest'
import { isInNetwork } from '../../../src/cluster/hosts/ipv4.ts'
import { checkClockSkew, readNewName } from '../../../src/cluster/nodes/membership/join-facts.ts'
import { chooseLinks } from '../../../src/cluster/nodes/membership/join-links.ts'
import {
  explainJoinFailure,
  type JoiningHost,
  listIdsLostOnJoin,
  refuseUnfitHost,
  type TargetCluster,
} from '../../../src/cluster/nodes/membership/join-rules.ts'
import { findHostsEntry } from '../../../src/cluster/nodes/membership/own-addresses.ts'
import { UserError } from '../../../src/core/errors.ts'
import type { ClusterStatus } from '../../../src/proxmox/port.ts'
import { toMessageError } from '../../../src/syntax/error-message.ts'
import { en } from '../../../src/text/en.ts'
import { es } from '../../../src/text/es.ts'

const host: JoiningHost = {
  name: 'pve2',
  version: '9.2.11',
  guests: 0,
  addresses: [
    { address: '10.1.1.4', cidr: '10.1.1.4/16' },
    { address: '172.16.1.104', cidr: '172.16.1.104/24' },
    { address: '172.16.3.104', cidr: '172.16.3.104/24' },
  ],
  hosts: '127.0.0.1 localhost\n172.16.1.104 pve2.lab.test pve2\n',
  users: [{ id: 'root@pam', tokens: ['t'] }],
  storages: ['local', 'backup2'],
}
const cluster: TargetCluster = {
  name: 'pvecluster',
  member: 'pve1',
  version: '9.2.11',
  quorate: true,
  links: [{ address: '172.16.1.103', cidr: '172.16.1.103/24' }],
  members: ['pve1'],
  users: [{ id: 'root@pam', tokens: [] }],
  storages: ['local'],
}

/** The code of a refusal, after checking that its texts exist in both languages and have no unfilled places. */
function codeOf(thrown: unknown) {
  expect(thrown).toBeInstanceOf(UserError)
  const refused = thrown as UserError
  const context = { host: 'pve2', member: 'pve1', place: 'pve1', cluster: 'pvecluster', job: 'j-1' }
  const both = [en, es].map((strings) => toMessageError(strings as typeof en, undefined, refused, context))
  for (const { says, hint } of both) expect(says + hint, refused.code).not.toMatch(/\{[a-z]\w*\}/i)
  expect(both[0]!.says).not.toBe(both[1]!.says)
  return refused.code
}

const thrownBy = (work: () => unknown): unknown => {
  try {
    work()
  } catch (error) {
    return error
  }
  return undefined
}

describe('before a join', () => {
  const lenient = { name: 'pve2', lose: true }
  test.each<[string, Partial<JoiningHost>, Partial<TargetCluster>]>([
    ['join-other-host', { name: 'pve7' }, {}],
    ['join-in-cluster', { cluster: 'another' }, {}],
    ['join-name-taken', {}, { members: ['pve1', 'pve2'] }],
    ['no-quorum', {}, { quorate: false }],
    ['join-guests', { guests: 2 }, {}],
    ['join-version', { version: '8.4.1' }, {}],
    ['join-hosts-file', { hosts: '127.0.1.1 pve2.lab.test pve2 # by the installer\n' }, {}],
  ])('%s', (code, its, theirs) => {
    expect(codeOf(thrownBy(() => refuseUnfitHost({ ...host, ...its }, { ...cluster, ...theirs }, lenient)))).toBe(code)
  })

  test('a fit host is accepted; losing its users, tokens and storages needs lose:yes', () => {
    expect(thrownBy(() => refuseUnfitHost(host, cluster, lenient))).toBeUndefined()
    expect(listIdsLostOnJoin(host, cluster)).toEqual(['root@pam!t', 'backup2'])
    expect(codeOf(thrownBy(() => refuseUnfitHost(host, cluster, { name: 'pve2', lose: false })))).toBe(
      'join-would-lose',
    )
  })

  test('the link uses the address in the network of the cluster, or any address that was typed', () => {
    expect(chooseLinks(host, cluster, [])).toEqual(['172.16.1.104'])
    const second = { ...cluster, links: [...cluster.links, { address: '172.16.3.103', cidr: '172.16.3.103/24' }] }
    expect(chooseLinks(host, second, [])).toEqual(['172.16.1.104', '172.16.3.104'])
    for (const typed of ['10.1.1.4', '172.16.1.99']) expect(chooseLinks(host, cluster, [typed])).toEqual([typed])
    const far = { ...host, addresses: host.addresses.slice(0, 1) }
    expect(codeOf(thrownBy(() => chooseLinks(far, cluster, [])))).toBe('join-range')
  })

  test.each<[string, TargetCluster['links'][number], string[], string | undefined]>([
    ['IPv6', { address: 'fd00::1', cidr: 'fd00::1/64' }, ['fd01::4/64', 'fd00::4/64'], 'fd00::4'],
    ['a routed mesh', { address: '10.10.0.1', cidr: '10.10.0.1/32' }, ['10.1.1.4/16', '10.10.0.4/32'], '10.10.0.4'],
    ['two routed meshes', { address: '10.10.0.1', cidr: '10.10.0.1/32' }, ['10.9.0.4/32', '10.10.0.4/32'], undefined],
    ["the host's DHCP", cluster.links[0]!, [], '172.16.1.77'],
    ["the member's DHCP", { address: '172.16.1.103', isNameAddress: true }, ['10.1.1.4/16'], '172.16.1.77'],
    ['an unlisted address of the member', { address: '10.10.0.1' }, ['10.1.1.4/16'], undefined],
  ])('with %s, the link is chosen only if that is clear', (_, link, cidrs, chosen) => {
    const addresses = cidrs.map((cidr) => ({ address: cidr.split('/')[0]!, cidr }))
    const choose = () =>
      chooseLinks({ name: 'pve2', nameAddress: '172.16.1.77', addresses }, { ...cluster, links: [link] }, [])

    if (chosen) expect(choose()).toEqual([chosen])
    else expect(codeOf(thrownBy(choose))).toBe('join-range')
  })

  test('a link is not given an address that was typed for a later one', () => {
    const twice = { ...cluster, links: [...cluster.links, { address: '172.16.1.203', cidr: '172.16.1.203/24' }] }
    const twoAddresses = { ...host, addresses: [...host.addresses, { address: '172.16.1.204' }] }
    expect(chooseLinks(twoAddresses, twice, [undefined, '172.16.1.104'])).toEqual(['172.16.1.204', '172.16.1.104'])
  })

  test('networks, and names in /etc/hosts', () => {
    expect(isInNetwork('172.16.1.104', '172.16.1.103/24')).toBe(true)
    expect(isInNetwork('172.16.2.104', '172.16.1.103/23')).toBe(false)
    expect(isInNetwork('172.16.3.104', '172.16.2.103/23')).toBe(true)
    expect(isInNetwork('fd00::2', 'fd00::1/64')).toBeUndefined()
    expect(findHostsEntry(`127.0.1.1 pve2\n${host.hosts}`, 'pve2')).toBe('172.16.1.104')
    expect(findHostsEntry('# 127.0.1.1 pve2\n127.0.1.1 pve22\n10.0.0.7 pve2.old.test\n', 'pve2')).toBeUndefined()
  })

  test('the time between two calls does not count as a difference of the clocks', async () => {
    const clock = (...times: number[]) => ({ nodeTime: async () => times.shift()! })
    const member = (before: number, after: number) => ({ name: 'pve1', proxmox: clock(before, after) })
    expect(await checkClockSkew({ name: 'pve2', proxmox: clock(130) }, member(100, 160))).toBe(0)
    expect(await checkClockSkew({ name: 'pve2', proxmox: clock(700) }, member(1000, 1000))).toBe(300)
    for (const time of [699, 1301]) {
      const error = await checkClockSkew({ name: 'pve2', proxmox: clock(time) }, member(1000, 1000)).catch((e) => e)
      expect(codeOf(error)).toBe('join-clock')
    }
  })
})

test('the reason of a failed join is found in its log, whatever its last line is', () => {
  const failed = 'Check if node may join a cluster failed!'
  const codeFor = (...messages: string[]) => explainJoinFailure(messages).code
  expect(codeFor('TFA-enabled login currently works only with a TTY.')).toBe('root-second-factor')
  expect(codeFor(failed, "* cluster config '/etc/pve/corosync.conf' already exists")).toBe('join-in-cluster-found')
  expect(codeFor('cluster not ready - no quorum?')).toBe('no-quorum')
  expect(codeFor(failed, '* this host already contains virtual guests')).toBe('join-guests-found')
  expect(codeFor("can't add existing node 'pve2'")).toBe('join-name-taken')
  expect(codeFor('cluster join API version mismatch')).toBe('join-version-line')
  expect(codeFor("cfs-lock 'file-corosync_conf' error: got lock request timeout")).toBe('join-busy')
  expect(codeFor('something new')).toBe('join-failed')
})

test('a name that is in use is refused with the name of the cluster, even if the answering node is in none', async () => {
  const lone = { clusterStatus: async () => ({ members: [{ name: 'pve1', local: true }] }) as ClusterStatus }
  const newHost = { endpoint: 'https://pve4.test:8006', reservedNames: [] }

  await expect(readNewName(lone, { name: 'main', proxmox: lone }, newHost)).rejects.toMatchObject({
    code: 'join-name-in-use',
    values: { node: 'pve1', cluster: 'main' },
  })
})
