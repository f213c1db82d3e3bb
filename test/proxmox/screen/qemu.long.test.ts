/** The client against the real QEMU. A stand-in for the node passes the WebSocket and the keys on, as Proxmox does. */

import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { createWebSocketStream } from 'ws'
import { encodePng } from '../../../src/features/png/encode-png.ts'
import { keys, toQemuName } from '../../../src/features/screen/keys.ts'
import { RfbReader } from '../../../src/proxmox/calls/rfb.ts'
import type { Screen } from '../../../src/proxmox/port.ts'
import { json } from '../server.ts'
import { type ConsoleNode, guest, password, startConsoleNode, ticket } from './console-node.ts'
import { RealQemu } from './real-qemu.ts'
import { decodePng } from './rfb-stream.ts'

let qemu: RealQemu
let proxy: ConsoleNode
let vncPort: number

beforeEach(async () => {
  qemu = await RealQemu.start(password)
  vncPort = (await qemu.readVncPorts()).server

  proxy = await startConsoleNode(async ({ accept }) => {
    const viewer = createWebSocketStream(await accept())
    const server = connect(vncPort, '127.0.0.1')
    viewer.on('error', () => server.destroy()).on('close', () => server.destroy())
    server.on('error', () => viewer.destroy())
    viewer.pipe(server).pipe(viewer)
  })
  proxy.node.answer(async ({ method, body }, response) => {
    if (method === 'POST') return json(response, 200, { data: { port: vncPort, ticket, password } })

    const refusal = await qemu.runInMonitor(`sendkey ${new URLSearchParams(body).get('key')}`)
    json(response, refusal === '' ? 200 : 400, { data: null })
  })
})

afterEach(async () => {
  await proxy?.close()
  await qemu?.close()
})

/** A busy machine may need more than the usual 12 s. */
const look = (): Promise<Screen> => proxy.pve.guestScreen(guest, { timeoutMs: 120_000 })

/** A failed comparison of megabytes would take minutes to print. */
const summarize = ({ width, height, pixels }: Screen) => ({
  size: `${width}x${height}`,
  hash: createHash('sha256').update(pixels).digest('hex'),
})

/** Our picture comes first, because a screendump makes QEMU refresh its display. */
async function compareWithScreendump(): Promise<ReturnType<typeof summarize>> {
  const screen = await look()
  const expected = summarize(await qemu.dumpScreen())

  expect(screen.pixels.some((byte) => byte !== 0)).toBe(true)
  expect(summarize(screen)).toEqual(expected)
  expect(summarize(decodePng(await encodePng(screen)))).toEqual(expected)
  return expected
}

async function type(key: string): Promise<void> {
  await proxy.pve.sendKey(guest, key)
  await qemu.waitForEcho(key)
}

/** Somebody who has the console open. Returns the port that it is connected from. */
async function openViewer(): Promise<number> {
  const socket = connect(vncPort, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  const reader = new RfbReader(password, (bytes) => socket.write(bytes))
  await new Promise((resolve, reject) =>
    socket.on('error', reject).on('data', (bytes: Buffer) => reader.push(bytes) && resolve(0)),
  )
  return socket.localPort!
}

test("a text screen equals QEMU's screendump, and a key changes it", async () => {
  const before = await compareWithScreendump()
  await type('y')
  const after = await compareWithScreendump()

  expect(before.size).toBe('720x400')
  expect(after.hash).not.toBe(before.hash)
})

test("graphical modes equal QEMU's screendump, also with a width that is no multiple of 16", async () => {
  await type('g')
  expect((await compareWithScreendump()).size).toBe('640x400')

  await qemu.setResolution(1368, 768)
  expect((await compareWithScreendump()).size).toBe('1368x768')

  await qemu.setResolution(1920, 1080)
  expect((await compareWithScreendump()).size).toBe('1920x1080')
})

test('another viewer stays connected, and our picture is current beside it', async () => {
  const viewerPort = await openViewer()
  await type('g')

  expect((await compareWithScreendump()).size).toBe('640x400')
  expect((await qemu.readVncPorts()).viewers).toContain(viewerPort)
})

test('a password that was replaced is refused', async () => {
  await qemu.runInMonitor('set_password vnc another')
  await expect(look()).rejects.toMatchObject({ reason: 'password-refused' })
})

test('QEMU knows the names of the keys that Quorum offers', async () => {
  for (const key of keys) await proxy.pve.sendKey(guest, toQemuName(key))

  await expect(proxy.pve.sendKey(guest, 'enter')).rejects.toMatchObject({ status: 400 })
})
