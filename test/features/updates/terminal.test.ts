import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { followApt } from '../../../src/cluster/hosts/packages/apt-dialog.ts'
import { findPendingKernel } from '../../../src/features/updates/pending-reboot.ts'
import { Terminal } from '../../../src/proxmox/calls/terminal.ts'
import { createProxmoxRoot } from '../../../src/proxmox/client.ts'
import { Endpoints } from '../../../src/proxmox/http/endpoints.ts'
import { createTransport } from '../../../src/proxmox/http/transport.ts'
import { startSim } from '../../../src/simulator/sim.ts'
import { until } from '../../until.ts'

type Frame = { send?: string; recv?: string }
const { signal } = new AbortController()
const records = String(gunzipSync(readFileSync('test/recordings/operations/term.jsonl.gz')))
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))

async function replay(frames: Frame[]) {
  const sent: string[] = []
  const socket = Object.assign(new EventTarget(), { send: (text: string) => sent.push(text), close() {} })
  const terminal = new Terminal(socket as never, 'root@pam:PVEVNC:TICKET\n')
  const result = followApt(terminal, signal)
  socket.dispatchEvent(new Event('open'))
  for (const { recv } of frames) {
    if (recv) socket.dispatchEvent(new MessageEvent('message', { data: recv }))
    await new Promise(setImmediate)
  }
  socket.dispatchEvent(new Event('close'))
  return { ...(await result), sent, terminal }
}

test.each([
  ['upgrade', 'finished'],
  ['ceph-install', 'finished'],
  ['ceph-install-declined', 'failed'],
  ['upgrade-connection-lost', 'disconnected'],
])('the recorded terminal %s is confirmed once and ends as %s', async (name, end) => {
  const { frames } = records.find((record) => record.name === `term.${name}.websocket`)
  expect(await replay(frames)).toMatchObject({ end, sent: ['root@pam:PVEVNC:TICKET\n', '1:200:50:', '0:2:y\n'] })
})

test('a WebSocket that never opens is told from one that breaks', async () => {
  const socket = Object.assign(new EventTarget(), { close() {} })
  const terminal = new Terminal(socket as never, '')
  socket.dispatchEvent(new Event('error'))
  expect(terminal.hasNoSocket).toBe(true)
  expect((await replay([])).terminal.hasNoSocket).toBe(false)
})

test('of endless output only the end is kept', async () => {
  const { terminal, lastLines } = await replay([
    ...Array(10).fill({ recv: 'line\r\n'.repeat(20_000) }),
    { recv: 'E: full\r\n' },
  ])
  expect(terminal.output.length).toBeLessThanOrEqual(65_536)
  expect(lastLines.at(-1)).toBe('E: full')
})

async function openSim() {
  const sim = await startSim({ port: 0, seed: 1, speed: 200 })
  onTestFinished(() => sim.close())
  return sim
}

test('root reaches the terminal of another node, and a token only its login prompt', async () => {
  const { endpoints, root, token, ca } = await openSim()
  for (const [auth, prompt] of [
    [{ root }, 'root@pve3:~# '],
    [{ token }, 'pve3 login: '],
  ] as const) {
    const client = createProxmoxRoot({ cluster: 'main', endpoints: endpoints.slice(0, 1), auth, tls: { ca } })
    const terminal = await client.openTerminal('pve3', { command: 'login' })
    expect(await until(async () => terminal.output || undefined, 'a prompt')).toBe(prompt)
    terminal.close()
    await client.close()
  }
})

test.each([
  [0, 'open'],
  [1, 'error'],
])('a WebSocket to the first node with the fingerprint of node %i: %s', async (pinned, expected) => {
  const { endpoints, token, fingerprints } = await openSim()
  const trusting = (index: number) =>
    createTransport({
      cluster: 'main',
      endpoints: new Endpoints(endpoints, Date.now),
      tls: { fingerprints: [fingerprints[index]!] },
      connectTimeoutMs: 5000,
    })
  const transport = trusting(pinned)
  onTestFinished(() => transport.close())
  const socket = transport.openSocket(`${endpoints[0]}/api2/json/version`, {
    authorization: `PVEAPIToken=${token.id}=${token.secret}`,
  })
  const event = await new Promise<{ type: string }>((resolve) =>
    Object.assign(socket, { onopen: resolve, onerror: resolve }),
  )
  expect(event.type).toBe(expected)
})

test.each([
  ['6.8.12-9-pve', 'proxmox-kernel-6.8.12-10-pve-signed', '6.8.12-10-pve'],
  ['5.15.30-2-pve', 'pve-kernel-5.15.102-1-pve', '5.15.102-1-pve'],
  ['6.14.8-2-pve', 'proxmox-kernel-6.8.12-10-pve-signed', undefined],
  ['6.8.12-9-pve', 'proxmox-kernel-6.8.12-9-pve', undefined],
  ['6.8.12-9-pve', 'proxmox-kernel-6.14', undefined],
])('a node that runs %s and has %s needs a reboot for %s', (running, name, pending) => {
  expect(findPendingKernel(running, [{ name, version: '', state: 'Installed' }])).toBe(pending)
})

test('a refresh that fails does not fail an installation of Ceph', async () => {
  const { end } = await replay([
    { recv: 'OKupdate available package list\r\nE: Failed to fetch https://enterprise.proxmox.com/debian/pve\r\n' },
    { recv: 'start installation\r\n\r\ninstalled Ceph 19.2 Squid successfully!\r\n' },
  ])
  expect(end).toBe('finished')
})

test('the terminal stays open for as long as pveceph reloads the API after its last line', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  let isProgramRunning = true
  const socket = new EventTarget()
  const print = (data: string) => socket.dispatchEvent(new MessageEvent('message', { data }))
  const send = (frame: string) => isProgramRunning && frame === '0:1:\n' && print('\r\n')
  const terminal = new Terminal(Object.assign(socket, { send, close() {} }) as never, '')
  const onEnd = vi.fn()
  void followApt(terminal, signal).then(onEnd)

  print('OK\r\ninstalled Ceph 19.2 Squid successfully!\r\n\r\nreloading API to load new Ceph RADOS library...\r\n')
  await vi.advanceTimersByTimeAsync(40_000)
  expect(onEnd).not.toHaveBeenCalled()

  isProgramRunning = false
  await vi.advanceTimersByTimeAsync(5000)
  expect(onEnd).toHaveBeenCalledWith(expect.objectContaining({ end: 'finished' }))
  terminal.close()
})
