/** Unusual hosts that Proxmox lets join, so that the checks of `cluster join` must not refuse them. */
import { describe, expect, test } from 'vitest'
import { JoinSite } from './join-site.ts'

const site = JoinSite.forEachTest()

describe('a host joins, as Proxmox allows,', () => {
  const useDhcp = (name: string) => {
    const bridge = site.node(name).interfaces.find(({ iface }) => iface === 'vmbr0')!
    for (const key of ['address', 'netmask', 'cidr']) delete bridge[key]
    bridge.method = 'dhcp'
  }
  const useMesh = () => {
    for (const number of [1, 2, 3]) site.addAddress(`pve${number}`, `10.10.0.${number}/32`)
    for (const entry of site.node('pve1').config.corosync!.nodes) entry.ring0 = `10.10.0.${entry.nodeid}`
  }
  const lowerPatchLevel = () => {
    site.rootCalls.pve3 = () => ({ nodeVersion: async () => '9.1.1' })
  }

  test.each<[string, () => unknown, string, string, RegExp[]]>([
    ['over a routed mesh', useMesh, '', '10.10.0.3', []],
    ['over a routed mesh with a typed address', useMesh, 'link0:10.10.0.3', '10.10.0.3', []],
    ['with an address from DHCP', () => useDhcp('pve3'), '', '172.16.1.105', []],
    ['with a typed address from DHCP', () => useDhcp('pve3'), 'link0:172.16.1.105', '172.16.1.105', []],
    ['through a member that uses DHCP', () => useDhcp('pve1'), '', '172.16.1.105', []],
    [
      'with its full name at an old address',
      () => (site.node('pve3').hosts += '10.0.0.7 pve3.old.test\n'),
      '',
      '172.16.1.105',
      [],
    ],
    [
      'with a clock that is a minute behind',
      () => (site.node('pve3').clockAhead = -60),
      '',
      '172.16.1.105',
      [/pve3 was 60 s off/],
    ],
    ['with another minor version', lowerPatchLevel, '', '172.16.1.105', [/pve3 has Proxmox VE 9\.1\.1/]],
  ])('%s', async (_, change, links, address, expectedWarnings) => {
    site.measureHosts()
    change()

    const { error, warnings } = await site.join(`cluster join pve3 ${links}`)

    expect(error).toBeUndefined()
    expect(site.entryOf('pve3')?.ring0).toBe(address)
    expect(warnings).toEqual(expectedWarnings.map((pattern) => expect.stringMatching(pattern)))
  })
})
