/** Tests how a call to Proxmox is encoded, which time limit it gets, and when it is sent a second time. */
import { describe, expect, test, vi } from 'vitest'
import { BadReply, Unreachable } from '../../../src/proxmox/errors/errors.ts'
import { failureOf, json } from '../server.ts'
import { client, guest, node, UPID, version } from './test-nodes.ts'

type Writer = ReturnType<typeof client>

const unknownCertificate = 'error:0A000086:SSL routines::certificate verify failed'

test('parameters go into the body of a POST or PUT, and into the query of a GET or DELETE', async () => {
  const pve = await node({ handler: (_, response) => json(response, 200, { data: UPID }) })
  const writer = client([pve.url])

  await writer.createGuest('pve2', 'qemu', { vmid: 101, name: 'a b&c', onboot: true, kvm: false, pool: undefined })
  await writer.deleteGuest(guest, { purge: true })
  await writer.updateStorage('nas', { disable: false })
  await failureOf(writer.tasks('pve3', { limit: 7 }))
  await failureOf(writer.version())

  const form = 'application/x-www-form-urlencoded'
  expect(pve.hits.map(({ method, url, body, headers }) => [method, url, body, headers['content-type']])).toEqual([
    ['POST', '/api2/json/nodes/pve2/qemu', 'vmid=101&name=a+b%26c&onboot=1&kvm=0', form],
    ['DELETE', '/api2/json/nodes/pve1/qemu/100?purge=1', '', undefined],
    ['PUT', '/api2/json/storage/nas', 'disable=0', form],
    ['GET', '/api2/json/nodes/pve3/tasks?limit=7', '', undefined],
    ['GET', '/api2/json/version', '', undefined],
  ])
})

test('a read with an unreadable response is a bad reply, and has no unknown outcome', async () => {
  const pve = await node({ handler: (_, response) => void response.writeHead(200).end('<html>') })

  expect(await failureOf(client([pve.url]).version())).toBeInstanceOf(BadReply)
})

test('the caller learns which endpoint responded', async () => {
  const broken = await node({ handler: (hit) => void hit.socket.destroy() })
  const pve = await node({ handler: (_, response) => version(response) })
  const onAnswer = vi.fn()

  await client([broken.url, pve.url]).version({ onAnswer })

  expect(onAnswer.mock.calls).toEqual([[pve.url]])
})

describe('the time limit', () => {
  test.each<[string, number, (writer: Writer) => Promise<unknown>]>([
    ['a read', 10_000, (writer) => writer.version()],
    ['a write', 30_000, (writer) => writer.guestPower(guest, 'start')],
    ['a read that names its limit', 5000, (writer) => writer.version({ wait: 'routine' })],
    ['a write that is slow on a healthy node', 45_000, (writer) => writer.updateStorage('nas', { disable: true })],
    ['a slow write that names its limit', 15_000, (writer) => writer.updateStorage('nas', {}, { wait: 'long' })],
    ['a slow read whose caller waits less long', 60_000, (writer) => writer.updates('pve1', { timeoutMs: 50_000 })],
    ['a slow read whose caller waits longer', 90_000, (writer) => writer.updates('pve1', { timeoutMs: 90_000 })],
  ])('of %s is %i ms', async (_, expectedMs, call) => {
    const hung = await node({ handler: () => {} })
    const writer = client([hung.url])

    // A deadline tells its `Stretch` after each step how much time has passed and how much is left.
    const limitMs = await new Promise((resolve) => {
      const mayEnd = ({ waitedMs, remainingMs }: { waitedMs: number; remainingMs: number }): boolean => {
        resolve(waitedMs + remainingMs)
        return true
      }
      vi.spyOn(writer.pace, 'stretch').mockReturnValue({ extraMs: () => 0, mayEnd })
      call(writer).catch(() => {})
    })

    expect(limitMs).toBe(expectedMs)
  })

  test('also covers a login that gets no response', async () => {
    const hung = await node({ handler: () => {} })
    const root = client([hung.url], { auth: { root: { password: 'secret' } } })

    expect(await failureOf(root.version({ timeoutMs: 50 }))).toBeInstanceOf(Unreachable)
  })

  test('of a slow read is not blamed when its caller cancels', async () => {
    const hung = await node({ handler: () => {} })
    const reason = new Error('no longer wanted')

    for (const limit of [{}, { timeoutMs: 50_000 }, { wait: 'long' } as const]) {
      const controller = new AbortController()
      const call = failureOf(client([hung.url]).updates('pve1', { ...limit, signal: controller.signal }))
      controller.abort(reason)
      expect(await call).toBe(reason)
    }
  })

  test('that a caller names for a slow read ends its wait', async () => {
    const hung = await node({ handler: () => {} })
    const writer = client([hung.url])
    const startSeries = vi.spyOn(writer.pace, 'startSeries')

    expect(await failureOf(writer.updates('pve1', { wait: 'glance' }))).toMatchObject({ code: 'proxmox-slow' })
    expect(startSeries).toHaveBeenCalledWith('glance', undefined)
  })
})

test('a login whose response is lost is sent to the next node', async () => {
  const broken = await node({ handler: (hit) => void hit.socket.destroy() })
  const pve = await node({
    handler(hit, response) {
      if (hit.method === 'GET') version(response)
      else json(response, 200, { data: { ticket: 'PVE:root@pam:T::s', CSRFPreventionToken: 'C' } })
    },
  })
  const root = client([broken.url, pve.url], { auth: { root: { password: 'secret' } } })

  await expect(root.version()).resolves.toMatchObject({ major: 9 })
})

test('a refused login does not show the password, even if the server repeats it', async () => {
  const pve = await node({ handler: (_, response) => json(response, 401, { data: null, message: 'not hunter22' }) })
  const root = client([pve.url], { auth: { root: { password: 'hunter22' } } })

  expect((await failureOf(root.version())).message).not.toContain('hunter22')
})

test('a write that a node could not forward is repeated only once', async () => {
  const pve = await node({ handler: (_, response) => void response.writeHead(596, unknownCertificate).end() })

  expect(await failureOf(client([pve.url]).guestPower(guest, 'start'))).toMatchObject({ status: 596 })
  expect(pve.hits).toHaveLength(2)
})
