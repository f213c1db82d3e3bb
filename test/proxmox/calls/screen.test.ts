import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import { encodePng } from '../../../src/features/png/encode-png.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import { createPipedNodes } from '../../simulator/piped-nodes.ts'
import { StillLab } from '../../simulator/still-lab.ts'

test.each(['tls', 'pipe'])('a running VM gives a picture and takes a key by %s', async (way) => {
  const lab = await StillLab.start()
  onTestFinished(() => lab.close())
  await lab.addRunningGuest('pve2', 'qemu', 110)
  const { sim } = lab
  const token = { id: sim.token.id, secret: new Secret(sim.token.secret) }
  const nodes = way === 'pipe' ? createPipedNodes(sim) : undefined
  const pve = createProxmoxWriter({
    cluster: 'lab',
    endpoints: sim.endpoints,
    auth: { token },
    tls: { ca: sim.ca },
    nodes,
  })
  const guest = { node: 'pve2', kind: 'qemu', vmid: 110 } as const
  const screen = await pve.guestScreen(guest)
  expect(screen).toMatchObject({ width: 720, height: 400 })
  expect((await encodePng(screen)).subarray(-4).toString('hex')).toBe('ae426082')
  await pve.sendKey(guest, 'ctrl-alt-delete')
  expect((await pve.guestScreen(guest)).pixels.equals(screen.pixels)).toBe(false)
})
