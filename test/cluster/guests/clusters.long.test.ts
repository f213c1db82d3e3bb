import { afterAll, beforeAll, expect, test } from 'vitest'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'
import { Channel, guestsOf } from './installation.ts'

let installation: TestInstallation
let chat: Chat

/** The cluster `old` runs Proxmox VE 7.2. With a second one configured, each line must name its cluster. */
beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 50, pve: '7.2' })
  const { endpoints, token, readToken } = installation.sim
  const cluster = { endpoints, tokens: { read: readToken, act: token }, tls: { ca: `${installation.folder}/ca.pem` } }
  const clusters = [
    { ...cluster, name: 'old' },
    { ...cluster, name: 'other', endpoints: ['https://127.0.0.1:1'] },
  ]
  chat = await installation.both(await installation.environment('clusters', { clusters }))
})
afterAll(() => installation.close())

test.concurrent('a button runs its command in the cluster of its card', async () => {
  const channel = new Channel(chat)
  expect((await channel.press(await channel.done('vm create a disk:1G cluster:old'), 'Start')).state).toBe('ok')
  expect((await channel.press(await channel.type('vm template a cluster:old'), 'Shut down')).state).toBe('ok')
})

test.concurrent('Proxmox VE 7.2 grows a disk without a task, cannot start after a rollback, and imports no image', async () => {
  const channel = new Channel(chat)
  await channel.done('vm create b disk:local-lvm:1G cluster:old')
  await channel.done('vm disk resize b +1G cluster:old')
  expect(guestsOf(installation).find(({ name }) => name === 'b')?.keys.scsi0).toContain('size=2G')
  await channel.done('vm snapshot b s1 cluster:old')
  expect((await channel.done('vm rollback b start:true cluster:old')).actions).toMatchObject([{ label: 'Start' }])
  expect((await channel.type('vm create c image:debian-13 cluster:old')).error?.code).toBe('no-import')
})
