/** Tests the requests to Proxmox that have to wait for seconds of real time. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { deadAddress, failureOf, json } from '../server.ts'
import { authority, client, guest, holdTimeout, node, silentTcp, UPID, version } from './test-nodes.ts'

describe('a write', () => {
  test('moves on from an endpoint that accepts and then says nothing, as TLS was never up', async () => {
    const silent = await silentTcp()
    const pve = await node({ handler: (_, response) => json(response, 200, { data: UPID }) })
    const writer = client([silent.url, pve.url], { connectTimeoutMs: 2_000 })
    await expect(writer.guestPower(guest, 'start')).resolves.toBe(UPID)
  })
})

describe('a read', () => {
  test('fails over from a dead, a broken and a silent endpoint', async () => {
    const broken = await node({ handler: (hit) => void hit.socket.destroy() })
    const hung = await node({ handler: () => {} })
    const pve = await node({ handler: (_, response) => version(response) })
    // The silent endpoint uses up half of the time, and the last one still gets 4 s.
    const reader = client([await deadAddress(authority), broken.url, hung.url, pve.url], { readTimeoutMs: 9_000 })
    await expect(reader.version()).resolves.toMatchObject({ version: '9.2.11' })
    // A control has a connection of its own.
    expect(hung.hits.filter(({ headers }) => headers.connection === 'keep-alive')).toHaveLength(1)
  })
})

describe('Proxmox takes its time', () => {
  test('to refuse a token: 3 s, and the refusal is heard though another endpoint is left', async () => {
    const nodes = [await node(), await node()]
    const call = client(nodes.map(({ url }) => url)).version({ timeoutMs: 6_000 })
    // Counted from the call and not from its arrival, so that a slow handshake does not delay the refusal.
    const refusalIsDue = sleep(3_050)
    nodes[0]!.answer(
      (_, response) => void refusalIsDue.then(() => response.writeHead(401, 'Authentication failed!').end()),
    )
    expect(await failureOf(call)).toMatchObject({ name: 'PveError', status: 401 })
    expect(nodes[1]!.hits).toEqual([])
  })

  test('over the TLS handshake of a new process: longer than the limits for connecting and for the read', async () => {
    const pve = await node({ handler: (_, response) => version(response) })
    const server = createServer(async (socket) => {
      await sleep(2000)
      pipeline(socket, connect(Number(new URL(pve.url).port), '127.0.0.1'), socket, () => {})
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())

    const reader = client([`https://127.0.0.1:${(server.address() as AddressInfo).port}`], { connectTimeoutMs: 1250 })
    await expect(reader.version({ wait: 'urgent' })).resolves.toMatchObject({ version: '9.2.11' })
  })

  test('over the package list: longer than over anything else, and the endpoint stays the first one', async () => {
    let isHung = false
    const list = (response: ServerResponse) => void setTimeout(() => json(response, 200, { data: [] }), 700)
    const busy = await node({
      handler(hit, response) {
        if (!hit.url.endsWith('/apt/update')) version(response)
        else if (!isHung) list(response)
      },
    })
    const idle = await node()
    const reader = client([busy.url, idle.url], { readTimeoutMs: 500 })
    await expect(reader.updates('pve1')).resolves.toEqual([])
    isHung = true
    holdTimeout(500, busy.reached(2))
    expect(await failureOf(reader.updates('pve1', { timeoutMs: 500 }))).toMatchObject({ code: 'proxmox-slow' })
    await reader.version({ timeoutMs: 10_000 })
    expect([busy.hits.length, idle.hits.length]).toEqual([3, 0])
  })
})
