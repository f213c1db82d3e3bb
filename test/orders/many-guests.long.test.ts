/** Lines beside a job that covers first (110), second (111) and last (112), one after the other. */
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { visibleText } from '../card-text.ts'
import { guestsOf, tasksOf } from '../cluster/guests/installation.ts'
import { until } from '../until.ts'
import { bot, cardIn, create, installation, prefix, type, useWaitingBot, withWorker } from './waiting-bot.ts'

useWaitingBot()

beforeAll(async () => {
  // The default storage has no snapshots.
  const lines = ['first', 'second', 'last', 'mover'].map(
    (name, i) => `${create(name)} vmid:${110 + i} storage:local-lvm`,
  )
  await withWorker(async () => {
    for (const line of lines) await runToEnd(line)
  })
})

const snapshotAll = (name: string) => type(`vm snapshot vmids:110,111,112 name:${name} parallel:1`)
const findGuest = (vmid: number) => guestsOf(installation).find((guest) => guest.vmid === vmid)!
const countSnapshotTasks = () => tasksOf(installation, 'qmsnapshot').length

/** Delays Proxmox's answer to the changes whose path ends like one of these, until the test releases it. */
function holdAnswers(...endings: string[]) {
  const { cluster } = installation.sim
  const held = new Set(endings)
  const arrived = new Set<string>()
  cluster.intercept = async ({ method, path }, carryOut) => {
    const reply = await carryOut()
    const ending = method === 'GET' ? undefined : endings.find((one) => path.endsWith(one))
    if (ending === undefined) return reply

    arrived.add(ending)
    await until(() => !held.has(ending), `the release of ${ending}`)
    return reply
  }
  onTestFinished(() => {
    held.clear()
    delete cluster.intercept
  })
  return {
    reach: (ending: string) => until(() => arrived.has(ending), ending),
    release: (ending: string) => held.delete(ending),
  }
}

async function expectWaiting(line: string, user?: string): Promise<string> {
  const { id, title } = await type(line, user)
  expect(title).toBe(`Waiting: ${line}`)
  return id
}

async function runToEnd(line: string, user?: string): Promise<void> {
  const { id, title } = await type(line, user)
  expect(title).not.toMatch(/^Waiting/)
  await cardIn(id, 'ok')
}

test('a line waits only while its guest is worked on', async () => {
  const answers = holdAnswers('110/snapshot', '111/snapshot')
  const job = await snapshotAll('s1')

  await withWorker(async () => {
    await answers.reach('110/snapshot')
    await runToEnd('vm set second cores:2')
    await runToEnd('vm set last cores:2', 'admin')
    const change = await expectWaiting('vm set first onboot:true')

    answers.release('110/snapshot')
    await cardIn(change, 'ok')
    await answers.reach('111/snapshot')
    await runToEnd('vm set first onboot:false', 'admin')

    answers.release('111/snapshot')
    expect((await cardIn(job.id, 'ok')).title).toContain('3 of 3 done')
  })
})

test('a line that was typed ahead, and one that destroys data, wait until the job is done with their guest', async () => {
  const answers = holdAnswers('110/snapshot', '112/snapshot')
  const job = await snapshotAll('s2')
  const change = await expectWaiting('vm set second cores:3')

  await withWorker(async () => {
    await answers.reach('110/snapshot')
    const rollback = await expectWaiting('vm rollback last s1', 'admin')

    answers.release('110/snapshot')
    await cardIn(change, 'ok')
    expect(String(findGuest(111).config.snapshots.find(({ name }) => name === 's2')!.keys.cores)).toBe('2')
    expect((await cardIn(rollback, 'queued')).title).toMatch(/^Waiting/)

    answers.release('112/snapshot')
    await cardIn(job.id, 'ok')
    await cardIn(rollback, 'waiting')
  })
})

test('the job waits for a guest that another job holds, also after a restart, and finds one that has moved', async () => {
  const answers = holdAnswers('110/snapshot', '111/status/start')
  const tasksBefore = countSnapshotTasks()
  const job = await type('vm snapshot vmids:110,111,113 name:s3 parallel:1')

  const first = await installation.localWorker(prefix, {}, { tempo: 10 })
  await answers.reach('110/snapshot')
  await runToEnd('vm migrate mover pve2 local:true')
  const start = await type('vm start second')
  await answers.reach('111/status/start')

  answers.release('110/snapshot')
  const note = `waiting for job ${start.job}, which holds guest:111`
  await bot.card(({ text }, { id }) => id === job.id && text === note, note)
  expect(countSnapshotTasks()).toBe(tasksBefore + 1)

  const closing = first.close()
  answers.release('111/status/start')
  await closing
  await withWorker(async () => {
    await cardIn(start.id, 'ok')
    expect((await cardIn(job.id, 'ok')).title).toContain('3 of 3 done')
  })
  expect(countSnapshotTasks()).toBe(tasksBefore + 3)
  expect(findGuest(113).node).toBe('pve2')
})

test('a cancel ends the job while it waits for a guest', async () => {
  const answers = holdAnswers('110/snapshot', '111/config')
  const tasksBefore = countSnapshotTasks()
  const job = await snapshotAll('s4')

  await withWorker(async () => {
    await answers.reach('110/snapshot')
    const change = await type('vm set second onboot:true')
    await answers.reach('111/config')
    answers.release('110/snapshot')
    await bot.card(({ text = '' }, { id }) => id === job.id && text.includes('guest:111'), 'the wait')

    await bot.click('operator', job.id, 'cancel')
    expect((await cardIn(job.id, 'warning')).title).toMatch(/^Cancelled/)
    answers.release('111/config')
    await cardIn(change.id, 'ok')
  })
  expect(countSnapshotTasks()).toBe(tasksBefore + 1)
})

test('a confirmed deletion asks again if the job has failed for its guest alone', async () => {
  await withWorker(async () => {
    await runToEnd('vm snapshot first s5')
    const deletion = await type('vm delsnapshot first s5')
    // The name is taken on this guest only.
    const job = await type('vm snapshot vmids:110,111 name:s5')
    expect((await cardIn(job.id, 'warning')).title).toContain('1 of 2 done')

    await bot.click('operator', deletion.id, 'confirm')
    const asksAgain = (message: Message): boolean => visibleText(message).includes('name:s5` has failed')
    await bot.card((message, { id }) => id === deletion.id && asksAgain(message), 'the question', 'general', 20_000)
    expect(findGuest(110).config.snapshots.map(({ name }) => name)).toContain('s5')
  })
})

/** Confirms a drain of pve3, which gets three new guests. The first and the last of them run. */
async function beginDrain(firstVmid: number) {
  const vmids = [firstVmid, firstVmid + 1, firstVmid + 2]
  for (const vmid of vmids) {
    await runToEnd(`vm create d${vmid} vmid:${vmid} node:pve3 iso:debian-12.iso disk:1G start:${vmid !== vmids[1]}`)
  }
  const drain = await type('node drain pve3 local:true')
  await bot.click('operator', drain.id, 'confirm')
  return drain.id
}

async function confirm(line: string, user?: string): Promise<string> {
  const { id } = await type(line, user)
  await bot.click(user ?? 'operator', id, 'confirm')
  return id
}

test('a drain holds only the guest that it migrates, and reports no fault for what was done to the others', async () => {
  const answers = holdAnswers('120/migrate', '122/migrate')

  await withWorker(async () => {
    const drain = await beginDrain(120)
    await answers.reach('120/migrate')
    await runToEnd('vm start d121')
    await cardIn(await confirm('vm stop d122', 'admin'), 'ok')
    const change = await expectWaiting('vm set d120 cores:2')
    const arrival = await expectWaiting('vm migrate db1 pve3 local:true')
    await bot.click('operator', arrival, 'cancel')

    answers.release('120/migrate')
    await cardIn(change, 'ok')
    await answers.reach('122/migrate')
    await cardIn(await confirm('vm stop d120'), 'ok')

    answers.release('122/migrate')
    const result = await cardIn(drain, 'ok', 'warning', 'failed')
    expect(result.title).toContain('2 guests migrated, 1 left')
    expect(visibleText(result)).toContain('d121 (vm:121) was not migrated: it was started after the plan was made')
    expect(visibleText(result)).not.toContain('not running normally')
  })
  expect([120, 121, 122].map((vmid) => findGuest(vmid).node === 'pve3')).toEqual([false, true, false])
})
