/** Tests what a typed line hands to its command, and what the command's plan hands to its job. */

import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { answer, type Command, planAction, transientWarning } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { commandButton, type Message } from '../../src/core/message.ts'
import type { GuestPlacement } from '../../src/core/order.ts'
import { arg } from '../../src/core/values/args.ts'
import { bindToSeenGuests } from '../../src/orders/order-guests.ts'
import { readLine, readOrder } from '../../src/orders/read-order.ts'
import { replan } from '../../src/orders/replan.ts'
import { setReader } from '../commands/fixtures/readers.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { withNewcomer } from '../fixtures/toy-cluster.ts'
import { until } from '../until.ts'
import { changedToy, minuteMs } from './changed-toy.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const placement: GuestPlacement = { name: 'web1', memoryBytes: 1, nodes: ['pve2', 'pve3'], prefers: 'usual' }

describe('a command', () => {
  test('gets its arguments, its cluster, its caller and the place of the line', async () => {
    const { say, services } = changedToy(testRedis)
    const plan = vi.spyOn(services.catalogue.commandAt('toy change'), 'plan')

    await say('slack:U1', 'toy change 100 node:pve2', { target: 'slack:C1', thread: 'c-root', locales: ['es'] })
    await say('web:root', 'toy change 101 at:in 2h')

    const caller = { identity: 'slack:U1', role: 'operator', language: 'es', tz: 'America/Guayaquil' }
    const place = { cluster: 'main', channel: 'slack:C1', thread: 'c-root', path: 'toy change' }
    expect(plan.mock.calls[0]![0]).toMatchObject({
      ...place,
      args: { vmid: 100, node: 'pve2' },
      caller,
      isForLater: false,
    })
    expect(plan.mock.calls[0]![0].strings.actions.cancel).toBe('Cancelar')
    expect(plan.mock.lastCall![0]).toMatchObject({ caller: { role: 'admin', tz: 'UTC' }, isForLater: true })
  })

  test('is planned on the node that its question showed, when the user confirms', async () => {
    const { say, click, services, changePlans } = changedToy(testRedis)
    changePlans('toy risk', { defaults: { node: 'pve2' } })
    const plan = vi.spyOn(services.catalogue.commandAt('toy risk'), 'plan')

    await click('web:ana', await say('web:ana', 'toy risk 100'), 'confirm')

    expect(plan.mock.calls.map(([{ args }]) => args.node)).toEqual([undefined, 'pve2'])
  })

  test("sees only its own cluster's hosts", async () => {
    const { say, services } = changedToy(testRedis, { clusters: ['north', 'south'] })
    services.entriesOf = (cluster) => ({ hosts: [{ name: `host of ${cluster}` }] }) as never
    const plan = vi.spyOn(services.catalogue.commandAt('toy read'), 'plan')

    await say('web:ana', 'toy read cluster:south')

    expect(plan.mock.lastCall![0].services.hosts).toEqual([{ name: 'host of south' }])
  })

  test('that takes 1.2 s says that it reads the cluster, until its answer replaces that', async () => {
    const { say, message, toys, services } = changedToy(testRedis)
    const timeouts = vi.spyOn(globalThis, 'setTimeout')
    onTestFinished(() => timeouts.mockRestore())
    let progress: Message | undefined
    toys.before = async () => {
      const showProgress = timeouts.mock.calls.findLast(([, delayMs]) => delayMs === 1200)![0] as () => void
      showProgress()
      progress = await until(() => message(`c-${services.hash('e1')}`), 'the progress')
    }

    const card = await say('web:ana', 'toy read', { event: 'e1' })

    expect(progress).toMatchObject({ title: 'toy read', state: 'running', text: expect.stringContaining('main') })
    expect(await message(card)).toMatchObject({ title: 'read main', state: 'info' })
  })

  test.each([
    ['unknown-guest', '100', true],
    ['unknown-guest', '101', false],
    ['guest-locked', '100', false],
  ])('that is refused with %s for %s names the unfinished job on guest 100: %s', async (code, given, isNamed) => {
    const { say, message, changeCommand, services, cluster } = changedToy(testRedis)
    const permissions = async () => ({ '/vms': { 'VM.Audit': true } })
    setReader(services, () => Object.assign(cluster.port(), { permissions, clusterTasks: async () => [] }))
    await say('web:rosa', 'toy change 100')
    changeCommand('toy read', { plan: () => Promise.reject(UserError.unchecked(code, { given, cluster: 'main' })) })

    const { error } = (await message(await say('web:ana', 'toy read')))!

    expect(error?.code).toBe(isNamed ? 'not-there-yet' : code)
    expect(/^"100" is not available, because this job has not ended: .*changes 100/.test(error!.says)).toBe(isNamed)
  })

  test('that runs out of time says that Proxmox is slow', async () => {
    const { say, message, services, cluster, changeCommand } = changedToy(testRedis)
    const proxmox = cluster.port()
    const { startSeries } = proxmox.pace
    vi.spyOn(proxmox.pace, 'startSeries').mockImplementation((wait) =>
      startSeries.call(proxmox.pace, wait, wait === 'plan' ? AbortSignal.abort(new Error('time is up')) : undefined),
    )
    setReader(services, () => proxmox)
    changeCommand('toy read', { plan: async ({ signal }) => Promise.reject(signal.reason) })

    expect((await message(await say('web:ana', 'toy read')))?.error?.code).toBe('proxmox-slow')
  })

  test('whose answer came from a node without quorum says so', async () => {
    const { say, message, services, cluster } = changedToy(testRedis)
    setReader(services, () => Object.assign(cluster.port(), { nodeReadWithoutQuorum: () => 'pve3' }))

    expect((await message(await say('web:ana', 'toy read')))?.fields).toMatchObject([
      { name: 'Seen from', value: expect.stringContaining('pve3, which has no quorum') },
    ])
  })

  test.each([
    [100, ['Warning', 'Warning']],
    [101, ['Warning']],
  ])('that stops VM 100 while Quorum runs in VM %i has the fields %j', async (vmid, warnings) => {
    const { say, message, services } = changedToy(testRedis)
    services.power.findOwnPlace = () => ({ kind: 'guest', vmid })
    Object.assign(services.catalogue.worker('start')!, { interrupts: () => [{ vmid: 100, effect: 'stops' }] })

    const { fields } = (await message(await say('web:ana', 'toy risk 100')))!

    expect(fields?.map(({ name }) => name)).toEqual(['Digest', ...warnings])
    expect(fields?.at(-1)?.value).toBe('careful')
  })

  test.each([
    ['slack:C1', 'slack:U1'],
    ['slack:D1', undefined],
  ])('with a private answer in %s restricts it to %s', async (target, onlyTo) => {
    const { say, cards, changeCommand } = changedToy(testRedis)
    changeCommand('toy read', { plan: () => answer({ title: 'A secret', isPrivate: true }) })

    expect((await cards.get(await say('slack:U1', 'toy read', { target })))?.onlyTo).toBe(onlyTo)
  })
})

describe('a job', () => {
  test('has the facts of its plan, and the time of its line on the clock of its node', async () => {
    const { say, recordOf, changePlans, cluster, time, message } = changedToy(testRedis)
    const reserves = { nodes: ['pve3'], vmids: [7] }
    const facts = { isCumulative: true, placement }
    changePlans('toy change', { ...facts, reserves, running: 'Changing 100', needs: 'admin' })
    cluster.clocks.pve2 = 5000
    const askedAt = time.ms - 20_000

    const card = await say('web:root', 'toy change 100 node:pve2', { at: askedAt })

    expect(await recordOf(card)).toMatchObject({
      ...facts,
      usesHa: false,
      drilled: reserves,
      id: card.replace('c-', 'j-'),
      worker: 'start',
      payload: { vmid: 100, node: 'pve2' },
      title: 'Changing 100',
      role: 'admin',
      node: 'pve2',
      askedAt,
      since: 4980,
      seen: { atSeconds: 5000 },
      isConfirmed: false,
      approvedBy: [],
      requesterName: 'root',
    })
    expect(await message(card)).toMatchObject({ state: 'queued', request: { by: 'root' } })
  })

  test('that was confirmed keeps its node, and says who confirmed it', async () => {
    const { say, click, recordOf, changePlans } = changedToy(testRedis)
    changePlans('toy risk', { placement, reserves: 'ha' })
    const card = await say('web:ana', 'toy risk 100')

    await click('web:ana', card, 'confirm')

    const record = await recordOf(card)
    expect(record).toMatchObject({ isConfirmed: true, usesHa: true, placement: { nodes: ['pve2'] } })
    expect(record?.shows.at(-1)).toEqual({ name: 'Decision', value: 'Confirmed by ana' })
  })

  test('keeps only those warnings for its finished card that are not transient', async () => {
    const { say, recordOf, changePlans } = changedToy(testRedis)
    changePlans('toy change', { warnings: [transientWarning('soon false'), 'still true'] })

    const record = await recordOf(await say('web:ana', 'toy change 100'))

    expect(record?.shown?.warnings).toEqual(['soon false', 'still true'])
    expect(record?.lastingWarnings).toEqual(['still true'])
  })

  test('that is scheduled keeps its node, and counts as ordered at its time', async () => {
    const { say, recordOf, changePlans, cluster, time } = changedToy(testRedis)
    changePlans('toy change', {
      placement,
      defaults: { node: 'pve2' },
      running: 'Changing 100',
      essentialState: { memory: 1 },
    })
    time.ms -= time.ms % minuteMs

    const record = await recordOf(await say('web:ana', 'toy change 100 at:in 2h'))

    const dueAtMs = time.ms + 120 * minuteMs
    const times = { dueAtMs, askedAt: dueAtMs, since: cluster.now + 7200 }
    expect(record).toMatchObject({ ...times, title: 'changes 100', placement: { nodes: ['pve2'] } })
    expect(record?.defaults).toEqual({ node: 'pve2' })
    expect(record?.shown?.facts).toHaveProperty('memory')
  })

  test("without a node is timed by Quorum's clock", async () => {
    const { say, recordOf, changePlans, time } = changedToy(testRedis)
    changePlans('toy change', { node: '' })

    expect((await recordOf(await say('web:ana', 'toy change 100')))?.since).toBe(time.ms / 1000)
  })

  test.each([
    [true, 400, true],
    [true, 401, false],
    [false, 400, false],
  ])('that needs root: %s, with %i characters of shell commands, keeps them: %s', async (needsRoot, length, isKept) => {
    const { say, recordOf, changePlans, services } = changedToy(testRedis)
    const shell = ['x'.repeat(length - 3), 'ls']
    changePlans('toy change', { explain: { shell, clicks: [] } })
    Object.assign(services.catalogue.worker('start')!, { needsRoot: () => needsRoot })

    expect((await recordOf(await say('web:ana', 'toy change 100')))?.shellLines).toEqual(isKept ? shell : undefined)
  })

  test.each(['audit', 'card'])('is not queued if its %s cannot be stored', async (store) => {
    const { say, recordOf, services } = changedToy(testRedis)
    const { audit } = services
    const fail = () => Promise.reject(new Error('Redis is full'))
    if (store === 'card') vi.spyOn(services.outbox, 'put').mockImplementationOnce(fail)
    else services.audit = (entry) => (entry.kind === 'ordered' ? fail() : audit(entry))

    expect(await recordOf(await say('web:ana', 'toy change 100'))).toBeUndefined()
  })

  test.each([
    ['toy risk', 'replaced'],
    ['toy change', 'go'],
  ])('of %s whose plan has changed before it starts has the result %s', async (path, kind) => {
    const { say, click, recordOf, toys, services } = changedToy(testRedis)
    const card = await say('web:ana', `${path} 100`)
    if (path === 'toy risk') await click('web:ana', card, 'confirm')
    const job = (await recordOf(card))!
    expect(await replan(job, services, async () => {})).toMatchObject({ kind: 'go' })

    toys.digest = 'd2'

    expect(await replan(job, services, async () => {})).toMatchObject({ kind })
  })

  test('is not queued if its VMID has gone to another guest since the question', async () => {
    const { say, click, recordOf, changePlans, services, cluster } = changedToy(testRedis)
    changePlans('toy risk', {
      job: { worker: services.catalogue.worker('start')!, payload: { vmid: 100, name: 'web1' } },
    })
    const card = await say('web:ana', 'toy risk 100')
    setReader(services, () => withNewcomer(cluster, cluster.now + 1))

    expect((await click('web:ana', card, 'confirm'))?.error?.code).toBe('another-guest')
    expect(await recordOf(card)).toBeUndefined()
  })
})

describe('a line', () => {
  test.each([
    ['y'.repeat(90), 'y'.repeat(80)],
    [`toy ${'y'.repeat(90)}`, `toy ${'y'.repeat(76)}`],
  ])('that is no command is quoted with at most 80 characters', (text, given) => {
    const { catalogue } = changedToy(testRedis)

    expect(() => readLine(text, catalogue)).toThrow(
      expect.objectContaining({ values: expect.objectContaining({ given }) }),
    )
  })

  test("in an incident's thread means that incident only if the command takes one and has no arguments", async () => {
    const { services, changeCommand } = changedToy(testRedis)
    services.alerts = { incidentOfThread: async () => 'i-7' } as never
    const args = services.catalogue.commandAt('toy change').args.extend({ incident: arg.incident().optional() })
    changeCommand('toy change', { args })
    async function readValues(text: string) {
      const typed = { event: 'e1', identity: 'web:ana', target: 'web:room', thread: 'i-7', text, locales: [] }
      return (await readOrder(typed, { language: 'en', tz: 'UTC' }, services)).values
    }

    expect(await readValues('toy change')).toEqual({ incident: 'i-7' })
    expect(await readValues('toy change 100')).toEqual({ vmid: '100' })
    expect(await readValues('toy risk')).toEqual({})

    changeCommand('toy change', { scope: 'no-cluster' })
    expect(await readValues('toy change')).toEqual({})
  })

  test('of a pasted block knows the cards of the lines before it, and the lines after it', async () => {
    const { services } = changedToy(testRedis)
    const block = { event: 'e1#2', follows: ['e1'], laterLines: ['toy read'] }
    const typed = { ...block, identity: 'web:ana', target: 'web:room', text: 'toy change 100', locales: [] }

    const order = await readOrder(typed, { language: 'en', tz: 'UTC' }, services)

    const hash = services.hash('e1')
    expect(order).toMatchObject({ card: `c-2${hash}`, follows: [`c-${hash}`], laterLines: ['toy read'] })
  })

  test('whose time is ahead of the clock does not date its job into the future', async () => {
    const { say, recordOf, cluster, time } = changedToy(testRedis)

    expect((await recordOf(await say('web:ana', 'toy change 100', { at: time.ms + 9000 })))?.since).toBe(cluster.now)
  })

  test.each<[string, object, boolean, string | undefined]>([
    ['a person', { needsPerson: () => true }, true, 'at-needs-person'],
    ["root's password, which no worker has", { needsRoot: () => true }, false, 'at-needs-person'],
    ["root's password, which a worker has", { needsRoot: () => true }, true, undefined],
  ])('that schedules a job that needs %s', async (_, needs, hasRootWorker, code) => {
    const { say, message, services } = changedToy(testRedis)
    Object.assign(services.catalogue.worker('start')!, needs)
    services.hasRootWorker = async () => hasRootWorker

    expect((await message(await say('web:ana', 'toy change 100 at:in 2h')))?.error?.code).toBe(code)
  })

  test.each([
    ['2020-01-01 10:00', 'at-past'],
    ['in 9000h', 'at-too-far'],
    ['tomorrow', 'at-day-alone'],
    ['soonish', 'at-unreadable'],
  ])('cannot be scheduled at "%s"', async (time, code) => {
    const { say, message } = changedToy(testRedis)

    expect((await message(await say('web:ana', `toy change 100 at:"${time}"`)))?.error?.code).toBe(code)
  })

  test('cannot schedule an action that has no job', async () => {
    const { say, message, toys } = changedToy(testRedis)

    expect((await message(await say('web:ana', 'toy act at:in 2h')))?.state).toBe('refused')
    expect(toys.acts).toBe(0)
  })
})

describe('a button with a command', () => {
  async function press(toy: ReturnType<typeof changedToy>, line: string) {
    const button = commandButton(line, 'Go')
    const message: Message = { title: 'Offers', state: 'info', actions: [button] }
    await toy.outbox.put({ key: 'c-list', target: 'web:room', cluster: 'main', stage: 0, message })
    await toy.click('web:ana', 'c-list', button.id, { event: 'e1' })
    return {
      isHidden: (await toy.cards.get('c-list'))?.hiddenActions !== undefined,
      card: `c-${toy.services.hash('e1')}`,
    }
  }

  test('for several guests leaves out a reused VMID, and is refused if none is left', async () => {
    const { services, cluster } = changedToy(testRedis)
    const proxmox = withNewcomer(cluster, cluster.now + 1)
    cluster.clocks.pve1 = cluster.now + 1
    for (const type of ['qmdestroy', 'qmcreate']) cluster.end(cluster.begin(type, '100', 'pve1'))
    const resources = await proxmox.resources()
    const guests = [...resources.guests, { ...resources.guests[0]!, vmid: 101, name: 'old' }]
    setReader(services, () => Object.assign(proxmox, { resources: async () => ({ ...resources, guests }) }))
    const typed = { event: 'e1', identity: 'web:ana', target: 'web:room', text: 'toy read', locales: [] }
    const order = await readOrder(typed, { language: 'en', tz: 'UTC' }, services)
    const bind = (vmids: string) => bindToSeenGuests({ ...order, values: { vmids } }, cluster.now, services)

    expect(await bind('100,101')).toMatchObject({ values: { vmids: '101' }, seen: { vmids: [101] } })
    await expect(bind('100')).rejects.toMatchObject({ code: 'another-guest' })
  })

  test('runs it in the thread of its card, and is hidden once the job is queued', async () => {
    const toy = changedToy(testRedis)

    const { isHidden, card } = await press(toy, 'toy change 100')

    expect(await toy.recordOf(card)).toMatchObject({ thread: 'c-list', requester: 'web:ana' })
    expect(isHidden).toBe(true)
  })

  test.each([
    ['changes', 'ok', true],
    ['changes', 'failed', false],
    ['changes', 'refused', false],
    ['reads', 'ok', false],
  ] as const)('whose action %s and ends as %s is hidden: %s', async (risk, state, isHidden) => {
    const toy = changedToy(testRedis)
    const plan = { title: 'Act', fields: [], explain: { shell: [], clicks: [] } }
    toy.changeCommand('toy act', {
      risk,
      plan: () => planAction({ ...plan, act: async () => ({ title: 'Acted', state }) }),
    })

    expect(await press(toy, 'toy act')).toMatchObject({ isHidden })
  })
})

describe('an action without a job', () => {
  const image = { alt: 'A screen', url: 'https://example.org/screen.png' }
  const showScreen: Command['plan'] = () =>
    planAction({
      title: 'Show the screen',
      fields: [],
      explain: { shell: [], clicks: [] },
      isPrivate: true,
      act: async () => ({ title: 'The screen', state: 'ok', image }),
    })

  test('runs through the guard against repeating it', async () => {
    const { say, services, toys } = changedToy(testRedis)
    const once = vi.spyOn(services, 'once').mockResolvedValue()

    const card = await say('web:ana', 'toy act')

    expect(once.mock.calls).toMatchObject([[{ card, who: 'web:ana', path: 'toy act' }, expect.any(Function)]])
    expect(toys.acts).toBe(0)
  })

  test('with a private result shows it only to its requester', async () => {
    const { say, cards, changeCommand } = changedToy(testRedis)
    changeCommand('toy act', { plan: showScreen })

    expect(await cards.get(await say('web:ana', 'toy act'))).toMatchObject({ onlyTo: 'web:ana', message: { image } })
  })

  test('that was confirmed in a channel shows its result there, but its picture only to its requester', async () => {
    const { say, click, cards, changeCommand, readAudit } = changedToy(testRedis)
    changeCommand('toy act', { plan: showScreen, risk: 'endangers' })
    const card = await say('web:ana', 'toy act')

    await click('web:ana', card, 'confirm')

    const { onlyTo, message } = (await cards.get(card))!
    expect([onlyTo, message.title, message.image]).toEqual([undefined, 'The screen', undefined])
    expect(message.fields).toEqual([{ name: 'Decision', value: 'Confirmed by ana' }])
    expect(await cards.get(`${card}-private`)).toMatchObject({ onlyTo: 'web:ana', message: { image } })
    expect((await readAudit()).map(({ kind }) => kind)).toEqual(['asked', 'confirmed', 'ordered'])
  })
})
