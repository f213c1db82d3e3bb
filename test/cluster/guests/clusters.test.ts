import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Chat, Crew } from '../../fixtures/test-installation.ts'
import { Channel, guestsOf } from './installation.ts'

let crew: Crew
let chat: Chat

/** The cluster `old` runs Proxmox VE 7.2. With a second one configured, each line must name its cluster. */
beforeAll(async () => {
  crew = await Crew.start({ speed: 50, pve: '7.2' })
  const { endpoints, token, readToken } = crew.sim
  const cluster = { endpoints, tokens: { read: readToken, act: token }, tls: { ca: `${crew.folder}/ca.pem` } }
  const clusters = [
    { ...cluster, name: 'old' },
    { ...cluster, name: 'other', endpoints: ['https://127.0.0.1:1'] },
  ]
  chat = await crew.both(await crew.environment('clusters', { clusters }))
})
afterAll(() => crew.close())

test.concurrent('a button runs its command in the cluster of its card', async () => {
  const channel = new Channel(chat)
  expect((await channel.press(await channel.done('vm create a disk:1G cluster:old'), 'Start')).state).toBe('ok')
  expect((await channel.press(await channel.type('vm template a cluster:old'), 'Shut down')).state).toBe('ok')
})

test.concurrent('Proxmox VE 7.2 grows a disk without a task, cannot start after a rollback, and imports no image', async () => {
  const channel = new Channel(chat)
  await channel.done('vm create b disk:local-lvm:1G cluster:old')
  await channel.done('vm disk resize b +1G cluster:old')
  expect(guestsOf(crew).find(({ name }) => name === 'b')?.keys.scsi0).toContain('size=2G')
  await channel.done('vm snapshot b s1 cluster:old')
  expect((await channel.done('vm rollback b start:true cluster:old')).actions).toMatchObject([{ label: 'Start' }])
  expect((await channel.type('vm create c image:debian-13 cluster:old')).error?.code).toBe('no-import')
})
