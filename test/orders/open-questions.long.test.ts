/** What people type while a question is open, in a whole lab. waiting-lines.test.ts has the rules one by one. */
import { expect, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { startLocalLab } from '../app/lab/local-lab.ts'
import { visibleText } from '../card-text.ts'
import { openDiscordPhone, openSlackPhone } from '../chat/phones.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { inWholeRun } from '../sample.ts'
import { until } from '../until.ts'

const hasEnded = ({ state }: Message) => ['ok', 'warning', 'failed', 'refused'].includes(state)
const offers = (action: string) => (message: Message) => message.actions?.some(({ id }) => id === action) === true

function speakAsAdmin(chat: Chat) {
  const when = async (card: string, check: (message: Message) => boolean) =>
    (await chat.card((message, { id }) => id === card && check(message), 'the next state of the card')).message
  const type = (line: string) => chat.ask('admin', line, 'general')
  async function press(user: string, card: string, action: string) {
    await when(card, offers(action))
    await chat.click(user, card, action)
  }
  return { when, type, press, run: async (line: string) => when(await type(line), hasEnded) }
}

test('precautions and emergencies go before the questions above them', async ({ onTestFinished }) => {
  const { when, type, press, run } = speakAsAdmin(await startLocalLab('--scenario cluster', onTestFinished))
  await run('vm create app node:pve2 storage:local-lvm disk:1G')
  await run('vm snapshot app old')
  await run('vm set app cores:3')

  const rollback = await type('vm rollback app old')
  await when(rollback, offers('confirm'))
  const snapshot = await type('vm snapshot app before-rollback')
  await press('admin', rollback, 'confirm')
  expect((await when(snapshot, hasEnded)).state).toBe('ok')
  await press('operator', rollback, 'approve')
  await when(rollback, hasEnded)

  // The precaution holds the state from before the rollback.
  const undo = await type('vm rollback app before-rollback')
  await press('admin', undo, 'confirm')
  await press('operator', undo, 'approve')
  await when(undo, hasEnded)
  expect(visibleText(await run('vm set app cores:4'))).toContain('3 → 4')

  await run('vm create web1 node:pve1 iso:debian-12.iso start:true')
  await run('ha add web1')
  const drill = await type('drill run pve1')
  await press('admin', drill, 'confirm')
  await when(drill, offers('approve'))
  expect((await run('vm create db node:pve2 iso:debian-12.iso')).state).toBe('ok')
  expect((await run('vm start db')).state).toBe('ok')
  await press('operator', drill, 'reject')

  const reboot = await type('node reboot pve2')
  expect(visibleText(await when(reboot, offers('confirm')))).toMatch(/will stop.*db/s)
  const migration = await type('vm migrate db pve3')
  await when(migration, ({ job }) => job !== undefined)
  await press('admin', reboot, 'confirm')
  expect((await when(migration, hasEnded)).state).toBe('ok')
  const replanned = await when(
    reboot,
    (message) => !message.title.startsWith('Waiting') && !/\bdb\b/.test(visibleText(message)),
  )
  expect(replanned.title).toContain('pve2')
})

test('a block uses the storage that its `ceph setup` will add', async ({ onTestFinished }) => {
  const chat = await startLocalLab('--scenario cluster', onTestFinished)
  await chat.say('admin', '/pve ceph setup\n/pve vm create c1 storage:ceph')
  const { message } = await chat.card(
    ({ title }) => title.includes('vm create c1') && !title.includes('/pve'),
    'line 2',
  )
  expect(message.title).toBe('Waiting: vm create c1 storage:ceph')
})

test.for([
  ['Slack', openSlackPhone, /slack\.com\/archives\//],
  ...inWholeRun(['Discord', openDiscordPhone, /discord\.com\/channels\/\d+\/\d+\/\d+/]),
] as const)(
  'in %s, a waiting card links to the question that holds it',
  async ([, open, address], { onTestFinished }) => {
    const phone = await open()
    onTestFinished(() => phone.close())
    await startLocalLab('--scenario cluster', onTestFinished, phone.config)

    await phone.type('vm create web1 start:true')
    await until(async () => (await phone.read()).includes('created'), 'the VM')
    await phone.type('vm stop web1')
    await phone.type('vm start web1')
    await until(async () => (await phone.read()).includes('Waiting for this answer'), 'the list on the question')
    await until(async () => (await phone.buttons()).some(({ label }) => label === 'Run now'), 'the waiting card')
    expect(await phone.read()).toMatch(address)
    expect(phone.violations).toEqual([])
  },
)
