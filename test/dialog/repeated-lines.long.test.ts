/** A block that is pasted again, on a real bot and worker: what its earlier paste has added is not added twice. */
import { expect, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { visibleText } from '../card-text.ts'
import {
  bot,
  cardIn,
  create,
  installation,
  listAnswers,
  paste,
  restartBot,
  type,
  useWaitingBot,
  withWorker,
} from '../orders/waiting-bot.ts'
import { until } from '../until.ts'

useWaitingBot()

const refusedLine = 'vm set nothing cores:2'
const config = () => installation.sim.cluster.nodes[0]!.config
const findKeys = (name: string) => [...config().guests.values()].find(({ keys }) => keys.name === name)!.keys
const countKeys = (name: string, prefix: string) =>
  Object.keys(findKeys(name)).filter((key) => new RegExp(`^${prefix}\\d`).test(key)).length
const settle = (card: string) => cardIn(card, 'ok', 'warning', 'refused', 'failed', 'waiting')
const run = async (lines: string[]) => Promise.all((await paste(lines, 'admin')).map(settle))
const isSkipped = ({ title }: Message) => title.startsWith('Already done')

test('a corrected block skips what it has added, also after a restart', () =>
  withWorker(async () => {
    const adding = [
      'vm disk resize db1 scsi0 +1G',
      'vm disk add db1 1G',
      'vm nic add db1',
      'backup run db1',
      'backup schedule db1 daily',
      'vm clone db1 copy',
      'vm set copy name:renamed',
    ]
    const first = await run([...adding, refusedLine])
    expect(first.map(({ job }) => job !== undefined)).toEqual([...adding.map(() => true), false])
    await restartBot({})

    const again = await run([...adding.slice(0, -1), 'vm set db1 cores:3'])
    expect(again.map(isSkipped)).toEqual([true, true, true, true, true, true, false])
    expect(again[0]!.text).toContain('It succeeded in an earlier paste')
    expect(findKeys('db1')).toMatchObject({ scsi0: expect.stringContaining('size=2G'), cores: 3 })
    expect([countKeys('db1', 'scsi'), countKeys('db1', 'net')]).toEqual([2, 2])

    await cardIn((await type('vm nic add db1')).id, 'ok')
    expect(countKeys('db1', 'net'), 'a single line is not held back').toBe(3)
  }))

test('equal lines run once each, across "Continue with the rest" and another paste', () =>
  withWorker(async () => {
    const add = 'vm nic add web1 vlan:7'
    const cards = await paste([add, add, refusedLine, add], 'admin')
    await cardIn(cards[3]!, 'refused')
    await bot.click('admin', cards[3]!, 'run.block.continue')
    const countDone = async () =>
      (await listAnswers()).filter(
        ({ message }) => message.request?.line === add && message.job && message.state === 'ok',
      ).length
    await until(async () => (await countDone()) === 3, 'the continued line')

    expect((await run([add, add, add, add])).map(isSkipped)).toEqual([true, true, true, false])
    expect(countKeys('web1', 'net')).toBe(5)
  }))

test('a block that has not stopped asks before it adds the same again', () =>
  withWorker(async () => {
    const block = ['vm show db1', 'vm disk resize db1 scsi1 +2G']
    await cardIn((await paste(block))[1]!, 'ok')

    const [, card] = await paste(block)
    expect(visibleText(await cardIn(card!, 'waiting'))).toContain('An earlier paste already had this line')
    await bot.click('operator', card!, 'confirm')
    await cardIn(card!, 'ok')
    expect(findKeys('db1').scsi1).toContain('size=5G')
  }))

test('a guest that was deleted is created and extended again', () =>
  withWorker(async () => {
    const block = [create('short'), 'vm nic add short', refusedLine]
    await run(block)
    const guest = [...config().guests.values()].find(({ keys }) => keys.name === 'short')!
    config().guests.delete(guest.vmid)

    expect((await run(block)).map(({ job }) => job !== undefined)).toEqual([true, true, false])
    expect(countKeys('short', 'net')).toBe(2)
  }))
