import { expect, test, vi } from 'vitest'
import type { ProxmoxPort } from '../../src/core/ports.ts'
import { LimitedClusters } from '../../src/orders/limited-clusters.ts'
import { getPlanClusters, readingOnce } from '../../src/orders/read-once.ts'
import { readerOf } from '../commands/fixtures/readers.ts'

const web = { node: 'pve1', kind: 'qemu', vmid: 100 } as const

/** A cluster whose answers are the numbers of their requests. */
function openCluster() {
  let requestCount = 0
  const guestConfig = vi.fn(async () => ++requestCount)
  const services = {
    clusters: new LimitedClusters({ names: ['main'], get: () => ({ guestConfig }) as never }),
  } as never
  const plan = <T>(work: (proxmox: ProxmoxPort) => Promise<T>) =>
    readingOnce(services, (shared) => work(readerOf({ clusters: getPlanClusters(shared) })))
  return { guestConfig, plan }
}

test('a plan asks once for each guest and route, until it forgets', () =>
  openCluster().plan(async (proxmox) => {
    expect(await Promise.all([proxmox.guestConfig(web), proxmox.guestConfig({ ...web }, {})])).toEqual([1, 1])
    expect(await proxmox.guestConfig(web, { wait: 'urgent' })).toBe(1)
    expect(await proxmox.guestConfig({ ...web, vmid: 101 })).toBe(2)
    expect(await proxmox.guestConfig(web, { prefer: 'pve2' })).toBe(3)

    proxmox.memo?.forget()
    expect(await proxmox.guestConfig(web)).toBe(4)
  }))

test.each([{ wait: 'long' as const }, { signal: new AbortController().signal }])(
  "nobody waits for another caller's request with %j",
  (options) =>
    openCluster().plan(async (proxmox) => {
      expect(await Promise.all([proxmox.guestConfig(web, options), proxmox.guestConfig(web)])).toEqual([1, 2])
    }),
)

test('a failure is not remembered', async () => {
  const { guestConfig, plan } = openCluster()
  guestConfig.mockRejectedValueOnce(new Error('no answer'))

  await plan(async (proxmox) => {
    proxmox.memo?.readAhead(proxmox.guestConfig(web))
    await expect(proxmox.guestConfig(web)).rejects.toThrow('no answer')
    expect(await proxmox.guestConfig(web)).toBe(1)
  })
})

test('a change that still holds the client of its plan gets new answers', async () => {
  const proxmox = await openCluster().plan(async (client) => {
    await client.guestConfig(web)
    return client
  })
  expect([await proxmox.guestConfig(web), await proxmox.guestConfig(web)]).toEqual([2, 3])
})
