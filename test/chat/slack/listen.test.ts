/** Tests what Quorum stores in its inbox when a Slack user types or clicks, with the real SDK over Socket Mode. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { connectSlack, type SlackConnection } from '../../../src/chat/slack/slack.ts'
import { createCardKeys } from '../../../src/core/cards/card-keys.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { OpenForm } from '../../../src/dialog/forms.ts'
import type { Click, TypedLine } from '../../../src/orders/events.ts'
import type { Delivery } from '../../stand-ins/slack/delivery.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'
import { until } from '../../until.ts'
import { read, workspace } from './installation.ts'
import { openSender } from './open-sender.ts'

const cardKeys = createCardKeys((event) => event)
const luisInOps = { user: 'luis', channel: 'ops' }

let slack: SlackStandIn
let connection: SlackConnection
let parts: ReturnType<typeof openSender>
let lines: TypedLine[]
let clicks: Click[]
/** What the check of a submitted form finds, by field. */
let formFaults: Record<string, string>
/** Runs before the inbox stores an event. If it throws, nothing is stored. */
let beforeStoring: (event: TypedLine | Click) => Promise<void> | void

const createForm: OpenForm = {
  card: 'c-form',
  title: 'Create a VM',
  text: 'Its name is missing.',
  fields: [{ name: 'name', label: 'Name', type: 'text', required: true }],
  completes: [],
  labels: { submit: 'Create', cancel: 'Cancel' },
}

beforeAll(async () => {
  slack = await workspace()
  parts = openSender(slack)
  connection = await connectSlack({
    ...parts.access,
    appToken: new Secret(slack.appToken),
    clients: parts.clients,
    cardKeys,
    note: async () => undefined,
    inbox: {
      async said(line) {
        await beforeStoring(line)
        lines.push(line)
      },
      async clicked(click) {
        await beforeStoring(click)
        clicks.push(click)
      },
    },
    forms: {
      prepare: async (event) => ('text' in event && event.text === 'vm create' ? createForm : undefined),
      reopen: async () => undefined,
      check: async () => formFaults,
      choices: async () => [],
      waits: async () => true,
    },
  })
  await until(() => connection.connected(), 'the connection')

  // An event doesn't wait long for its user's language, so have it cached.
  for (const user of [slack.users.ana!, slack.users.luis!]) {
    await until(async () => (await parts.clients.membership.localesOf(user)).length > 0, 'the locale')
  }
})
beforeEach(() => {
  lines = []
  clicks = []
  formFaults = {}
  beforeStoring = () => {}
})
afterAll(async () => {
  await connection.close()
  await slack.close()
})

const failToStore = () => Promise.reject(new Error('Redis is down'))
const resend = (delivery: Delivery, changes: object) =>
  slack.redeliver({ ...delivery, payload: { ...delivery.payload, ...changes } })

describe('a slash command', () => {
  test('is stored with its user, channel, language and plain text before it is acknowledged', async () => {
    // The round trip to Slack lets a premature acknowledgement arrive first.
    beforeStoring = async () => void (await parts.clients.main.auth.test())

    const { ack } = await slack.slash('/pve', 'vm show a&amp;b', { user: 'ana', channel: 'other' })

    expect(ack).toEqual({})
    expect(lines).toEqual([
      {
        event: expect.stringMatching(/^slack:/),
        identity: `slack:${slack.users.ana}`,
        target: `slack:${slack.channels.other}`,
        text: 'vm show a&b',
        locales: ['es-EC'],
      },
    ])
  })

  test('without text asks for help', async () => {
    await slack.slash('/pve', '', luisInOps)

    expect(lines).toMatchObject([{ text: 'help' }])
  })

  test('keeps its event ID when Slack delivers it again, and gets a new one when it is typed again', async () => {
    await slack.redeliver(await slack.slash('/pve', 'status', luisInOps))
    await slack.slash('/pve', 'status', luisInOps)

    const [first, redelivered, retyped] = lines.map(({ event }) => event)
    expect(lines).toHaveLength(3)
    expect(redelivered).toBe(first)
    expect(retyped).not.toBe(first)
  })

  test('can be answered through its response URL as soon as it is in the inbox', async () => {
    const { responses } = parts.clients
    let caller: string | undefined
    beforeStoring = async ({ event }) => {
      caller = responses.callerOf(cardKeys.forLine(event))
      await responses.send(cardKeys.forLine(event), { text: 'an early answer', blocks: [] })
    }

    await slack.slash('/pve', 'status', luisInOps)

    expect(caller).toBe(slack.users.luis)
    expect(slack.ephemerals('luis').at(-1)).toMatchObject({ text: 'an early answer', via: 'response_url' })
  })

  test('that cannot be stored is refused privately, in the language of its user', async () => {
    beforeStoring = failToStore

    const { ack } = await slack.slash('/pve', 'status', { user: 'ana', channel: 'ops' })

    expect(ack).toMatchObject({ response_type: 'ephemeral', text: expect.stringContaining('no se hizo nada') })
  })

  test('with missing arguments opens a dialog, which stays open until its values are valid and stored', async () => {
    await slack.slash('/pve', 'vm create', luisInOps)
    expect(read(await slack.until(() => slack.view('luis')))).toContain('Its name is missing.')

    const submit = async (name: string) =>
      Object.values((await slack.submit({ user: 'luis', values: { name } })).errors)

    formFaults = { name: 'No spaces.' }
    expect(await submit('web 1')).toEqual(['No spaces.'])
    formFaults = {}
    beforeStoring = failToStore
    expect(await submit('web1')).toEqual([expect.stringContaining('nothing was done')])
    beforeStoring = () => {}
    expect(await submit('web1')).toEqual([])

    expect(clicks).toMatchObject([
      {
        identity: `slack:${slack.users.luis}`,
        target: `slack:${slack.channels.ops}`,
        card: 'c-form',
        action: 'form.submit',
        values: { name: 'web1' },
      },
    ])
  })
})

describe('a click', () => {
  async function postQuestion() {
    const actions = [{ id: 'confirm', label: 'Confirm', plan: 'hash1' } as const]
    const message = { title: 'Stop web1', state: 'waiting', actions } as const
    await parts.sender.post({ key: 'c-1', target: `slack:${slack.channels.ops}`, message }, false, undefined)
    return slack.messages('ops').at(-1)!
  }

  test('is stored with its user, its card and the plan that the card showed', async () => {
    const target = await postQuestion()

    await slack.redeliver(await slack.click({ user: 'luis', target, actionId: 'Confirm' }))
    await slack.click({ user: 'ana', target, actionId: 'Confirm' })

    const button = { target: `slack:${slack.channels.ops}`, card: 'c-1', action: 'confirm', plan: 'hash1' }
    const byLuis = { ...button, identity: `slack:${slack.users.luis}`, event: clicks[0]!.event }
    expect(clicks).toMatchObject([byLuis, byLuis, { ...button, identity: `slack:${slack.users.ana}` }])
    expect(clicks[2]!.event).not.toBe(byLuis.event)
  })

  test('that cannot be stored tells its user that nothing was done', async () => {
    beforeStoring = failToStore

    await slack.click({ user: 'luis', target: await postQuestion(), actionId: 'Confirm' })

    await slack.until(() => slack.ephemerals('luis').at(-1)?.text.includes('nothing was done'))
  })

  test('from another workspace is acknowledged and ignored', async () => {
    const click = await slack.click({ user: 'luis', target: await postQuestion(), actionId: 'Confirm' })

    const { ack } = await resend(click, { team: { id: 'TOTHER' } })

    expect(ack).toEqual({})
    expect(clicks).toHaveLength(1)
  })
})

describe('a message', () => {
  test('that mentions the bot in a thread is stored with that thread', async () => {
    const root = await slack.mention({ ...luisInOps, text: 'status' })
    await until(() => lines[0], 'the first line')
    await slack.mention({ ...luisInOps, text: 'vm list', threadTs: root.ts })

    expect(await until(() => lines[1], 'the reply')).toMatchObject({
      identity: `slack:${slack.users.luis}`,
      target: `slack:${slack.channels.ops}`,
      text: 'vm list',
      thread: `slack-ts:${slack.channels.ops}/${root.ts}`,
    })
    expect(lines[0]!.thread).toBeUndefined()
  })

  test('that cannot be stored tells its author that nothing was done', async () => {
    beforeStoring = failToStore

    await slack.mention({ user: 'eva', channel: 'ops', text: 'status' })

    expect((await slack.until(() => slack.ephemerals('eva')[0])).text).toContain('nothing was done')
  })

  test('that is edited does not run again, and its author is told', async () => {
    const original = await slack.directMessage({ user: 'luis', text: 'vm stop web1' })
    await until(() => lines[0], 'the line')

    await slack.editMessage(original, 'vm stop web2')

    await slack.until(() => slack.ephemerals('luis').at(-1)?.text.includes('does not run edited messages'))
    expect(lines).toMatchObject([{ text: 'vm stop web1', target: `slack:${await slack.dm('luis')}` }])
  })
})

test.each<[string, 'stored' | 'ignored', (ourTeam: string) => object]>([
  ['another workspace', 'ignored', () => ({ team_id: 'TOTHER' })],
  ['no workspace', 'stored', () => ({ team_id: undefined })],
  ['a shared channel', 'stored', (team_id) => ({ team_id: 'TOTHER', authorizations: [{ team_id }] })],
  ['a view of our app', 'stored', (id) => ({ team_id: 'TOTHER', view: { app_installed_team_id: id } })],
])('an event that names %s is %s', async (_, expected, describeOrigin) => {
  const command = await slack.slash('/pve', 'status', luisInOps)

  const { ack } = await resend(command, describeOrigin(slack.teamId))

  expect(ack).toEqual({})
  expect(lines).toHaveLength(expected === 'stored' ? 2 : 1)
})
