/** Each test has its own workspace and bot. They share a cluster, so no two give a guest the same name. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { elementsOf, type SlackStandIn } from '../../stand-ins/slack/index.ts'
import { cardWith, chatOf, openModal, read, workspace } from './installation.ts'

let installation: TestInstallation
let slack: SlackStandIn
let botCount = 0
let close: (() => Promise<unknown>)[] = []
const unhandled: unknown[] = []
const onUnhandled = (error: unknown) => unhandled.push(error)

beforeAll(async () => {
  process.on('unhandledRejection', onUnhandled)
  installation = await TestInstallation.start({ speed: 10 })
})
afterAll(async () => {
  await installation.close()
  process.off('unhandledRejection', onUnhandled)
})
beforeEach(async () => {
  slack = await workspace()
  close = [() => slack.close()]
})
afterEach(async () => {
  for (const one of close) await one()
  expect(unhandled).toEqual([])
})

async function open(more: object = {}, { withWorker = true } = {}) {
  const prefix = `slack${++botCount}`
  const config = chatOf(slack, more)
  const startBot = async () => {
    const bot = await installation.bot(prefix, config)
    close.unshift(() => bot.close())
    return bot
  }
  const bot = await startBot()
  if (withWorker) {
    const worker = await installation.localWorker(prefix, config)
    close.unshift(() => worker.close())
  }
  const ready = async () => (await (await fetch(`${bot.monitoring}/readyz`)).json()) as Ready
  return { bot, startBot, ready }
}

interface Ready {
  ok: boolean
  parts: { slack?: boolean; slackTroubles?: string[] }
}

const ops = { channel: 'ops' }

/** The bot waits only half a second for the language that Slack knows, which a busy machine can miss. */
const anaInSpanish = () => ({ people: [{ name: 'ana', ids: [`slack:${slack.users.ana}`], language: 'es' }] })

const fieldsOf = (user: string): string[] =>
  slack.view(user)!.blocks.flatMap(({ type, block_id }) => (type === 'input' ? block_id! : []))

async function showAllFields(user: string) {
  const view = await slack.until(() => slack.view(user))
  await slack.click({ user, target: view, actionId: 'more-options' })
  return slack.until(() => slack.view(user) !== view && slack.view(user))
}

describe('a command that lacks something', () => {
  test('opens a modal with live lists at once; filled in, it runs on the same card', async () => {
    await open()
    const view = await openModal(slack, 'vm create memory:1G', { user: 'luis', ...ops })
    expect(view.title).toBe('Create a VM')
    const kinds = Object.fromEntries(
      elementsOf(await showAllFields('luis')).map(({ actionId, element }) => [actionId, element.type]),
    )
    expect(kinds).toMatchObject({
      'field.name': 'plain_text_input',
      'field.node': 'static_select',
      'field.iso': 'static_select',
      'field.cores': 'plain_text_input',
    })
    const refused = await slack.submit({ user: 'luis', values: { name: 'no good!', cores: '2' } })
    expect(refused.errors.name).toContain('DNS name')
    const sent = await slack.submit({ user: 'luis', values: { name: 'filled-in', node: 'pve2', disk: '8G' } })
    expect(sent.errors).toEqual({})
    expect(slack.view('luis')).toBeUndefined()
    const card = await cardWith(slack, 'ops', '(filled-in) created')
    expect(read(card)).toContain('pve2')
    expect(slack.messages('ops')).toHaveLength(1)
    // Sent twice, as when an answer got lost.
    await slack.redeliver(sent)
    expect(slack.violations).toEqual([])
  })

  test('begins with its main fields; the others follow a click, and nothing typed is lost', async () => {
    await open(anaInSpanish(), { withWorker: false })
    const view = await openModal(slack, 'vm create', { user: 'ana', ...ops })
    const first = fieldsOf('ana')
    expect(first).toHaveLength(7)
    const hiddenCount = Number(/Más opciones \((\d+)\)/.exec(read(view))?.[1])

    slack.fill({ user: 'ana', values: { name: 'typed-first' } })
    expect(read(await showAllFields('ana'))).not.toContain('Más opciones')
    expect(fieldsOf('ana').slice(0, 7)).toEqual(first)
    expect(fieldsOf('ana')).toHaveLength(7 + hiddenCount)

    await slack.submit({ user: 'ana', values: { node: 'pve3' } })
    expect(read(await cardWith(slack, 'ops', 'typed-first'))).toContain('pve3')
    expect(slack.violations).toEqual([])
  })

  test('shows an advanced field when another value makes it necessary', async () => {
    await open({ roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`] }] }, { withWorker: false })
    await openModal(slack, 'storage add', { user: 'luis', ...ops })
    expect(fieldsOf('luis')).not.toContain('pool')

    await slack.submit({ user: 'luis', values: { id: 'fast', type: 'zfspool' } })
    expect(fieldsOf('luis').at(-1)).toBe('pool')
    expect(slack.view('luis')!.blocks.find(({ block_id }) => block_id === 'pool')).toHaveProperty('hint')
    expect(slack.violations).toEqual([])
  })

  test('a choice that was typed can be taken back', async () => {
    await open({}, { withWorker: false })
    await openModal(slack, 'vm create iso:debian-12.iso', { user: 'luis', ...ops })
    await slack.submit({ user: 'luis', values: { name: 'blank', iso: 'Not set' } })
    expect(read(await cardWith(slack, 'ops', 'blank'))).not.toMatch(/debian-12|not set/)
    expect(slack.violations).toEqual([])
  })

  test('closing the modal drops the command, in the language of the one who typed it', async () => {
    await open(anaInSpanish(), { withWorker: false })
    await openModal(slack, 'vm create', { user: 'ana', ...ops })
    await cardWith(slack, 'ops', 'Crear una VM')
    await slack.closeView('ana')
    await cardWith(slack, 'ops', 'Cancelad')
    expect(slack.violations).toEqual([])
  })

  test('in a thread it shows a button that opens the modal, for the asker alone', async () => {
    await open()
    const root = await slack.mention({ user: 'eva', channel: 'ops', text: 'help' })
    await slack.until(() => slack.messages('ops').length === 2)
    await slack.mention({ user: 'luis', channel: 'ops', text: 'vm create', threadTs: root.ts })
    const thread = () => slack.messages('ops').find(({ ts }) => ts === root.ts)!
    const card = await slack.until(() => thread().replies.find((reply) => read(reply).includes('Create a VM')))
    expect(slack.view('luis')).toBeUndefined()
    await slack.click({ user: 'ana', target: card, actionId: 'form.submit' })
    await slack.until(() => slack.ephemerals('ana').length === 1)
    expect(slack.ephemerals('ana')[0]!.threadTs).toBe(root.ts)
    expect(slack.view('ana')).toBeUndefined()
    await slack.click({ user: 'luis', target: card, actionId: 'form.submit' })
    await slack.until(() => slack.view('luis'))
    await slack.submit({ user: 'luis', values: { name: 'threaded', disk: '8G' } })
    await slack.until(() => read(card).includes('(threaded) created'))
    expect(slack.violations).toEqual([])
  })

  test('an expired trigger leaves the button of the card', async () => {
    await open({}, { withWorker: false })
    slack.error('views.open', 'expired_trigger_id')
    await slack.slash('/pve', 'vm create', { user: 'luis', ...ops })
    const card = await cardWith(slack, 'ops', 'Create a VM')
    await slack.until(() => slack.calls('views.open').length === 1)
    expect(slack.view('luis')).toBeUndefined()
    await slack.click({ user: 'luis', target: card, actionId: 'form.submit' })
    await slack.until(() => slack.view('luis'))
    expect(slack.violations).toEqual([])
  })
})

test('a command is acknowledged before Proxmox answers', async () => {
  await open({}, { withWorker: false })
  const letProxmoxAnswer = installation.holdRequests()

  const { ack } = await slack.slash('/pve', 'vm list', { user: 'luis', ...ops })
  letProxmoxAnswer()

  expect(ack).toBeDefined()
  await cardWith(slack, 'ops', 'debian-12-template')
})

test('the line that a hint suggests is a button, also on a card that one person sees', async () => {
  await open({}, { withWorker: false })
  await slack.slash('/pve', 'vm show nothing-like-it', { user: 'luis', ...ops })
  const refusal = await slack.until(() => slack.ephemerals('luis')[0])

  await slack.click({ user: 'luis', target: refusal, actionId: 'run.vm.list' })
  await cardWith(slack, 'ops', 'debian-12-template')
  expect(slack.violations).toEqual([])
})

describe('decisions', () => {
  const luis = { user: 'luis', ...ops }
  const alone = (solo: string) => ({
    approvals: { solo },
    roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`] }],
  })

  test('a team of one types the name of the guest into a dialog', async () => {
    await open(alone('name'))
    await slack.slash('/pve', 'vm create name:lonely disk:8G', luis)
    await cardWith(slack, 'ops', '(lonely) created')
    await slack.slash('/pve', 'vm delete lonely', luis)
    const card = await cardWith(slack, 'ops', 'typing the name')
    const button = elementsOf(card).find(({ actionId }) => actionId.startsWith('form.submit:'))!
    expect(button.element).not.toHaveProperty('confirm')

    await slack.click({ user: 'luis', target: card, actionId: 'form.submit:' })
    const view = await slack.until(() => slack.view('luis'))
    expect(JSON.stringify(view)).toContain(button.actionId.split('|')[1])
    expect((await slack.submit({ user: 'luis', values: { targetName: 'yes' } })).errors.targetName).toContain(
      '"lonely"',
    )
    await slack.submit({ user: 'luis', values: { targetName: 'Lonely' } })
    await slack.until(() => card.text.startsWith('✅'))
    expect(slack.violations).toEqual([])
  })

  test('a team of one is mentioned when its wait is over, by a bot that was restarted meanwhile', async () => {
    const { bot, startBot } = await open(alone('3s'), { withWorker: false })
    await slack.slash('/pve', 'team add web:rosa operator', luis)
    const card = await cardWith(slack, 'ops', 'Expires in')
    await slack.click({ user: 'luis', target: card, actionId: 'confirm:' })
    await cardWith(slack, 'ops', 'a second time')
    await bot.close()

    await startBot()
    const note = await slack.until(() => card.replies.find(({ text }) => text.includes('The wait is over')))
    expect(note.text).toContain(`<@${slack.users.luis}>`)
    await slack.click({ user: 'luis', target: note, actionId: 'confirm:' })
    await slack.until(() => card.text.startsWith('✅') && elementsOf(note).length === 0)
    expect(slack.violations).toEqual([])
  })

  test('what destroys is asked with a confirm dialog; a button that was used is gone', async () => {
    await open({ approvals: { destroys: 1 } })
    await slack.slash('/pve', 'vm create name:doomed disk:8G', { user: 'luis', ...ops })
    await cardWith(slack, 'ops', '(doomed) created')
    await slack.slash('/pve', 'vm delete doomed', { user: 'luis', ...ops })
    const card = await slack.until(() =>
      slack
        .messages('ops')
        .find((message) => elementsOf(message).some(({ actionId }) => actionId.startsWith('confirm:'))),
    )
    const confirm = elementsOf(card).find(({ actionId }) => actionId.startsWith('confirm:'))!
    expect(confirm.element).toMatchObject({ style: 'danger', confirm: { style: 'danger' } })
    await slack.click({ user: 'eva', target: card, actionId: 'confirm:' })
    await slack.until(() => slack.ephemerals('eva').length === 1)
    await slack.click({ user: 'luis', target: card, actionId: 'confirm:' })
    await slack.until(() => elementsOf(card).some(({ actionId }) => actionId.startsWith('approve:')))
    expect(elementsOf(card).map(({ actionId }) => actionId.split(':')[0])).not.toContain('confirm')
    await slack.click({ user: 'luis', target: card, actionId: 'approve:' })
    await slack.until(() => slack.ephemerals('luis').length === 1)
    expect(read(slack.ephemerals('luis')[0])).toContain('somebody else')
    const approved = await slack.click({ user: 'ana', target: card, actionId: 'approve:' })
    await slack.redeliver(approved)
    await slack.until(() => elementsOf(card).length === 0 && card.text.startsWith('✅'))
    // Late, on a card that has ended.
    await slack.redeliver({ ...approved, payload: { ...approved.payload, actions: lateActions(approved.payload) } })
    await slack.until(() => slack.ephemerals('ana').length === 1)
    expect(slack.violations).toEqual([])
  })
})

const lateActions = ({ actions }: { actions?: unknown }) =>
  (actions as object[]).map((action) => ({ ...action, action_ts: '1.000001' }))

const create = (name: string) => slack.slash('/pve', `vm create name:${name} disk:8G`, { user: 'luis', ...ops })
const done = (name: string) => cardWith(slack, 'ops', `(${name}) created`)
/** How many messages of the channel speak of it. */
const count = (name: string) => slack.messages('ops').filter((message) => read(message).includes(name)).length

describe('Slack refuses or breaks', () => {
  test('429 on the post and on edits, 5xx in between: one card, edited to its end', async () => {
    await open()
    slack.rateLimit('chat.postMessage', 1, 1)
    slack.rateLimit('chat.update', 2, 1)
    slack.fail('chat.update', 503)
    await create('web1')
    await done('web1')
    expect(count('web1')).toBe(1)
    const limited = slack.calls('chat.update').filter(({ outcome }) => outcome === '429')
    for (const { atMs } of limited) {
      const next = slack.calls('chat.update').find((call) => call.atMs > atMs)
      expect(next!.atMs - atMs).toBeGreaterThanOrEqual(990)
    }
    expect(slack.violations).toEqual([])
  })

  test('a post whose answer is lost is found again, not posted twice', async () => {
    await open()
    slack.dropAfterProcessing('chat.postMessage')
    await create('web2')
    await done('web2')
    expect(count('web2')).toBe(1)
    expect(slack.calls('conversations.history').length).toBeGreaterThan(0)
    expect(slack.violations).toEqual([])
  })

  test('a deleted message is no trouble; an archived channel and a missing scope are told on /readyz', async () => {
    const { ready } = await open()
    slack.error('chat.update', 'message_not_found')
    await create('web3')
    await slack.until(() => slack.calls('chat.update').some(({ outcome }) => outcome === 'message_not_found'))
    expect((await ready()).parts.slackTroubles).toBeUndefined()
    slack.error('chat.postMessage', 'is_archived')
    await slack.slash('/pve', 'help', { user: 'luis', ...ops })
    await until(async () => (await ready()).parts.slackTroubles?.[0]?.includes('is_archived'), 'the trouble')
    expect((await ready()).ok).toBe(true)
    slack.error('chat.postMessage', 'missing_scope')
    await slack.slash('/pve', 'job list', { user: 'luis', ...ops })
    await until(async () => (await ready()).parts.slackTroubles?.[0]?.includes('missing_scope'), 'the next trouble')
    await slack.slash('/pve', 'status', { user: 'luis', ...ops })
    await until(async () => (await ready()).parts.slackTroubles === undefined, 'the end of the trouble')
    expect(slack.violations).toEqual([])
  })

  test('in a private channel that it is not in, the one who asked still learns what came of it', async () => {
    const { ready } = await open()
    await slack.slash('/pve', 'whoami', { user: 'luis', channel: 'private' })
    const shown = await slack.until(() => slack.ephemerals('luis')[0])
    expect(shown.via).toBe('response_url')
    expect(read(shown)).toContain('operator')
    await until(async () => (await ready()).parts.slackTroubles?.[0]?.includes('channel_not_found'), 'the trouble')
    expect(slack.violations.filter((one) => !one.includes('not invited'))).toEqual([])
  })

  test('a revoked token makes the bot unready, and it recovers with what it still has to say', async () => {
    const { ready } = await open()
    slack.error('chat.postMessage', 'token_revoked', 2)
    await slack.slash('/pve', 'help vm create', { user: 'luis', ...ops })
    const seen = await until(async () => {
      const now = await ready()
      return now.parts.slack === false && now
    }, 'unready')
    expect(seen.ok).toBe(false)
    await cardWith(slack, 'ops', 'vm create')
    expect((await ready()).ok).toBe(true)
    expect(slack.violations).toEqual([])
  })
})

describe('connections end', () => {
  test('refreshes and cut sockets in the middle of a job lose no command and no click', async () => {
    await open()
    expect(slack.sockets()).toBe(2)
    for (let i = 0; i < 6; i++) {
      slack.refresh({ reason: i % 2 ? 'warning' : 'refresh_requested' })
      const { ack } = await slack.slash('/pve', 'whoami', { user: 'luis', ...ops })
      expect(ack).toBeDefined()
      await slack.until(() => slack.sockets() === 2)
    }
    await create('web4')
    slack.dropSockets()
    await slack.until(() => slack.sockets() === 2)
    await done('web4')
    expect(count('web4')).toBe(1)
    expect(slack.violations).toEqual([])
  })

  test('a refused or unanswered reconnection is no unhandled rejection, and is tried again', async () => {
    await open()
    slack.error('apps.connections.open', 'invalid_auth', 3)
    slack.withhold('handshake', 'hello')
    slack.dropSockets()
    await slack.until(() => slack.calls('apps.connections.open').some(({ outcome }) => outcome === 'invalid_auth'))
    await slack.until(() => slack.sockets() === 2)
    expect((await slack.slash('/pve', 'whoami', { user: 'luis', ...ops })).ack).toBeDefined()
    expect(slack.violations).toEqual([])
  })

  test('the same event twice is one card', async () => {
    await open()
    const first = await create('web5')
    await slack.redeliver(first)
    const mention = await slack.mention({ user: 'luis', channel: 'other', text: 'vm create name:web6 disk:8G' })
    await slack.redeliver(mention)
    await done('web5')
    await cardWith(slack, 'other', '(web6) created')
    expect(count('web5')).toBe(1)
    expect(slack.messages('other').filter((message) => read(message).includes('(web6) created'))).toHaveLength(1)
    expect(slack.violations).toEqual([])
  })

  test('the bot ends in the middle of a job; the next one finishes the card', async () => {
    const { bot, startBot } = await open()
    await create('web7')
    await slack.until(() => count('web7') === 1)
    await bot.close()
    await startBot()
    await done('web7')
    expect(count('web7')).toBe(1)
    expect(slack.violations).toEqual([])
  })

  test('jobs end while Slack is away: afterwards each card is in its final state, once', async () => {
    const { ready } = await open()
    await create('web8')
    await create('web9')
    await slack.until(() => count('web8') === 1 && count('web9') === 1)
    slack.outage(true)
    await until(async () => (await ready()).parts.slack === false, 'the outage to be told')
    await until(
      async () => (await namesOn(installation)).filter((name) => /web[89]/.test(name)).length === 2,
      'both machines',
    )
    slack.outage(false)
    await done('web8')
    await done('web9')
    expect([count('web8'), count('web9')]).toEqual([1, 1])
    expect(slack.violations).toEqual([])
  })
})

async function namesOn({ sim }: TestInstallation): Promise<string[]> {
  const reply = await fetch(`${sim.control}/api/lab`)
  return ((await reply.json()) as { guests: { name: string }[] }).guests.map(({ name }) => name)
}
