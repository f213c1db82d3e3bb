import { join } from 'node:path'
import { Command } from 'commander'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import * as backup from '../../../src/app/cli/backup.ts'
import * as restore from '../../../src/app/cli/restore.ts'
import type { Message } from '../../../src/core/message.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../../card-text.ts'
import { type LocalBot, shortTakeoverMs, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

type Env = Record<string, string>

const hourMs = 3600_000
const realNow = Date.now

let installation: TestInstallation
let running: LocalBot | undefined
/** How far Quorum's clock is ahead. It is set only while Quorum is stopped. */
let aheadMs = 0
let machineCount = 0

beforeAll(async () => {
  Date.now = () => realNow() + aheadMs
  installation = await TestInstallation.start({ speed: 100 })
})
afterEach(async () => {
  await stop()
  aheadMs = 0
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})
afterAll(async () => {
  await installation.close()
  Date.now = realNow
})

async function stop(): Promise<void> {
  await running?.close()
  running = undefined
}

async function restart(env: Env, { afterMs = 0 } = {}): Promise<Chat> {
  await stop()
  aheadMs += afterMs
  running = await installation.both(env, { takeoverMs: shortTakeoverMs })
  return running
}

function newMachine(env: Env): Env {
  machineCount += 1
  const dataDir = join(installation.folder, `machine${machineCount}`)
  return { ...env, QUORUM_DATA: dataDir, REDIS_URL: `${env.REDIS_URL}?db=${machineCount}` }
}

async function runProgram({ configure }: typeof backup, env: Env, file: string): Promise<void> {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  vi.spyOn(console, 'log').mockImplementation(() => {})

  const command = new Command().argument('[file]')
  configure(command)
  await command.parseAsync(['--language', 'en', join(installation.folder, file)], { from: 'user' })
}

const addVm = (vmid: number, name: string) =>
  addGuest(installation.sim.cluster, { vmid, name, node: 'pve1', state: 'running', keys: { agent: '1' } })

const countTasks = (type: string, vmid: number): number =>
  installation.sim.cluster.nodes
    .flatMap(({ tasks }) => tasks)
    .filter((task) => task.type === type && task.id === String(vmid)).length

/** Types a line, confirms it if it asks, and returns the card of its job. Each line needs a channel of its own. */
async function order(chat: Chat, line: string, channel: string, approver?: string) {
  await chat.say('admin', line, channel)
  const first = await chat.card(({ state }) => state !== 'running', line, channel)
  if (first.message.state === 'waiting') await chat.click('admin', first.id, 'confirm')
  if (approver !== undefined) {
    await chat.card(({ actions }) => actions?.[0]?.id === 'approve', 'the approval', channel)
    await chat.click(approver, first.id, 'approve')
  }
  return chat.card(({ job }) => job !== undefined, `the job of ${line}`, channel)
}

const isResult = ({ state, job }: Message): boolean => job !== undefined && ['ok', 'warning', 'failed'].includes(state)
const readResult = async (chat: Chat, channel: string) => (await chat.card(isResult, 'the result', channel)).message

test('a scheduled job survives a restart, a backup and a restore on a new machine, and runs once', async () => {
  addVm(701, 'moved')
  const env = await installation.environment('moved')
  const scheduled = await order(await restart(env), 'vm reboot moved at:in 40d', 'job')
  expect(scheduled.message.title).toBe('Scheduled: Reboot VM 701 (moved)')

  await restart(env)
  await runProgram(backup, env, 'moved.gz')
  await stop()
  const machine = newMachine(env)
  await runProgram(restore, machine, 'moved.gz')

  const early = await restart(machine)
  await early.say('admin', 'job list', 'list')
  const list = await early.card(({ table }) => table !== undefined, 'the list', 'list')
  expect(list.message.title).toContain('1 scheduled')
  expect(list.message.table?.rows[0]?.[1]).toContain('scheduled for')
  expect(countTasks('qmreboot', 701)).toBe(0)

  const chat = await restart(machine, { afterMs: 40 * 24 * hourMs })
  expect(await readResult(chat, 'job')).toMatchObject({ state: 'ok', job: scheduled.message.job })
  await chat.card(({ state, text = '' }) => state === 'ok' && text.includes('was scheduled'), 'the new message', 'job')
  expect(countTasks('qmreboot', 701)).toBe(1)
})

test('a backup from before its run does not run a job again, on its own machine or on a new one', async () => {
  addVm(702, 'twice')
  const env = await installation.environment('twice')
  const bot = await installation.bot('twice')
  await order(bot, 'vm reboot twice at:in 3s', 'job')
  await runProgram(backup, env, 'twice.gz')
  await bot.close()
  expect((await readResult(await restart(env), 'job')).state).toBe('ok')
  await stop()

  const sameFolder = { ...newMachine(env), QUORUM_DATA: env.QUORUM_DATA! }
  for (const machine of [newMachine(env), sameFolder]) {
    await runProgram(restore, machine, 'twice.gz')
    await readResult(await restart(machine), 'job')
    await stop()
    expect(countTasks('qmreboot', 702)).toBe(1)
  }
})

test('a job whose time passed two days ago asks, and the answer runs it', async () => {
  addVm(703, 'late')
  const env = await installation.environment('late')
  await order(await restart(env), 'vm reboot late at:in 2h', 'job')

  const chat = await restart(env, { afterMs: 50 * hourMs })
  const question = await chat.card(({ state }) => state === 'waiting', 'the question', 'job')
  expect(question.message.text).toContain('could not start within 30 minutes')
  expect(countTasks('qmreboot', 703)).toBe(0)

  await chat.click('admin', question.id, 'confirm')
  await chat.card(({ state }, { id }) => state === 'ok' && id === question.id, 'the reboot', 'job')
  expect(countTasks('qmreboot', 703)).toBe(1)
})

test('a shutdown for the night and a start for the morning both run, also after a snapshot', async () => {
  addVm(704, 'nightly')
  const env = await installation.environment('nightly')
  const evening = await restart(env)
  await order(evening, 'vm shutdown nightly at:in 2h', 'night')
  const start = await order(evening, 'vm start nightly at:in 10h', 'morning')
  expect(visibleText(start.message)).toContain('nightly is running now')
  expect(start.message.fields?.map(({ name }) => name)).not.toContain('State')
  await order(evening, 'vm snapshot nightly between', 'snapshot')
  expect((await readResult(evening, 'snapshot')).state).toBe('ok')

  expect((await readResult(await restart(env, { afterMs: 2 * hourMs }), 'night')).state).toBe('ok')
  expect((await readResult(await restart(env, { afterMs: 8 * hourMs }), 'morning')).state).toBe('ok')
  expect([countTasks('qmshutdown', 704), countTasks('qmstart', 704)]).toEqual([1, 1])
})

test('a setting that waits for a reboot takes effect in the night, by the button on its card', async () => {
  addVm(709, 'resized')
  const env = await installation.environment('resized')
  const day = await restart(env)
  const set = await order(day, 'vm set resized memory:3G', 'set')
  const tonight = (await readResult(day, 'set')).actions!.find(({ label }) => label === 'Reboot tonight')!

  await day.click('admin', set.id, tonight.id)
  const question = await day.card(({ state }) => state === 'waiting', 'the confirmation', 'set')
  await day.click('admin', question.id, 'confirm')
  await day.card(({ title }) => title === 'Scheduled: Reboot VM 709 (resized)', 'the scheduled job', 'set')

  const untilNightMs = (26 * hourMs - (Date.now() % (24 * hourMs))) % (24 * hourMs)
  const night = await restart(env, { afterMs: untilNightMs })
  await night.card(({ state }, { id }) => state === 'ok' && id === question.id, 'the reboot', 'set')
  expect(installation.sim.cluster.nodes[0]!.processes.get(709)?.keys.memory).toBe('3072')
})

test('a job leaves alone the successor of its guest, and a requester who has lost the role runs nothing', async () => {
  addVm(705, 'kept')
  const env = await installation.environment('gone')
  const before = await restart(env)
  await order(before, 'vm create old vmid:706', 'create')
  await readResult(before, 'create')
  await order(before, 'vm start old at:in 2h', 'replaced')
  await order(before, 'vm reboot kept at:in 4h', 'role')

  await order(before, 'vm delete old', 'delete', 'operator')
  await readResult(before, 'delete')
  await order(before, 'vm create old vmid:706', 'again')
  await readResult(before, 'again')

  const replaced = await readResult(await restart(env, { afterMs: 2 * hourMs }), 'replaced')
  expect(replaced.error?.code).toBe('another-guest')

  await installation.environment('gone', { roles: [{ role: 'admin', who: ['web:operator'] }] })
  const demoted = await readResult(await restart(env, { afterMs: 2 * hourMs }), 'role')
  expect(demoted.error?.code).toBe('not-allowed')
  expect([countTasks('qmstart', 706), countTasks('qmreboot', 705)]).toEqual([0, 0])
})

test('the whole cluster goes down at its time, and a start that was ordered with it brings it back', async () => {
  addVm(707, 'early')
  installation.isLab = true
  const env = await installation.environment('weekend', {
    roles: [{ role: 'admin', who: ['web:admin', 'web:second'] }],
  })
  const friday = await restart(env)
  await order(friday, 'cluster shutdown at:in 2h', 'down', 'second')
  await order(friday, 'cluster start at:in 50h', 'up')
  addVm(708, 'added-later')
  const { nodes } = installation.sim.cluster

  const shutdown = await readResult(await restart(env, { afterMs: 2 * hourMs }), 'down')
  expect(shutdown).toMatchObject({ state: 'ok', title: 'Cluster main is shut down' })
  await until(() => nodes.every(({ power }) => power === 'off'), 'all nodes to be off')

  expect((await readResult(await restart(env, { afterMs: 48 * hourMs }), 'up')).state).toBe('ok')
  expect([707, 708].filter((vmid) => nodes[0]!.processes.has(vmid))).toEqual([707, 708])
})
