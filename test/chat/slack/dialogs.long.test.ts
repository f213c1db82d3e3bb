import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { TestInstallation } from '../../fixtures/test-installation.ts'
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
  const prefix = `dialogs${++botCount}`
  const config = chatOf(slack, more)
  const bot = await installation.bot(prefix, config)
  close.unshift(() => bot.close())
  if (withWorker) {
    const worker = await installation.localWorker(prefix, config)
    close.unshift(() => worker.close())
  }
  return { bot, prefix, config }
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
    const sent = await slack.submit({ user: 'luis', values: { name: 'web1', node: 'pve2', disk: '8G' } })
    expect(sent.errors).toEqual({})
    expect(slack.view('luis')).toBeUndefined()
    const card = await cardWith(slack, 'ops', '(web1) created')
    expect(read(card)).toContain('pve2')
    expect(slack.messages('ops')).toHaveLength(1)
    // Sent twice, as when an answer got lost.
    await slack.redeliver(sent)
    expect(slack.violations).toEqual([])
  })

  test('begins with five fields; the others follow a click, and nothing typed is lost', async () => {
    await open(anaInSpanish(), { withWorker: false })
    const view = await openModal(slack, 'vm create', { user: 'ana', ...ops })
    const first = fieldsOf('ana')
    expect(first).toHaveLength(5)
    const hiddenCount = Number(/Más opciones \((\d+)\)/.exec(read(view))?.[1])

    slack.fill({ user: 'ana', values: { name: 'typed-first' } })
    expect(read(await showAllFields('ana'))).not.toContain('Más opciones')
    expect(fieldsOf('ana').slice(0, 5)).toEqual(first)
    expect(fieldsOf('ana')).toHaveLength(5 + hiddenCount)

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
    const { bot, prefix, config } = await open(alone('3s'), { withWorker: false })
    await slack.slash('/pve', 'team add web:rosa operator', luis)
    const card = await cardWith(slack, 'ops', 'must confirm')
    await slack.click({ user: 'luis', target: card, actionId: 'confirm:' })
    await cardWith(slack, 'ops', 'a second time')
    await bot.close()

    const restarted = await installation.bot(prefix, config)
    close.unshift(() => restarted.close())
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
