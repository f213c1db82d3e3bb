/** In every chat, a card stops offering a step once that step has been taken. */
import { expect, test } from 'vitest'
import { startLocalLab } from '../app/lab/local-lab.ts'
import { inWholeRun } from '../sample.ts'
import { until } from '../until.ts'
import { type Button, openDiscordPhone, openSlackPhone, openWebPhone } from './phones.ts'
import { hasBrowser } from './web/browser.ts'

const phones = { Slack: openSlackPhone, Discord: openDiscordPhone, web: openWebPhone }

const chats = ['Slack', ...inWholeRun('Discord', 'web')] as const

test.for(chats)('%s: a step that is taken loses its button', async (chat, context) => {
  context.skip(chat === 'web' && !hasBrowser)
  const phone = await phones[chat]()
  context.onTestFinished(() => phone.close())
  const lab = await startLocalLab('--scenario cluster', context.onTestFinished, phone.config)
  await phone.connect?.(lab)

  const waitFor = <T>(what: string, find: () => Promise<T>) =>
    until(find, what, 40_000).catch(async (error: Error) => {
      throw new Error(`${error.message}; the chat says:\n${(await phone.read()).slice(-3000)}`)
    })
  const findButton = (start: string): Promise<Button> =>
    waitFor(start, async () => (await phone.buttons()).findLast(({ id }) => id.startsWith(start)))
  const listIds = async ({ card }: Button): Promise<string[]> =>
    (await phone.buttons()).filter((button) => button.card === card).map(({ id }) => id)
  const waitUntilGone = (button: Button) =>
    waitFor(`${button.label} to go`, async () => !(await listIds(button)).includes(button.id))

  await phone.type('vm create name:web1 disk:8G')
  const start = await findButton('run.vm.start')
  const others = (await listIds(start)).filter((id) => id !== start.id)
  await start.press('admin')
  await waitUntilGone(start)
  expect(await listIds(start)).toEqual(others)

  // A question that is dismissed takes no step, and one that is confirmed does.
  await findButton('run.vm.screen')
  await phone.type('vm show web1')
  const shutDown = await findButton('run.vm.shutdown')
  await shutDown.press('admin')
  const dismissed = await findButton('confirm')
  await (await findButton('cancel')).press('admin')
  await waitUntilGone(dismissed)
  expect(await listIds(shutDown)).toContain(shutDown.id)

  await shutDown.press('admin')
  await (await findButton('confirm')).press('admin')
  await waitUntilGone(shutDown)
  expect(await listIds(shutDown)).toContain((await findButton('run.vm.reboot')).id)

  // A form takes its step when it is sent. "New group" is the next step while there is no group.
  await phone.type('ha group list')
  const createFirst = await findButton('run.form.ha.group.create')
  await createFirst.press('admin')
  await phone.submit({ name: 'web', nodes: 'pve1' })
  await waitFor('the group', async () => (await phone.read()).includes('group web saved'))
  await waitUntilGone(createFirst)

  // After that it can serve again, unlike "Change web".
  await phone.type('ha group list')
  const create = await findButton('run.form.ha.group.create')
  await create.press('admin')
  await phone.submit({ name: 'db', nodes: 'pve1' })
  await waitFor('the second group', async () => (await phone.read()).includes('group db saved'))

  const change = await waitFor('Change', async () =>
    (await phone.buttons()).find(({ label }) => /^Change web/.test(label)),
  )
  await change.press('admin')
  await phone.submit({ nodes: 'pve2' })
  await waitUntilGone(change)
  expect(await listIds(create)).toContain(create.id)
  expect(phone.violations).toEqual([])
})
