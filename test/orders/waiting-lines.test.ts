/**
 * Lines beside each other, in a real bot. Its worker is started late, so that a job stays unfinished for as long as a
 * test needs.
 */

import { describe, expect, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import {
  bot,
  cardIn,
  create,
  failWrites,
  listWrites,
  paste,
  restartBot,
  type,
  useWaitingBot,
  withWorker,
} from './waiting-bot.ts'

useWaitingBot()

describe('a line waits', () => {
  test.each([
    [create('a1'), 'vm start a1'],
    [create('a1'), 'vm start 102'],
    [create('a1'), create('A1')],
    ['vm migrate db1 pve3', 'vm migrate 101 pve1'],
    ['vm set 100 cores:3', 'vm stop tag:web'],
    ['vm set web1 cores:3', 'node shutdown pve1'],
    ['ha add web1', 'drill run pve2'],
  ])('for the job of `%s`, if anybody types `%s`', async (first, second) => {
    const { id } = await type(first)
    const card = await type(second, 'admin')

    expect(card).toMatchObject({ state: 'queued', title: `Waiting: ${second}` })
    expect(card.actions!.at(-1)!.id).toBe('cancel')
    expect(card.fields).toEqual([{ name: 'Waits for', value: first, link: { card: id, target: 'web:general' } }])
  })

  test('for the question of the line that creates its guest, whose card lists it', async () => {
    const [creation] = await paste(['vm stop web1', create('a2')])
    await cardIn(creation!, 'waiting')
    const start = await type('vm start a2')

    expect(visibleText(start)).toContain('Waits for an answer to: vm stop web1')
    expect(start.actions!.map(({ label }) => label)).toEqual(['Run now', 'Cancel'])
    await bot.card(
      ({ fields }, { id }) =>
        id === creation && fields?.some(({ value }) => value === `\`${create('a2')}\`\n\`vm start a2\``) === true,
      'the list of waiting lines',
    )
  })
})

test.each([
  ['vm start', 'later1', ''],
  ['vm start', 'later2', ' vmid:215'],
  ['ha add', 'later3', ''],
])(
  "a new VM's Start button goes with `%s %s`, and returns if that is cancelled",
  async (command, name, vmidArgument) => {
    const creation = await type(`${create(name)}${vmidArgument}`.replace('disk:1G', 'disk:Storage:1G'))
    await withWorker(() => cardIn(creation.id, 'ok'))
    const waitForButton = (isShown: boolean) =>
      bot.card(
        ({ actions = [] }, { id }) =>
          id === creation.id && actions.some(({ line }) => line?.startsWith('vm start ')) === isShown,
        'the Start button to change',
      )
    await waitForButton(true)

    const start = await type(`${command} ${name}`)
    await waitForButton(false)

    await bot.click('operator', start.id, 'cancel')
    await waitForButton(true)
  },
)

describe('a precaution that is typed under a question', () => {
  test('runs first, and the confirmed order goes on after it without another question', async () => {
    const stop = await type('vm stop web1')
    const snapshot = await type('backup run web1')
    expect(snapshot.title).not.toContain('Waiting')

    await bot.click('operator', stop.id, 'confirm')
    expect(visibleText(await cardIn(stop.id, 'queued'))).toContain('Waits for: backup run web1')
    const writes = listWrites()
    await withWorker(async () => {
      await cardIn(stop.id, 'ok')
      await cardIn((await type('vm start web1')).id, 'ok')
    })
    expect(writes.map((path) => path.split('/').at(-1))).toEqual(['vzdump', 'stop', 'start'])
  })

  test.each(['before', 'after'])('makes the order ask again if it fails %s the approval', async (moment) => {
    const deletion = await type('vm delete db1', 'admin')
    await bot.click('admin', deletion.id, 'confirm')
    await bot.card(({ actions }, { id }) => id === deletion.id && actions?.[0]?.id === 'approve', 'the approval')

    const snapshot = await type('backup run db1', 'admin')
    failWrites()
    if (moment === 'before') await withWorker(() => cardIn(snapshot.id, 'failed'))
    await bot.click('operator', deletion.id, 'approve')
    if (moment === 'after') {
      await cardIn(deletion.id, 'queued')
      await withWorker(() => cardIn(snapshot.id, 'failed'))
    }

    const asked = await bot.card(
      ({ actions }, { id }) => id === deletion.id && actions?.[0]?.id === 'confirm',
      'Confirm',
    )
    expect(asked.message.text).toContain('`backup run db1` has failed.')
  })

  test('is refused at once if it cannot be taken, instead of waiting for the danger', async () => {
    await type('vm delete db1', 'admin')
    expect((await type('vm snapshot db1 before', 'admin')).state).toBe('refused')
  })
})

describe('a line does not wait', () => {
  test('a forced stop asks its question while the shutdown is unfinished', async () => {
    const { id } = await type('vm shutdown web1')
    await bot.click('operator', id, 'confirm')
    await cardIn(id, 'queued')
    expect((await type('vm stop web1')).state).toBe('waiting')
  })
})

describe('after a failed job', () => {
  test('a line that needed its result is dropped, and one that only kept out of its way goes on', async () => {
    await type('vm start db1')
    const reboot = await type('vm reboot db1')
    const deletion = await type('vm delete db1', 'admin')
    failWrites()

    await withWorker(async () => expect((await cardIn(reboot.id, 'refused')).error!.says).toContain('which failed'))
    expect((await cardIn(deletion.id, 'waiting')).text).toContain('`vm start db1` has failed.')
  })
})

describe('a pasted block', () => {
  test('stops at a line that its person may not run', async () => {
    const [list, start, status] = await paste(['vm list', 'vm start db1', 'status'], 'viewer')
    expect((await cardIn(status!, 'refused')).error!.says).toContain('which was refused')
    expect((await cardIn(start!, 'refused')).error!.code).toBe('not-allowed')
    expect((await cardIn(list!, 'info', 'ok')).table).toBeDefined()
  })
})

test('a line whose person has lost the role during its wait is refused', async () => {
  await type('vm set db1 cores:4', 'admin')
  const { id } = await type('vm start db1')
  await restartBot({ roles: [{ role: 'admin', who: ['web:admin'] }] })
  await withWorker(async () => expect((await cardIn(id, 'refused')).error!.code).toBe('not-allowed'))
})
