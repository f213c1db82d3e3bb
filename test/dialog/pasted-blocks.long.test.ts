/**
 * A pasted block as a whole, on a real bot. test/chat/pasted-blocks.proof.test.ts pastes blocks in Slack and Discord.
 */
import { Queue } from 'bullmq'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test } from 'vitest'
import { answerCardKey } from '../../src/core/cards/card-keys.ts'
import type { Message } from '../../src/core/message.ts'
import { visibleText } from '../card-text.ts'
import { until } from '../fixtures/test-installation.ts'
import {
  bot,
  cardIn,
  create,
  installation,
  listAnswers,
  paste,
  prefix,
  type,
  useWaitingBot,
  withWorker,
} from '../orders/waiting-bot.ts'
import { Caller } from '../simulator/calls.ts'

useWaitingBot()

const goOn = 'run.block.continue'
const cardOf = (event: string): string =>
  answerCardKey({ event }, { hash: (value) => installation.recordCrypto.name(value) })
const ended = (card: string): Promise<Message> => cardIn(card, 'ok', 'warning', 'info', 'refused', 'failed')
const allEnded = (cards: readonly string[]): Promise<Message[]> => Promise.all(cards.map(ended))
const listButtons = (message: Message): string[] => (message.actions ?? []).map(({ label }) => label)
const listCardsOfLine = async (line: string): Promise<Message[]> =>
  (await listAnswers()).map(({ message }) => message).filter(({ request }) => request?.line === line)
const untilLine = (line: string, ...states: Message['state'][]) =>
  bot.card(({ state, request }) => request?.line === line && states.includes(state), line)

async function run(lines: string[], user = 'admin'): Promise<Message[]> {
  let messages: Message[] = []
  await withWorker(async () => {
    messages = await allEnded(await paste(lines, user))
  })
  return messages
}

describe('a block with a mistake', () => {
  test.each([
    ['vm set db1 memroy:2G', 'unknown-argument-near'],
    ['vm strat db1', 'unknown-command-in-group'],
    ['frobnicate', 'unknown-command'],
    ['vm set db1 cores:many', 'bad-argument'],
    ['vm set db1 startup:early', 'bad-startup'],
    ['ha group create web nodes:pve1:high', 'ha-bad-group-nodes'],
    ['ha prefer web pve1:high', 'ha-bad-group-nodes'],
    ['backup schedule web1 whenever', 'bad-schedule'],
    ['node set pve3 wakeonlan:eno1', 'bad-mac'],
    ['storage download https://example.com/a.iso checksum:abc', 'bad-checksum'],
    ['vm start db1 at:someday', 'at-unreadable'],
  ])('in `%s` runs nothing, and answers each line', async (line, code) => {
    const cards = await paste(['vm start db1', line, 'status'])
    const [before, faulty, after] = await allEnded(cards)

    expect(faulty).toMatchObject({
      state: 'refused',
      error: { code },
      text: expect.stringContaining(`Line 2: \`${line}\``),
    })
    expect(faulty!.actions).toBeUndefined()
    for (const other of [before, after]) {
      expect(other).toMatchObject({ state: 'refused', error: { code: 'line-dropped' }, replacedBy: cards[1] })
      expect(other!.job).toBeUndefined()
    }
  })

  test('names every faulty line, in Spanish too', async () => {
    const [, second] = await allEnded(await paste(['vm iniciar db1', 'vm ajustar db1 x:1', 'vm ajustar db1 cores:x']))
    expect(second!.text).toMatch(/No se ejecutó nada.*\nLínea 2: .*\nLínea 3: /)
  })
})

describe('a goal that is already met', () => {
  test('counts as done at once and after a wait, but not for a single line', async () => {
    const [first, , third, last] = await run(['vm start web1', 'vm set db1 cores:2', 'vm shutdown db1', 'vm show db1'])
    expect(first).toMatchObject({ state: 'ok', title: 'Already done: vm start web1' })
    expect(third).toMatchObject({ state: 'ok', text: 'The guest is not running. Nothing was changed.' })
    expect(last!.error).toBeUndefined()
    expect((await type('vm start web1')).error!.code).toBe('already-running')
  })

  test('counts as done when only the plan of its job finds it', async () => {
    await run([`${create('late1')} vmid:150`, 'whoami'])
    const [start, next] = await paste(['vm start late1', 'whoami'])
    await cardIn(start!, 'queued')
    const outsider = new Caller(installation.sim)
    onTestFinished(() => outsider.player.close())
    await outsider.run('POST', '/nodes/pve1/qemu/150/status/start')

    await withWorker(async () => {
      expect(await ended(start!)).toMatchObject({ state: 'ok', title: 'Already done: vm start late1' })
      expect((await ended(next!)).error).toBeUndefined()
    })
  })

  test('lets a runbook be pasted again', async () => {
    const runbook = [
      `${create('r1')} start:true`,
      'vm start r1',
      'ha add r1 anyway:true',
      'ha group create rg nodes:pve1:2,pve2:1 guests:r1',
      'ha set r1 restart:3',
      'node undrain pve2',
      'ha remove db1',
    ]
    expect((await run(runbook)).map(({ error }) => error)).toEqual(runbook.map(() => undefined))

    const again = await run(runbook)
    expect(again.map(({ title }) => title)).toEqual(runbook.map((line) => `Already done: ${line}`))
    expect(again[0]!.text).toMatch(/\(r1\) exists on pve1.*The same command created it/)
  })

  test('includes deleting what is absent', async () => {
    const lines = [
      'vm delete scratch',
      'vm delsnapshot db1 old',
      'ha group delete old',
      'ha unrule old',
      'backup unschedule old',
      'backup test unschedule',
      'storage remove archive',
    ]
    const messages = await allEnded(await paste(lines, 'admin'))
    expect(messages.map(({ title }) => title)).toEqual(lines.map((line) => `Already done: ${line}`))
  })

  test.each([
    ['vm reboot db1', 'not-running'],
    ['vm delete web2', 'unknown-guest-near'],
    ['vm delsnapshot scratch old', 'unknown-guest'],
    ['ha add r1 restart:1', 'ha-already'],
    ['ha add r1 guests:db1', 'ha-already'],
    ['ha remove db1 guests:r1', 'ha-not-under'],
    ['ha group create rg nodes:pve3', 'ha-group-exists'],
    ['ha group create rg nodes:pve1:2,pve2:1 guests:web1', 'ha-group-exists'],
    ['vm disk resize db1 512M', 'not-larger'],
    ['vm create other vmid:100', 'vmid-taken'],
    ['cluster create other', 'own-cluster'],
  ])('is not assumed for `%s`', async (line, code) => {
    const messages = await allEnded(await paste([line, 'whoami'], 'admin'))
    expect(messages.map(({ error }) => error?.code)).toEqual([code, 'line-dropped'])
  })

  test('is not assumed for a different guest of the same name', async () => {
    const [other] = await paste(['vm create web1 memory:1G', 'whoami'])
    expect((await cardIn(other!, 'waiting', 'ok')).state).toBe('waiting')
    const [same] = await paste(['vm create db1 node:pve1 vmid:101', 'whoami'], 'admin')
    expect((await ended(same!)).text).toContain('VM 101 (db1) exists on pve1')
  })

  test('dates an old snapshot, which is no precaution for a line that destroys data', async () => {
    await run(['vm create s1 node:pve1 storage:local-lvm disk:1G', 'vm snapshot s1 pre'])
    const [harmless] = await allEnded(await paste(['vm snapshot s1 pre', 'vm show s1']))
    expect(harmless).toMatchObject({ state: 'ok', text: expect.stringMatching(/exists already. It dates from .*\d/) })

    const messages = await allEnded(await paste(['vm snapshot s1 pre', 'vm show s1', 'vm delete s1'], 'admin'))
    expect(messages.map(({ error }) => error?.code)).toEqual(['snapshot-exists', 'line-dropped', 'line-dropped'])
  })
})

describe('a block that has stopped', () => {
  test('shows one card for the rest, whose button runs it once and in order', async () => {
    const rest = [create('c1'), 'vm set c1 cores:3', 'vm start c1']
    const [, ...cards] = await paste(['vm start nowhere', ...rest])
    const [shown, ...hidden] = await allEnded(cards)

    expect(listButtons(shown!)).toEqual(['Continue with the rest'])
    for (const line of rest) expect(shown!.text).toContain(line)
    expect(hidden.map(({ replacedBy }) => replacedBy)).toEqual([cards[0], cards[0]])
    for (const { error } of [shown!, ...hidden]) expect(error!.code).toBe('line-dropped')

    await bot.click('viewer', cards[0]!, goOn)
    await bot.card(({ error }) => error?.code === 'not-allowed', 'the refusal')
    await Promise.all([bot.click('operator', cards[0]!, goOn), bot.click('admin', cards[0]!, goOn)])
    await withWorker(() => untilLine('vm start c1', 'ok'))

    for (const line of rest)
      expect((await listCardsOfLine(line)).filter(({ replacedBy }) => !replacedBy).map(({ state }) => state)).toEqual([
        'ok',
      ])
    expect(await ended(cards[0]!)).toEqual({ title: expect.stringMatching(/^\w+ continued the block$/), state: 'info' })
  })

  test('after a cancel has one card too, and can stop and continue again', async () => {
    const [first, ...cards] = await paste([
      'vm set db1 cores:5',
      'vm reboot db1',
      'vm set db1 cores:6',
      'vm set db1 cores:7',
    ])
    await cardIn(cards[2]!, 'queued')
    await bot.click('operator', first!, 'cancel')
    expect((await allEnded(cards)).map(({ replacedBy }) => replacedBy)).toEqual([undefined, cards[0], cards[0]])

    await bot.click('operator', cards[0]!, goOn)
    const again = await bot.card(
      ({ title, text }) => title.startsWith('The block stopped') && text?.startsWith('• `vm set db1 cores:6`') === true,
      'the second stop',
    )
    await bot.click('operator', again.id, goOn)
    await withWorker(() => untilLine('vm set db1 cores:7', 'ok'))
  })

  test('in its middle continues behind the lines that still run', async () => {
    const [, second, third] = await paste(['vm set db1 cores:8', 'vm show db1', 'vm set web1 cores:2'])
    await cardIn(third!, 'queued')
    await bot.click('operator', second!, 'cancel')
    await cardIn(third!, 'refused')

    await bot.click('operator', third!, goOn)
    const { message } = await untilLine('vm set web1 cores:2', 'queued')
    expect(visibleText(message)).toContain('Waits for: vm set db1 cores:8')
  })

  test('stores no secret for its button', async () => {
    const secretLine = 'storage download https://ana:hunter2secret@example.com/a.iso'
    const [, shown] = await allEnded(await paste(['vm start nowhere', 'whoami', secretLine], 'admin'))
    expect(listButtons(shown!)).toHaveLength(1)
    expect(JSON.stringify(await listAnswers())).not.toContain('hunter2secret')
  })
})

describe('a block that is pasted again while it runs', () => {
  const block = ['vm set db1 cores:9', 'vm set db1 memory:3G']

  test('asks first, and runs nothing after Cancel', async () => {
    await paste(block)
    const [question, second] = await paste(block)
    expect(listButtons(await cardIn(question!, 'waiting'))).toEqual(['Run it again', 'Cancel'])
    expect(await ended(second!)).toMatchObject({ error: { code: 'line-dropped' }, replacedBy: question })

    await bot.click('operator', question!, 'cancel')
    expect((await ended(question!)).title).toBe('The block was not run again')
    expect(await listCardsOfLine(block[1]!)).toHaveLength(1)
  })

  test("asks a colleague too, and runs after that person's Confirm", async () => {
    const lines = ['vm set db1 cores:10', 'vm set db1 memory:1G']
    await cardIn((await paste(lines))[1]!, 'queued')
    const [question] = await paste(lines, 'admin')
    await cardIn(question!, 'waiting')

    await bot.click('admin', question!, 'confirm')
    const repeated = await Promise.all(
      lines.map((line) => bot.card(({ request }) => request?.by === 'admin' && request.line === line, line)),
    )
    await withWorker(async () => {
      for (const { id } of repeated) expect((await ended(id)).title).toBe('VM 101 (db1) has these settings already')
    })
  })
})

test('a block that is delivered again after a crash is no second paste', async () => {
  const text = '/pve vm set db1 cores:11\n/pve vm set db1 memory:2G'
  const event = await bot.say('operator', text)
  const cards = [event, `${event}#2`].map(cardOf)
  const before = await Promise.all(cards.map((card) => cardIn(card, 'queued')))

  const redis = new Redis(installation.redis.url)
  const inbox = new Queue('inbox', { connection: redis, prefix })
  onTestFinished(() => inbox.close().finally(() => redis.disconnect()))
  const job = (await inbox.getJob(`i-${installation.recordCrypto.name(event)}`))!
  await until(() => job.isCompleted(), 'the first delivery')
  await job.retry('completed')
  await until(() => job.isCompleted(), 'the second delivery')

  expect(await Promise.all(cards.map((card) => cardIn(card, 'queued', 'waiting', 'refused')))).toEqual(before)
})

test('prose between the commands is skipped and named', async () => {
  const event = await bot.say('operator', '/pve whoami\nThen look at the guest:\n/pve vm show db1')
  const [first, second, note] = await allEnded([event, `${event}#2`, `${event}#3`].map(cardOf))
  expect([first!.error, second!.error]).toEqual([undefined, undefined])
  expect(note).toMatchObject({ state: 'info', quote: 'Then look at the guest:' })
})
