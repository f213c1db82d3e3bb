/** A small fixed cluster whose names the tests of the free-text resolver can refer to. */
import type { Inventory, NamedGuest } from '../../../src/core/conversation.ts'

const guest = (vmid: number, name: string, node: string, overrides: Partial<NamedGuest> = {}): NamedGuest => ({
  vmid,
  name,
  node,
  kind: 'qemu',
  template: false,
  maxMemory: 2 * 1024 ** 3,
  cpus: 2,
  ...overrides,
})

export const inventory: Inventory = {
  guests: [
    guest(100, 'web', 'pve1'),
    guest(101, 'db', 'pve2'),
    guest(102, 'files', 'pve3'),
    guest(200, 'dns', 'pve1', { kind: 'lxc' }),
    guest(9000, 'debian-12-template', 'pve1', { template: true }),
  ],
  nodes: [{ name: 'pve1' }, { name: 'pve2' }, { name: 'pve3' }],
  storages: [{ storage: 'vms' }, { storage: 'local' }, { storage: 'nas1' }],
  groups: [
    {
      name: 'frontline',
      nodes: [
        { node: 'pve1', priority: 2 },
        { node: 'pve2', priority: 1 },
      ],
      sids: ['vm:100'],
    },
  ],
  listed: { host: ['zeta4', 'zeta5'], iso: ['debian-12.iso'], pool: ['students'], tag: ['lab'] },
}
