import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CardStage } from '../../src/core/cards/outbox.ts'
import { UserError } from '../../src/core/errors.ts'
import { commandButton } from '../../src/core/message.ts'
import { Dispatch } from '../../src/dialog/dispatch.ts'
import { maxConversationEntries } from '../../src/engine/messaging/conversations.ts'
import { gate, TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'
import { until } from '../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

describe.concurrent('the refusal of a button', () => {
  async function pressAs(identity: string) {
    const { click, services } = toyDispatch(testRedis)
    const button = commandButton('toy change 100 node:hidden-name', 'Change it')
    const message = { title: 'A card', state: 'info' as const, actions: [button] }
    await services.outbox.put({ key: 'c-1', target: 'web:room', cluster: 'main', stage: CardStage.final, message })
    return click(identity, 'c-1', button.id)
  }

  test('says the reason, and none of the arguments that the card may hide', async () => {
    const refusal = await pressAs('web:stranger')
    expect(refusal).toMatchObject({ title: 'toy change needs the role operator', error: { code: 'not-allowed' } })
    expect(JSON.stringify(refusal)).not.toContain('hidden-name')
  })
})

describe.concurrent('a typed line', () => {
  test('gets one card: an answer, a job or a refusal', async () => {
    const { say, message, worker, ended, jobOf } = toyDispatch(testRedis)
    worker()
    expect(await message(await say('web:eva', 'toy read'))).toMatchObject({ title: 'read main', state: 'info' })
    expect(await message(await say('web:ana', 'toy act'))).toMatchObject({ title: 'acted 1', state: 'ok' })
    const card = await say('web:ana', '/pve toy change vmid:100')
    const job = await jobOf(card)
    expect(job).toMatchObject({ title: 'changes 100', requester: 'web:ana' })
    expect(await ended(job!.id)).toMatchObject({ state: 'ok' })
    expect(await message(card)).toMatchObject({
      state: 'ok',
      title: '100 runs',
      job: job!.id,
      fields: [
        { name: 'Digest', value: 'd1' },
        { name: 'Warning', value: 'careful' },
      ],
    })
    expect(await message(await say('web:ana', 'toy chagne 100'))).toMatchObject({
      state: 'waiting',
      kind: 'offer',
      text: expect.stringContaining('`toy change 100`'),
    })
  })

  test('needs the role of its command, and says who has it', async () => {
    const { say, message, jobOf, grants } = toyDispatch(testRedis)
    const card = await say('web:eva', 'toy change 100')
    expect(await message(card)).toMatchObject({ state: 'refused', error: { code: 'not-allowed' } })
    expect((await message(card))?.error?.hint).toContain('ana')
    expect(await jobOf(card)).toBeUndefined()
    grants.length = 0
    expect((await message(await say('web:ana', 'toy read')))?.error).toMatchObject({ code: 'no-roles' })
  })

  test('that causes a bug shows the id for the log and no internal details', async () => {
    const { say, message, reported } = toyDispatch(testRedis)
    const shown = await message(await say('web:ana', 'toy bug'))
    expect(shown).toMatchObject({ state: 'failed', error: { code: 'internal' } })
    expect(JSON.stringify(shown)).toContain('q-77')
    expect(JSON.stringify(shown)).not.toMatch(/TypeError|secret|toy-commands|at /)
    expect(reported).toHaveLength(1)
  })

  test('shows that the cluster is being read if that takes long, then the answer', async () => {
    const { say, message, toys, cards, recordCrypto } = toyDispatch(testRedis)
    const slow = gate()
    toys.before = slow.pass
    const said = say('web:ana', 'toy read', { event: 'slow' })
    const card = `c-${recordCrypto.name('slow')}`
    await until(async () => (await message(card))?.state === 'running', 'the interim card')
    expect((await message(card))?.text).toContain('main')
    slow.open()
    await said
    expect(await message(card)).toMatchObject({ title: 'read main', state: 'info' })
    expect((await cards.get(card))?.version).toBe(2)
  })

  test('with --explain changes nothing', async () => {
    const { say, message, jobOf, toys, click } = toyDispatch(testRedis)
    for (const line of ['toy change 100 --explain', 'toy destroy 100 explain:true']) {
      const card = await say('web:ana', line)
      const shown = await message(card)
      expect(shown).toMatchObject({ state: 'info' })
      expect(shown?.fields).toContainEqual({ name: 'By hand, in a shell', value: 'qm start 100' })
      expect(await jobOf(card)).toBeUndefined()
      expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('nothing-waits')
    }
    await say('web:ana', 'toy act --explain')
    expect(toys.acts).toBe(0)
  })

  test('works in the configured channels, and always in the web chat', async () => {
    const { say, message } = toyDispatch(testRedis, { channels: { taken: () => ['slack:C1'] } })
    const refused = await message(await say('slack:U1', 'toy read', { target: 'slack:C2' }))
    expect(refused?.error).toMatchObject({ code: 'wrong-channel', hint: expect.stringContaining('slack:C1') })
    expect((await message(await say('slack:U1', 'toy read', { target: 'slack:C1' })))?.state).toBe('info')
    expect((await message(await say('web:ana', 'toy read')))?.state).toBe('info')
  })

  test('uses the cluster that it names, else the one of the channel, else asks which', async () => {
    const { say, message } = toyDispatch(testRedis, {
      clusters: ['north', 'south'],
      channels: { clusterOf: (target) => (target === 'web:south' ? 'south' : undefined) },
    })
    const title = async (line: string, target = 'web:room') => message(await say('web:ana', line, { target }))
    expect(await title('toy read cluster:north')).toMatchObject({ title: 'read north' })
    expect(await title('toy read', 'web:south')).toMatchObject({ title: 'read south' })
    expect(await title('toy read --cluster north', 'web:south')).toMatchObject({ title: 'read north' })
    expect((await title('toy read'))?.error).toMatchObject({ code: 'which-cluster', hint: 'toy read cluster:north' })
    expect((await title('toy read cluster:east'))?.error).toMatchObject({ code: 'unknown-cluster' })
    expect(await title('toy act')).toMatchObject({ title: 'acted 1' })
  })

  test('that is refused gets a correction for the cluster that it names', async () => {
    const { say, click, message, toys, services } = toyDispatch(testRedis, { clusters: ['north', 'south'] })
    toys.before = () => {
      throw new UserError('which-pool', { arg: 'node', pools: 'pve2', first: 'pve2' })
    }
    const card = await say('web:ana', 'toy change 100 node:pve1 cluster:south')
    const { error, actions } = (await message(card))!
    expect(error?.commands).toEqual(['toy change 100 node:pve2 cluster:south'])

    toys.before = () => {}
    await click('web:ana', card, actions![0]!.id)
    expect(await services.work.listOrders('south')).toMatchObject([{ values: { vmid: '100', node: 'pve2' } }])
  })

  test('is answered in the language that the person chose, else that of the configuration, the platform or the channel', async () => {
    const languageOf = (target: string) => (target === 'web:sala' ? ('es' as const) : undefined)
    const { say, message, redis, prefix } = toyDispatch(testRedis, { channels: { languageOf } })
    const language = async (who: string, more: object) =>
      (await message(await say(who, 'toy read', more)))?.text?.split(' ')[2]
    expect(await language('web:rosa', {})).toBe('en')
    expect(await language('web:rosa', { target: 'web:sala' })).toBe('es')
    expect(await language('web:rosa', { target: 'web:sala', locales: ['fr', 'en-US'] })).toBe('en')
    expect(await language('web:luis', { locales: ['en-US'] })).toBe('es')
    await redis.hset(`${prefix}:languages`, 'person:luis', 'en')
    expect(await language('web:luis', { target: 'web:sala', locales: ['es-EC'] })).toBe('en')
    expect((await message(await say('web:rosa', 'toy', { locales: ['es'] })))?.error?.says).toMatch(/desconocido/)
  })

  test('is answered in its thread', async () => {
    const { say, message, cards } = toyDispatch(testRedis)
    for (const line of ['toy read', 'toy nothing', 'toy change', 'toy destroy 100', 'toy change 100']) {
      const card = await say('web:ana', line, { thread: 'c-root' })
      expect(await cards.get(card)).toMatchObject({ thread: 'c-root' })
      expect(await message(card)).toBeDefined()
    }
  })
})

describe.concurrent('a form', () => {
  test('asks for missing arguments, and stays open until all values are right', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy change node:pve2')
    expect(await message(card)).toMatchObject({
      state: 'waiting',
      form: {
        id: card,
        fields: [
          { name: 'vmid', label: 'VMID', required: true },
          { name: 'node', label: 'Node', required: false, value: 'pve2' },
        ],
      },
      actions: [{ id: 'form.submit' }, { id: 'form.cancel' }],
    })
    expect(await click('web:ana', card, 'form.submit', { values: { vmid: 'abc' } })).toBeUndefined()
    const atField = { vmid: expect.stringContaining('abc') }
    expect(await message(card)).toMatchObject({ form: { fields: [{ value: 'abc' }, {}] }, error: { fields: atField } })
    await click('web:ana', card, 'form.submit', { values: {} })
    expect((await message(card))?.error?.code).toBe('missing-argument')
    expect((await click('web:ana', card, 'form.submit', { values: { vmid: '100', evil: '1' } }))?.error).toBeDefined()
    expect((await click('web:luis', card, 'form.submit', { values: { vmid: '100' } }))?.error?.code).toBe('not-yours')
    expect(await message(card)).toMatchObject({ state: 'waiting' })
    expect(await click('web:ana', card, 'form.submit', { values: { vmid: '100' } })).toBeUndefined()
    expect(await jobOf(card)).toMatchObject({ title: 'changes 100' })
    expect(await message(card)).toMatchObject({ state: 'queued' })
    expect((await click('web:ana', card, 'form.submit', { values: { vmid: '101' } }))?.error).toBeDefined()
    expect(await jobOf(card)).toMatchObject({ title: 'changes 100' })
  })

  test('leads to the confirmation of a dangerous command; sending it twice does not reopen it', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy risk')
    const submit = () => click('web:ana', card, 'form.submit', { values: { vmid: '100' } })
    await Promise.all([submit(), submit()])
    expect(await message(card)).toMatchObject({ state: 'waiting', actions: [{ id: 'confirm' }, { id: 'cancel' }] })
    expect(await jobOf(card)).toBeUndefined()
    expect((await submit())?.error?.code).toBe('not-a-decision')
    await click('web:ana', card, 'confirm')
    expect(await jobOf(card)).toBeDefined()
  })

  test('can be cancelled', async () => {
    const { say, click, message } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy change')
    expect(await click('web:ana', card, 'form.cancel')).toBeUndefined()
    expect(await message(card)).toMatchObject({ state: 'warning', title: expect.stringContaining('Cancelled') })
    expect((await click('web:ana', card, 'form.submit', { values: { vmid: '1' } }))?.error?.code).toBe(
      'already-decided',
    )
  })
})

describe.concurrent('a conversation', () => {
  test('goes on in another bot process, and a yes that is delivered twice orders one job', async () => {
    const { say, message, jobOf, services, recordCrypto } = toyDispatch(testRedis)
    const offer = await say('web:ana', 'toy chagne 100')
    const other = new Dispatch(services)
    const yes = { event: 'yes-1', identity: 'web:ana', target: 'web:room', text: 'yes', locales: [], at: Date.now() }
    const card = `c-${recordCrypto.name(yes.event)}`

    await other.handleLine(yes)
    const next = await say('web:ana', 'toy chagne 101', { at: yes.at + 1 })
    await other.handleLine(yes)

    expect(await jobOf(card)).toMatchObject({ title: 'changes 100' })
    expect((await message(card))?.state).toBe('queued')
    expect((await message(offer))?.actions).toBeUndefined()
    expect((await message(next))?.actions).toBeDefined()
  })

  test('is bounded in size and in time', async () => {
    const { say, redis, prefix } = toyDispatch(testRedis)
    for (let i = 0; i <= maxConversationEntries; i++) await say('web:ana', 'toy read')

    const keys = await redis.keys(`${prefix}:conversation:*`)
    expect(await Promise.all(keys.map((key) => redis.llen(key)))).toEqual([
      maxConversationEntries,
      maxConversationEntries,
    ])
    for (const key of keys) expect(await redis.pttl(key)).toBeGreaterThan(0)
  })

  test('keeps nothing of a line that was not understood', async () => {
    const { say, redis, prefix } = toyDispatch(testRedis)
    await say('web:ana', 'hunter2 swordfish')

    const keys = await redis.keys(`${prefix}:conversation:*`)
    const entries = await Promise.all(keys.map((key) => redis.lrange(key, 0, -1)))
    expect(entries.join()).toContain('atMs')
    expect(entries.join()).not.toMatch(/hunter2|swordfish/)
  })
})
