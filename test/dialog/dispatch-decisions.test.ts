import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Forms } from '../../src/dialog/forms.ts'
import type { Click, Timer } from '../../src/orders/events.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

describe.concurrent('a command that endangers something', () => {
  test('waits until its requester confirms, with any of their accounts', async () => {
    const { say, click, message, jobOf, worker, ended } = toyDispatch(testRedis)
    worker()
    const card = await say('web:ana', 'toy risk 100')
    expect(await message(card)).toMatchObject({
      state: 'waiting',
      title: 'endangers 100',
      actions: [{ id: 'confirm', style: 'primary' }, { id: 'cancel' }],
    })
    expect((await click('web:luis', card, 'confirm'))?.error?.code).toBe('not-yours')
    expect((await click('web:root', card, 'confirm'))?.error?.code).toBe('not-yours')
    expect((await click('web:ana', card, 'approve'))?.error?.code).toBe('not-a-decision')
    expect(await jobOf(card)).toBeUndefined()
    expect(await click('slack:U1', card, 'confirm')).toBeUndefined()
    expect(await ended((await jobOf(card))!.id)).toMatchObject({ state: 'ok' })
  })

  test('confirmed by two clicks at once is one job', async () => {
    const { say, click, jobOf, worker, ended, cluster, jobService } = toyDispatch(testRedis)
    worker()
    const card = await say('web:ana', 'toy risk 100')
    await Promise.all([1, 2, 3].map(() => click('web:ana', card, 'confirm')))
    const job = await jobOf(card)
    await ended(job!.id)
    expect(await jobService.list({ limit: 10 })).toHaveLength(1)
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('can be cancelled by its requester and by an admin only', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    const first = await say('web:ana', 'toy risk 100')
    expect((await click('web:luis', first, 'cancel'))?.error?.code).toBe('not-yours')
    await click('web:ana', first, 'cancel')
    expect(await message(first)).toMatchObject({ state: 'warning', text: expect.stringContaining('ana') })
    const second = await say('web:ana', 'toy risk 100')
    await click('web:root', second, 'cancel')
    expect(await message(second)).toMatchObject({ state: 'warning' })
    for (const card of [first, second]) {
      expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('already-decided')
      expect(await jobOf(card)).toBeUndefined()
    }
  })

  test('expires, and says so on its card', async () => {
    const { say, click, message, jobOf, clock } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy risk 100')
    clock.aheadMs = 16 * 60_000
    expect((await click('web:ana', card, 'confirm'))?.error).toMatchObject({ code: 'expired', hint: 'toy risk 100' })
    expect(await message(card)).toMatchObject({ state: 'warning' })
    clock.aheadMs = 0
    expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('nothing-waits')
    expect(await jobOf(card)).toBeUndefined()
  })

  test('asks again if the cluster has changed, and refuses if it has become impossible', async () => {
    const { say, click, message, jobOf, toys } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy risk 100')
    toys.digest = 'd2'
    await click('web:ana', card, 'confirm')
    expect(await jobOf(card)).toBeUndefined()
    expect(await message(card)).toMatchObject({
      state: 'waiting',
      text: expect.stringContaining('changed'),
      fields: [{ name: 'Digest', value: 'd2' }, { name: 'Warning' }],
    })
    toys.digest = 'gone'
    expect((await click('web:ana', card, 'confirm'))?.error).toMatchObject({
      code: 'too-late',
      says: 'It is too late for 100.',
    })
    toys.digest = 'd2'
    await click('web:ana', card, 'confirm')
    expect(await jobOf(card)).toBeDefined()
  })

  test('checks the role again at the click', async () => {
    const { say, click, jobOf, grants } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy risk 100')
    grants[0] = { role: 'viewer', who: ['ana'] }
    expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('not-allowed')
    expect(await jobOf(card)).toBeUndefined()
  })

  test('needs an approval if the configuration says so', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis, { approvals: { endangers: 1 } })
    const card = await say('web:ana', 'toy risk 100')
    await click('web:ana', card, 'confirm')
    expect(await message(card)).toMatchObject({ actions: [{ id: 'approve' }, { id: 'reject' }, { id: 'cancel' }] })
    await click('web:luis', card, 'approve')
    expect(await jobOf(card)).toBeDefined()
  })
})

describe.concurrent('a command that destroys something', () => {
  const confirmed = async (toy: ReturnType<typeof toyDispatch>) => {
    const card = await toy.say('web:ana', 'toy destroy 100')
    await toy.click('web:ana', card, 'confirm')
    return card
  }

  test('needs the approval of another person with the role; a second account of the requester does not count', async () => {
    const toy = toyDispatch(testRedis)
    const { click, message, jobOf, jobService } = toy
    const card = await confirmed(toy)
    expect(await message(card)).toMatchObject({
      state: 'waiting',
      actions: [{ id: 'approve', style: 'danger' }, { id: 'reject' }, { id: 'cancel' }],
    })
    expect((await message(card))?.text).toContain('luis')
    expect((await click('web:ana', card, 'approve'))?.error?.code).toBe('own-approval')
    expect((await click('slack:U1', card, 'approve'))?.error).toMatchObject({ code: 'own-approval' })
    expect((await click('web:eva', card, 'approve'))?.error?.code).toBe('not-allowed')
    expect((await click('web:eva', card, 'reject'))?.error?.code).toBe('not-allowed')
    expect((await click('web:luis', card, 'confirm'))?.error?.code).toBe('not-a-decision')
    expect(await jobOf(card)).toBeUndefined()
    expect(await click('web:luis', card, 'approve')).toBeUndefined()
    const job = await jobOf(card)
    expect(await jobService.get(job!.id)).toMatchObject({ requester: 'web:ana' })
    expect((await message(card))?.fields).toContainEqual({ name: 'Decision', value: 'Approved by luis' })
  })

  test('approved by two people at once is one job', async () => {
    const toy = toyDispatch(testRedis)
    const card = await confirmed(toy)
    await Promise.all(['web:luis', 'web:rosa'].map((who) => toy.click(who, card, 'approve')))
    expect(await toy.jobOf(card)).toBeDefined()
    expect(await toy.jobService.list({ limit: 10 })).toHaveLength(1)
  })

  test('two accounts of one person are one approval', async () => {
    const toy = toyDispatch(testRedis, { approvals: { destroys: 2 } })
    const { click, jobOf } = toy
    const card = await toy.say('web:luis', 'toy destroy 100')
    await click('web:luis', card, 'confirm')
    for (const account of ['web:ana', 'web:ana', 'slack:U1']) {
      expect(await click(account, card, 'approve')).toBeUndefined()
    }
    expect(await jobOf(card)).toBeUndefined()
    await click('web:rosa', card, 'approve')
    expect(await jobOf(card)).toBeDefined()
  })

  test('can be rejected, and then nobody can approve it', async () => {
    const toy = toyDispatch(testRedis)
    const { click, message, jobOf } = toy
    const card = await confirmed(toy)
    await click('web:luis', card, 'reject')
    expect(await message(card)).toMatchObject({ state: 'warning', text: expect.stringContaining('luis') })
    expect((await click('web:rosa', card, 'approve'))?.error).toMatchObject({
      code: 'already-decided',
      says: expect.stringMatching(/^Already decided by \w+ on .*\. Your click did nothing\.$/),
    })
    expect(await jobOf(card)).toBeUndefined()
  })

  test('asks again if the plan has changed; earlier approvals no longer count', async () => {
    const toy = toyDispatch(testRedis, { approvals: { destroys: 2 } })
    const { click, message, jobOf, toys } = toy
    const card = await confirmed(toy)
    await click('web:luis', card, 'approve')
    toys.digest = 'd2'
    await click('web:rosa', card, 'approve')
    expect(await message(card)).toMatchObject({ actions: [{ id: 'confirm' }, { id: 'cancel' }] })
    await click('web:ana', card, 'confirm')
    await click('web:rosa', card, 'approve')
    expect(await jobOf(card)).toBeUndefined()
    await click('web:luis', card, 'approve')
    expect(await jobOf(card)).toBeDefined()
  })

  test('is refused if the requester has lost the role, whoever approves', async () => {
    const toy = toyDispatch(testRedis)
    const { click, jobOf, grants } = toy
    const card = await confirmed(toy)
    grants[0] = { role: 'operator', who: ['luis'] }
    expect((await click('web:luis', card, 'approve'))?.error?.code).toBe('not-allowed')
    expect(await jobOf(card)).toBeUndefined()
  })
})

describe.concurrent('a command with its own class of approvals', () => {
  test('needs one approval by default, whatever its risk, or as many as are configured', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    for (const line of ['toy drill 100', 'toy access 101']) {
      const card = await say('web:ana', line)
      expect(await message(card)).toMatchObject({ actions: [{ id: 'confirm', style: 'danger' }, { id: 'cancel' }] })
      await click('web:ana', card, 'confirm')
      expect((await click('slack:U1', card, 'approve'))?.error?.code).toBe('own-approval')
      expect(await jobOf(card)).toBeUndefined()
      await click('web:luis', card, 'approve')
      expect(await jobOf(card)).toBeDefined()
    }
    const two = toyDispatch(testRedis, { approvals: { access: 2, drill: 0 } })
    const access = await two.say('web:ana', 'toy access 100')
    await two.click('web:ana', access, 'confirm')
    await two.click('web:luis', access, 'approve')
    expect(await two.jobOf(access)).toBeUndefined()
    const drill = await two.say('web:ana', 'toy drill 101')
    await two.click('web:ana', drill, 'confirm')
    expect(await two.jobOf(drill)).toBeDefined()
  })

  test('cannot be repeated with Retry: an approval is for one run', async () => {
    const { say, click, jobOf, cluster, worker, ended } = toyDispatch(testRedis, { approvals: { access: 0 } })
    cluster.after = () => cluster.end(cluster.taskList.at(-1)!, 'got timeout')
    worker()
    const card = await say('web:ana', 'toy access 100')
    await click('web:ana', card, 'confirm')
    expect(await ended((await jobOf(card))!.id)).toMatchObject({ state: 'failed' })
    expect((await click('web:ana', card, 'retry'))?.error?.code).toBe('decide-again')
  })
})

describe.concurrent('a question for an approval', () => {
  const posts = () => ['web:room', 'discord:77']
  const other = async (toy: ReturnType<typeof toyDispatch>, card: string) => {
    const [, key] = (await toy.redis.keys(`${toy.prefix}:card:${card}~*`))[0]?.split(`${toy.prefix}:card:`) ?? []
    return key!
  }

  test('is shown in all channels of the cluster and can be answered in each', async () => {
    const toy = toyDispatch(testRedis, { channels: { posts } })
    const { say, click, message, jobOf, jobStore } = toy
    const card = await say('web:ana', 'toy destroy 100')
    await click('web:ana', card, 'confirm')
    const there = await other(toy, card)
    expect(await toy.cards.get(there)).toMatchObject({ target: 'discord:77' })
    expect(await message(there)).toMatchObject({ state: 'waiting', actions: [{ id: 'approve' }, { id: 'reject' }] })
    const at = { target: 'discord:77' }
    expect((await click('slack:U1', there, 'approve', at))?.error?.code).toBe('own-approval')
    expect(await click('web:luis', there, 'approve', at)).toBeUndefined()
    const job = (await jobOf(card))!
    expect(await jobStore.record(job.id)).toMatchObject({
      approvedBy: ['web:luis'],
      approvedIn: { 'web:luis': 'discord:77' },
    })
    expect(await message(there)).toMatchObject({ state: 'info', text: 'Approved by luis' })
    expect((await message(there))?.actions).toBeUndefined()
    expect((await click('web:rosa', there, 'reject', at))?.error?.code).toBe('already-decided')
  })

  test('is written in the language of each channel; answers are in the language of the person', async () => {
    const languageOf = (target: string) => (target === 'web:room' ? 'es' : 'en')
    const toy = toyDispatch(testRedis, { channels: { posts, languageOf } })
    const { say, click, message, jobOf, jobStore } = toy
    const english = { locales: ['en-US'] }
    expect((await message(await say('web:ana', 'toy read', english)))?.text).toContain(' en ')
    expect((await message(await say('web:ana', 'toy destroy 100 --explain', english)))?.title).toContain('destroys 100')
    const card = await say('web:ana', 'toy destroy 100', english)
    const inSpanish = { title: 'hacer destroys 100', actions: [{ label: 'Confirmar' }, { label: 'Cancelar' }] }
    expect(await message(card)).toMatchObject(inSpanish)
    await click('web:ana', card, 'confirm', english)
    expect(await message(card)).toMatchObject({ ...inSpanish, actions: [{ label: 'Aprobar' }, {}, {}] })
    const there = await other(toy, card)
    expect(await message(there)).toMatchObject({ title: 'destroys 100', actions: [{ label: 'Approve' }, {}] })
    await click('web:luis', there, 'approve', { target: 'discord:77' })
    expect(await message(there)).toMatchObject({ title: 'toy destroy 100', text: 'Approved by luis' })
    expect(await jobStore.record((await jobOf(card))!.id)).toMatchObject({
      title: 'hacer destroys 100',
      language: 'es',
    })
  })

  test('loses its buttons in all channels when it is cancelled; a changed plan gets a new card', async () => {
    const toy = toyDispatch(testRedis, { channels: { posts } })
    const { say, click, message, toys } = toy
    const card = await say('web:ana', 'toy destroy 100')
    await click('web:ana', card, 'confirm')
    const first = await other(toy, card)
    toys.digest = 'd2'
    await click('web:luis', first, 'approve', { target: 'discord:77' })
    expect(await message(first)).toMatchObject({ state: 'warning', text: expect.stringContaining('changed') })
    await click('web:ana', card, 'confirm')
    const keys = await toy.redis.keys(`${toy.prefix}:card:${card}~*`)
    expect(keys).toHaveLength(2)
    await click('web:ana', card, 'cancel')
    for (const key of keys) expect((await message(key.split(':card:')[1]!))?.actions).toBeUndefined()
  })
})

describe.concurrent('a requester whom nobody else can approve', () => {
  const minute = 60_000
  const alone = (options: Parameters<typeof toyDispatch>[1] = {}) => {
    const toy = toyDispatch(testRedis, { soloMs: 5 * minute, ...options })
    toy.grants.splice(0, toy.grants.length, { role: 'operator', who: ['ana'] }, { role: 'viewer', who: ['web:eva'] })
    return toy
  }
  const announced = async ({ redis, prefix, message }: ReturnType<typeof toyDispatch>) =>
    Promise.all((await redis.keys(`${prefix}:card:solo-*`)).map((key) => message(key.split(':card:')[1]!)))

  test('confirms twice, with a delay and an announcement in between', async () => {
    const toy = alone({ channels: { posts: () => ['web:room', 'discord:77'] } })
    const { say, click, message, jobOf, clock, trail } = toy
    const card = await say('web:ana', 'toy destroy 100')
    await click('web:ana', card, 'confirm', { event: 'first' })
    expect(await announced(toy)).toHaveLength(2)
    expect((await announced(toy))[0]).toMatchObject({ title: 'destroys 100', text: expect.stringContaining('ana') })
    expect(await message(card)).toMatchObject({ actions: [{ id: 'confirm', style: 'danger' }, { id: 'cancel' }] })
    expect((await click('slack:U1', card, 'confirm'))?.error?.code).toBe('solo-too-early')
    expect((await click('web:ana', card, 'approve'))?.error?.code).toBe('own-approval')
    expect((await click('web:eva', card, 'confirm'))?.error?.code).toBe('not-a-decision')
    clock.aheadMs = 5 * minute + 1000
    // The first click once more, late: it is the same confirmation.
    await click('web:ana', card, 'confirm', { event: 'first' })
    expect(await jobOf(card)).toBeUndefined()
    await click('web:ana', card, 'confirm')
    expect(await jobOf(card)).toBeDefined()
    expect((await message(card))?.fields).toContainEqual({
      name: 'Decision',
      value: expect.stringContaining('twice by ana'),
    })
    const kinds = (await trail.list(() => true, 50)).map(({ record }) => [record?.kind, record?.result])
    expect(kinds).toContainEqual(['confirmed', 'alone'])
    expect(await announced(toy)).toHaveLength(2)
  })

  /** Confirms once in a direct message, and returns the event that ends the wait. */
  async function beginWait(toy: ReturnType<typeof toyDispatch>) {
    const ends: [Timer, number][] = []
    toy.services.startTimer = async (...end) => void ends.push(end)
    const card = await toy.say('slack:U1', 'toy destroy 100', { target: 'slack:D1' })
    await toy.click('slack:U1', card, 'confirm', { target: 'slack:D1' })
    const findNotes = async () =>
      (await toy.redis.keys(`${toy.prefix}:card:${card}~*`)).map((key) => key.split(':card:')[1]!)
    return { card, end: ends[0]![0], delayMs: ends[0]![1], findNotes }
  }

  test('is told when the wait is over, can confirm there, and is not asked to object in a direct message', async () => {
    const toy = alone({ channels: { posts: () => ['discord:77'] } })
    const { card, end, delayMs, findNotes } = await beginWait(toy)
    expect(await announced(toy)).toHaveLength(1)
    expect(delayMs).toBeGreaterThan(4 * minute)

    toy.clock.aheadMs = delayMs
    await toy.dispatch.handleTimer(end)
    const [note = ''] = await findNotes()
    expect(await toy.cards.get(note)).toMatchObject({
      mentions: ['slack:U1'],
      thread: card,
      message: { title: 'The wait is over: destroys 100', actions: [{ id: 'confirm' }, { id: 'cancel' }] },
    })

    expect(await toy.jobOf(card)).toBeUndefined()

    await toy.click('slack:U1', note, 'confirm')
    expect(await toy.jobOf(card)).toBeDefined()
    expect((await toy.message(note))?.actions).toBeUndefined()
  })

  test.each(['cancelled', 'replaced'])('is not told of the end of a wait that was %s', async (how) => {
    const toy = alone()
    const { card, end, findNotes } = await beginWait(toy)
    toy.clock.aheadMs = minute
    toy.toys.digest = 'd2'
    for (const action of how === 'cancelled' ? (['cancel'] as const) : (['confirm', 'confirm'] as const)) {
      await toy.click('slack:U1', card, action)
    }
    await toy.dispatch.handleTimer(end)
    expect(await findNotes()).toEqual([])
  })

  describe('with approvals.solo: name', () => {
    async function askForName(line = 'toy destroy 100') {
      const toy = alone({ channels: { posts: () => ['web:room', 'discord:77'] } })
      Object.assign(toy.services, { soloMs: undefined, isSoloByName: true })
      const card = await toy.say('web:ana', line)
      /** Returns the code of the error in the reply, or else on the form. */
      async function type(targetName: string, who = 'web:ana', more: Partial<Click> = {}) {
        const reply = await toy.click(who, card, 'form.submit', { values: { targetName }, ...more })
        return (reply ?? (await toy.message(card)))?.error?.code
      }
      return { toy, card, type }
    }

    test('types the name, and nothing else carries it out', async () => {
      const { toy, card, type } = await askForName()
      expect(await toy.message(card)).toMatchObject({
        form: { fields: [{ type: 'text', required: true, label: 'Name', hint: 'Type 100 to confirm' }] },
        actions: [{ id: 'form.submit', plan: expect.any(String) }, { id: 'cancel' }],
      })
      await toy.say('web:ana', 'yes')
      await toy.click('web:ana', card, 'confirm')
      expect((await toy.message(card))?.error?.code).toBe('solo-wrong-name')
      for (const wrong of ['yes', '101', '']) expect(await type(wrong)).toBe('solo-wrong-name')
      const audited = (await toy.trail.list(() => true, 50)).map(({ record }) => record?.result)
      expect(audited.filter((result) => result === 'solo-wrong-name')).toHaveLength(5)
      expect(await type('100', 'web:eva')).toBe('not-yours')
      expect(await type('100', 'web:ana', { plan: 'other' })).toBe('old-plan')
      expect(await toy.jobOf(card)).toBeUndefined()

      expect(await type(' 100 ')).toBeUndefined()
      expect(await toy.jobOf(card)).toBeDefined()
      expect(await announced(toy)).toMatchObject([{ text: expect.stringContaining('ana by typing the name') }])
      const kinds = (await toy.trail.list(() => true, 50)).map(({ record }) => [record?.kind, record?.result])
      expect(kinds).toContainEqual(['confirmed', 'alone'])
    })

    test('the plan, the role and the team are checked when the name arrives', async () => {
      const { toy, card, type } = await askForName()
      toy.toys.digest = 'd2'
      await type('100')
      expect(await toy.message(card)).toMatchObject({ text: expect.stringContaining('changed'), form: {} })

      const grants = toy.grants.splice(0)
      expect(await type('100')).toMatch(/role|allowed/)

      toy.grants.push(...grants, { role: 'admin', who: ['web:root'] })
      expect(await type('100')).toBe('solo-changed')
      expect((await toy.message(card))?.actions).toMatchObject([{ id: 'confirm' }, { id: 'cancel' }])

      toy.grants.pop()
      expect((await toy.click('web:ana', card, 'confirm'))?.error?.code).toBe('solo-changed')
      expect((await toy.message(card))?.form).toBeDefined()
      expect(await toy.jobOf(card)).toBeUndefined()
    })

    test('closing the dialog leaves the question, and the form can cancel it', async () => {
      const { toy, card, type } = await askForName()
      expect(await new Forms(toy.services).waits(card)).toBe(false)
      await toy.click('web:ana', card, 'form.cancel')
      expect(await type('100')).toBe('already-decided')
    })

    test('what needs no approval keeps its button', async () => {
      const { toy, card } = await askForName('toy risk 100')
      expect((await toy.message(card))?.form).toBeUndefined()
      await toy.click('web:ana', card, 'confirm')
      expect(await toy.jobOf(card)).toBeDefined()
    })
  })

  test('starts over if the plan changes, and the question expires', async () => {
    const { say, click, message, jobOf, clock, toys } = alone()
    const card = await say('web:ana', 'toy destroy 100')
    await click('web:ana', card, 'confirm')
    clock.aheadMs = 6 * minute
    toys.digest = 'd2'
    await click('web:ana', card, 'confirm')
    expect(await message(card)).toMatchObject({ text: expect.stringContaining('changed') })
    await click('web:ana', card, 'confirm')
    expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('solo-too-early')
    clock.aheadMs = 60 * minute
    expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('expired')
    expect(await jobOf(card)).toBeUndefined()
  })

  test('needs an approval if somebody or a group has the role by then, or if the option is off', async () => {
    const toy = alone()
    const card = await toy.say('web:ana', 'toy destroy 100')
    await toy.click('web:ana', card, 'confirm')
    toy.clock.aheadMs = 6 * minute
    toy.grants.push({ role: 'admin', who: ['web:root'] })
    expect((await toy.click('web:ana', card, 'confirm'))?.error?.code).toBe('solo-no-more')
    await toy.click('web:root', card, 'approve')
    expect(await toy.jobOf(card)).toBeDefined()
    for (const [options, who] of [
      [{ soloMs: undefined }, 'web:nobody'],
      [{ soloMs: minute }, 'slack:group:S1'],
    ] as const) {
      const other = toyDispatch(testRedis, options as never)
      other.grants.splice(0, other.grants.length, { role: 'operator', who: ['ana', ...(options.soloMs ? [who] : [])] })
      const asks = await other.say('web:ana', 'toy destroy 100')
      await other.click('web:ana', asks, 'confirm')
      expect(await other.message(asks)).toMatchObject({
        actions: [{ id: 'approve' }, { id: 'reject' }, { id: 'cancel' }],
      })
      other.clock.aheadMs = 6 * minute
      await other.click('web:ana', asks, 'confirm')
      expect(await other.jobOf(asks)).toBeUndefined()
    }
  })
})
