/** The client against the simulator: the screens of the lab's VMs, and what keys and faults do to them. */
import { createHash } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { SchemaVersion } from '../../../src/simulator/schema/load.ts'
import { createPipedNodes } from '../../simulator/piped-nodes.ts'
import { StillLab } from '../../simulator/still-lab.ts'
import { until } from '../../until.ts'

const guest = { node: 'pve2', kind: 'qemu', vmid: 110 } as const
const vmPath = '/nodes/pve2/qemu/110'

interface Setup {
  version?: SchemaVersion
  way?: string
  settings?: Record<string, unknown>
}

/** The client knows only the first node, which is not the VM's. */
async function startVm({ version, way = 'pipe', settings }: Setup = {}) {
  const lab = await StillLab.start(version)
  onTestFinished(() => lab.close())
  await lab.run('POST', '/nodes/pve2/qemu', { vmid: 110, name: 'web1', scsi0: 'local-lvm:1', ...settings })
  await lab.run('POST', `${vmPath}/status/start`)
  await lab.pass(10)

  const { sim } = lab
  const pve = createProxmoxWriter({
    cluster: 'lab',
    endpoints: sim.endpoints.slice(0, 1),
    auth: { token: { id: sim.token.id, secret: new Secret(sim.token.secret) } },
    tls: { ca: sim.ca },
    nodes: way === 'pipe' ? createPipedNodes(sim) : undefined,
  })
  onTestFinished(() => pve.close())

  return {
    lab,
    pve,
    look: async (): Promise<string> =>
      createHash('sha256')
        .update((await pve.guestScreen(guest)).pixels)
        .digest('hex'),
    cause: async (fault: string) => expect((await lab.control('/guests/110/fault', { fault })).status).toBe(200),
  }
}

test.each([
  ['9.2', 'tls'],
  ['9.2', 'pipe'],
  ['8.4', 'pipe'],
  ['7.2', 'pipe'],
] as const)('a picture on %s by %s leaves one task that ends well', async (version, way) => {
  const { lab, pve } = await startVm({ version, way })
  expect(await pve.guestScreen(guest)).toMatchObject({ width: 720, height: 400 })

  const tasks = lab.place('pve1').node.tasks.filter(({ type }) => type === 'vncproxy')
  await until(() => tasks[0]?.endtime, 'the end of the task')
  expect(tasks).toMatchObject([{ id: '110', exitstatus: 'OK' }])
})

test('a fast clock does not expire the ticket', async () => {
  const { lab, pve } = await startVm()
  lab.cluster.intercept = async (_, carryOut) => {
    const reply = await carryOut()
    await lab.pass(60)
    return reply
  }
  expect(await pve.guestScreen(guest)).toMatchObject({ width: 720 })
})

test.each([
  ['login', {}],
  ['installer', { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' }],
])('Enter changes the %s, and Ctrl-Alt-Del boots back to it', async (name, settings) => {
  const { lab, pve, look } = await startVm({ settings })
  const isBlue = (await pve.guestScreen(guest)).pixels[2] !== 0
  expect(isBlue).toBe(name === 'installer')

  const first = await look()
  await pve.sendKey(guest, 'ret')
  const second = await look()
  await pve.sendKey(guest, 'ctrl-alt-delete')
  expect(new Set([first, second, await look()]).size).toBe(3)

  await lab.pass(10)
  expect(await look()).toBe(first)
})

test('a panic stays on the screen, whichever key is pressed', async () => {
  const { pve, look, cause } = await startVm()
  const login = await look()
  await cause('hang')
  const panic = await look()
  await pve.sendKey(guest, 'ctrl-alt-delete')

  expect(panic).not.toBe(login)
  expect(await look()).toBe(panic)
})

test('a paused VM keeps its last picture and loses keys', async () => {
  const { lab, pve, look } = await startVm()
  await pve.sendKey(guest, 'ctrl-alt-delete')
  const booting = await look()
  await lab.run('POST', `${vmPath}/status/suspend`)
  await lab.pass(60)
  await pve.sendKey(guest, 'ret')

  expect(await look()).toBe(booting)
  expect(lab.place('pve2').node.processes.get(110)?.enterCount).toBeUndefined()
})

test('a screen that is asleep is black until Shift wakes it', async () => {
  const { pve, look, cause } = await startVm()
  const login = await look()
  await cause('screen-asleep')
  expect((await pve.guestScreen(guest)).pixels.some((byte) => byte !== 0)).toBe(false)

  await pve.sendKey(guest, 'shift')
  expect(await look()).toBe(login)
})

test('a desktop arrives in its full size', async () => {
  const { pve, cause } = await startVm()
  await cause('screen-desktop')
  expect(await pve.guestScreen(guest)).toMatchObject({ width: 1920, height: 1080 })
})

test('a huge screen is refused with its size', async () => {
  const { pve, cause } = await startVm()
  await cause('screen-huge')
  await expect(pve.guestScreen(guest)).rejects.toMatchObject({ reason: 'too-large', width: 16_384, height: 16_384 })
})

test('a stalled console ends in a timeout', async () => {
  const { pve, cause } = await startVm()
  await cause('screen-stalled')
  await expect(pve.guestScreen(guest, { timeoutMs: 300 })).rejects.toMatchObject({ reason: 'timeout' })
})

test('the console of a VM without a display is closed', async () => {
  const { pve } = await startVm({ settings: { vga: 'none' } })
  await expect(pve.guestScreen(guest)).rejects.toMatchObject({ reason: 'closed' })
})

test('Proxmox VE 7 gives no password unless it is asked for', async () => {
  const { lab } = await startVm({ version: '7.2' })
  const { data } = await lab.call('POST', `${vmPath}/vncproxy`, { websocket: 1 })
  expect(data).toMatchObject({ ticket: expect.stringMatching(/^PVEVNC:/) })
  expect(data).not.toHaveProperty('password')
})
