import { expect, test } from 'vitest'
import { takeReading } from '../../../src/features/usage/counters.ts'
import { rankGuests } from '../../../src/features/usage/findings.ts'
import { maxHistories, readGuestPast, readUsage } from '../../../src/features/usage/read-usage.ts'
import { Pace } from '../../../src/proxmox/http/pace.ts'
import type { Guest, Node } from '../../../src/proxmox/port.ts'

function makeNode(name: string, cpu: number): Node {
  return { name, status: 'online', cpus: 8, cpu, memory: 1, maxMemory: 10, uptime: 9000 }
}

function makeWriter(uptime: number, diskwrite: number): Guest {
  const counters = { diskread: 0, diskwrite, netin: 0, netout: 0 }
  const sizes = { maxMemory: 1, cpus: 1, uptime, counters }
  return { vmid: 100, kind: 'qemu', name: 'db', node: 'pve40', status: 'running', template: false, tags: [], ...sizes }
}

test('of a large cluster only the busiest nodes are asked, also one that is busy with its disk alone', async () => {
  const nodes = Array.from({ length: 64 }, (_, index) => makeNode(`pve${index + 1}`, index === 49 ? 0.95 : 0.1))
  const asked: string[] = []
  const proxmox = {
    pace: new Pace(),
    async nodeUsage(node: string) {
      asked.push(node)
      return []
    },
  }

  const earlier = takeReading([makeWriter(100, 1)])
  const usage = await readUsage(proxmox, { nodes, guests: [makeWriter(130, 9e9)], tasks: [] }, earlier)

  expect(asked).toHaveLength(maxHistories)
  expect(asked).toEqual(expect.arrayContaining(['pve40', 'pve50']))
  expect(usage.nodes.filter(({ isSkipped }) => isSkipped)).toHaveLength(64 - maxHistories)
})

test('a ranking has the busiest first, equal ones in the order of the list, and none whose use is unknown', () => {
  const guests = [1, undefined, 5, 3, 5, 0, 4].map((cpu, vmid) => ({ guest: { vmid }, amounts: { cpu } }))
  const rank = (count: number) => rankGuests(guests as never, 'cpu', count).map(({ guest }) => guest.vmid)

  expect(rank(1)).toEqual([2])
  expect(rank(3)).toEqual([2, 4, 6])
  expect(rank(9)).toEqual([2, 4, 6, 3, 0, 5])
})

test('the last hour leaves out the older minutes of the 70 that Proxmox VE 8 sends', async () => {
  const rows = Array.from({ length: 70 }, (_, minute) => ({ time: minute * 60 }))
  const proxmox = { pace: new Pace(), nodeUsage: async () => rows, guestUsage: async () => rows, tasks: async () => [] }

  const usage = await readUsage(proxmox, { nodes: [makeNode('pve1', 0.1)], guests: [], tasks: [] }, undefined)
  const past = await readGuestPast(proxmox, { node: 'pve1', kind: 'qemu', vmid: 100 })
  for (const { history } of [usage.nodes[0]!, past]) expect(history).toEqual(rows.slice(9))
})
