/** What users get after they have agreed to a plan, while the cluster changes around it. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { bot, cardIn, create, installation, prefix, type, useWaitingBot, withWorker } from './waiting-bot.ts'

useWaitingBot()

const finish = async (card: string): Promise<Message> => {
  let result: Message | undefined
  await withWorker(async () => {
    result = await cardIn(card, 'ok', 'warning', 'failed', 'waiting')
  })
  return result!
}

/** Runs commands that ask nothing, while a worker is running. */
async function runLines(...lines: string[]): Promise<void> {
  for (const line of lines) await cardIn((await type(line, 'admin')).id, 'ok')
}

const run = (...lines: string[]): Promise<void> => withWorker(() => runLines(...lines))

const waitForButton = async (card: string, action: string): Promise<Message> =>
  (await bot.card(({ actions }, { id }) => id === card && actions?.[0]?.id === action, action)).message

async function confirm(card: string): Promise<Message> {
  await bot.click('admin', card, 'confirm')
  return waitForButton(card, 'approve')
}

async function approve(card: string): Promise<void> {
  await bot.click('operator', card, 'approve')
  await cardIn(card, 'queued')
}

const createOnLvm = (name: string): string => `${create(name)} storage:local-lvm`
const listWarnings = ({ fields = [] }: Message): string[] =>
  fields.filter(({ name }) => name === 'Warning').map(({ value }) => value)

test('a worker that stops lets the next one poll tasks at once', async () => {
  await run(create('polled'))

  const { redis } = installation.openKeyspace(prefix)
  expect(await redis.exists(`${prefix}:tasks:main:lease`)).toBe(0)
})

describe('a default that a question has shown', () => {
  test('stays the snapshot of a rollback, which does not ask again after a safety snapshot', async () => {
    await run(createOnLvm('web2'), 'vm snapshot web2 good', 'vm set web2 memory:512M')
    const { id, title } = await type('vm rollback web2', 'admin')
    expect(title).toContain('to good')

    await run('vm snapshot web2 broken')
    expect((await confirm(id)).title).toBe(title)
    await run('vm snapshot web2 later')
    await approve(id)

    expect(await finish(id)).toMatchObject({ state: 'ok', title: expect.stringContaining('good') })
  })

  test('is not replaced by another if it is gone', async () => {
    const { id } = await type('vm rollback web2', 'admin')
    const deletion = await type('vm delsnapshot web2 good', 'admin')
    await bot.click('admin', deletion.id, 'confirm')
    await cardIn(deletion.id, 'queued')
    await finish(deletion.id)

    await bot.click('admin', id, 'confirm')

    await bot.card(({ error }) => error?.code === 'unknown-snapshot', 'the refusal')
  })

  // Only a worker can list backups, so one runs throughout.
  test('stays the backup that overwrites a guest', () =>
    withWorker(async () => {
      await runLines(createOnLvm('app2'), 'backup run app2')
      const { id, fields } = await type('backup restore app2 overwrite:true', 'admin')

      await runLines('backup run app2')

      expect((await confirm(id)).fields).toEqual(fields)
    }))
})

describe('a second question', () => {
  test('names the disk that was added to a VM that is to be deleted', async () => {
    const { id } = await type('vm delete app2', 'admin')
    await confirm(id)
    await run('vm disk add app2 2G')

    await bot.click('operator', id, 'approve')

    expect((await waitForButton(id, 'confirm')).text).toMatch(
      /^The plan has changed.*\n• Disks to delete: now also .*2 GiB/,
    )
  })

  test('names a setting that the card of a destructive change does not show', () =>
    withWorker(async () => {
      const { id } = await type('backup restore app2 overwrite:true', 'admin')
      await confirm(id)
      await runLines('vm disk add app2 1G')

      await bot.click('operator', id, 'approve')

      expect((await waitForButton(id, 'confirm')).text).toContain('• Changed: scsi2.')
    }))

  test('is not asked for a stop because the guest has got other settings', async () => {
    const { id } = await type('vm stop web1', 'admin')
    await run('vm set web1 onboot:true')

    await bot.click('admin', id, 'confirm')
    await cardIn(id, 'queued')

    expect((await finish(id)).state).toBe('ok')
  })
})

describe('a precaution that was refused', () => {
  const refusedBackup = (guest: string): string => `backup run ${guest} storage:Storage`

  test('makes a deletion that awaits approval ask again, once, and its approver is told', async () => {
    const { id } = await type('vm delete db1', 'admin')
    await confirm(id)
    expect((await type(refusedBackup('db1'), 'admin')).state).toBe('refused')

    await bot.click('operator', id, 'approve')

    const remark = `\`${refusedBackup('db1')}\` was refused.`
    expect((await waitForButton(id, 'confirm')).text).toContain(remark)
    expect((await confirm(id)).text).toContain(remark)
    await approve(id)
  })

  test('is named by the first question, until another precaution has succeeded', async () => {
    await type(refusedBackup('web2'), 'admin')
    const isNamed = async (line: string) => (await type(line, 'admin')).text!.includes('was refused')

    expect(await isNamed('vm delete web2')).toBe(true)
    expect(await isNamed('vm delete app2')).toBe(false)
    await run('vm snapshot web2 last')
    expect(await isNamed('vm delete web2')).toBe(true)
    await run('backup run web2')
    expect(await isNamed('vm delete web2')).toBe(false)
  })

  test('stops a job that is already queued, even if its line is mistyped', async () => {
    const { id } = await type('vm delete app2', 'admin')
    await confirm(id)
    await approve(id)
    expect((await type('backup run app2 mode:fast', 'admin')).state).toBe('refused')

    expect((await finish(id)).text).toContain('`backup run app2 mode:fast` was refused.')
  })

  test('makes a scheduled deletion ask when its time comes', async () => {
    await run(create('old'))
    const { id } = await type('vm delete old at:in 1h', 'admin')
    await confirm(id)
    await approve(id)
    await type(refusedBackup('old'), 'admin')

    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3600_000, shouldAdvanceTime: true })
    onTestFinished(() => void vi.useRealTimers())
    const asksAboutBackup = ({ text = '' }: Message) => text.includes(`\`${refusedBackup('old')}\` was refused.`)
    await withWorker(() => bot.card(asksAboutBackup, 'the question'))
    expect((await type('vm show old')).error).toBeUndefined()
  })
})

describe('a plan that runs at once', () => {
  test('keeps its warnings on the finished card, and still ends well', async () => {
    const planned = await type(createOnLvm('local1'))
    expect(listWarnings(planned)).not.toEqual([])

    const result = await finish(planned.id)

    expect(result.state).toBe('ok')
    expect(listWarnings(result)).toEqual(listWarnings(planned))
  })

  test('does not keep a warning that is false once the job is done', async () => {
    await run('ha add db1 state:stopped')
    const planned = await type('vm start db1')
    expect(listWarnings(planned)).toEqual([expect.stringContaining('within 20 seconds')])

    expect(listWarnings(await finish(planned.id))).toEqual([])
  })
})
