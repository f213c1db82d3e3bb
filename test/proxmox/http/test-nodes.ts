/** Starts HTTPS nodes and clients for the tests of the HTTP layer, and closes them when the test has finished. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { onTestFinished, vi } from 'vitest'
import { createProxmoxWriter, type ProxmoxOptions } from '../../../src/proxmox/client.ts'
import { stepMs } from '../../../src/proxmox/http/deadline.ts'
import { createAuthority, json, startNode, type TestNode } from '../server.ts'

export const authority = await createAuthority()
export const guest = { node: 'pve1', kind: 'qemu', vmid: 100 } as const
export const UPID = 'UPID:pve1:000003A5:00059CF9:6B035AF6:qmstart:100:root@pam!bot:'

export const version = (response: ServerResponse) =>
  json(response, 200, { data: { version: '9.2.11', release: '9.2', repoid: 'x' } })

export async function node(options: Parameters<typeof startNode>[1] = {}): Promise<TestNode> {
  const started = await startNode(authority, options)
  onTestFinished(() => started.close())
  return started
}

export function client(endpoints: string[], options: Partial<ProxmoxOptions> = {}) {
  const writer = createProxmoxWriter({
    cluster: 'main',
    endpoints,
    auth: { token: { id: 'quorum@pve!bot', secret: '8a7b-secret' } },
    tls: { ca: authority.ca },
    ...options,
  })
  onTestFinished(() => writer.close())
  return writer
}

/**
 * Keeps the last step of a limit of this length from firing before `condition`. On a busy machine a short time limit
 * would otherwise end a call before its request has arrived.
 *
 * Resolves when such a step has fired and none is left. A step that was held for long counts as a stall, so the
 * deadline repeats it.
 */
export function holdTimeout(timeoutMs: number, condition: Promise<void>): Promise<void> {
  const startTimer = globalThis.setTimeout
  const spy = vi.spyOn(globalThis, 'setTimeout')
  onTestFinished(() => spy.mockRestore())

  let openSteps = 0
  return new Promise((resolve) => {
    spy.mockImplementation((callback, delayMs, ...args) => {
      if (delayMs !== (timeoutMs % stepMs || stepMs)) return startTimer(callback, delayMs, ...args)

      openSteps++
      return startTimer(async () => {
        await condition
        callback(...args)
        openSteps--
        if (openSteps === 0) resolve()
      }, delayMs)
    })
  })
}

/** Accepts connections and never says a word. */
export async function silentTcp(): Promise<{ url: string; accepted: Promise<unknown>; close(): Promise<void> }> {
  const sockets: Socket[] = []
  const server = createServer((socket) => void sockets.push(socket.on('error', () => {})))
  server.listen(0, '127.0.0.1')
  const accepted = once(server, 'connection')
  await once(server, 'listening')
  const silent = {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    accepted,
    async close() {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
  onTestFinished(silent.close)
  return silent
}
