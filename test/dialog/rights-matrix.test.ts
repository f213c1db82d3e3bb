import { randomBytes } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { webChat } from '../../src/chat/web/server.ts'
import { Unavailable } from '../../src/core/errors.ts'
import type { Click, TypedLine } from '../../src/orders/events.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { openWebChat } from '../fixtures/web-chat.ts'

import {
  account,
  catalogue,
  commandsWithApproval,
  denied,
  exampleLine,
  platforms,
  startDispatch,
  testDecisions,
  testRoles,
} from './rights-matrix.ts'

/** Keeps one command for each role, with and without support for pools. */
function oneOfEachClass(entries: readonly Entry[]): Entry[] {
  const classOf = ({ command }: Entry) => `${command.role} ${command.pools !== undefined}`
  return [...new Map(entries.map((entry) => [classOf(entry), entry])).values()]
}

testRoles(oneOfEachClass(catalogue.entries))
testDecisions(oneOfEachClass(commandsWithApproval))

test('several commands need an approval', () => {
  expect(commandsWithApproval.length).toBeGreaterThan(3)
})

test('a role limited to a cluster reaches no command about the whole installation', async () => {
  const { say, done, pendingOrders } = startDispatch()
  const entries = catalogue.entries.filter(({ command }) => command.scope === 'installation')
  expect(entries.map(({ path }) => path)).toContain('oncall set')
  for (const entry of entries) {
    const card = await say('web:main-only', exampleLine(entry))
    expect(denied, entry.path).toContain(card.message.error?.code)
  }
  expect([...done, ...pendingOrders.values()]).toEqual([])
  expect((await say('web:main-only', 'node list')).message.error?.code).toBe('reached')
})

describe('bad input from any platform', () => {
  const long = 'x'.repeat(10_000)
  const lines = [
    '',
    '   ',
    '/pve',
    '\u0000\u0007',
    `vm start ${long}`,
    `vm create name:${long} node:${long}`,
    `${long} ${long}`,
    'vm start "unclosed',
    'vm start guest:',
    'vm start --guest',
    'vm start a b c d e',
    'vm start __proto__:1',
    'vm start constructor',
    '```/pve vm delete 100```',
    '`@Quorum vm delete 100`',
    '<@U123> vm start <@U999>',
    '<!channel> <!everyone> @everyone',
    'vm\nstart\n100\nvm delete 100',
    'vm start \u202e001',
    'vm start 😀😀😀',
    'cluster:other vm list',
    'vm list cluster:other',
  ]

  test.each(platforms)('on %s gets one clear refusal and changes nothing', async (platform) => {
    const { say, orders, done, pendingOrders } = startDispatch()
    for (const line of lines) {
      const { message, onlyTo } = await say(account(platform, 'admin'), line)
      const { code } = message.error ?? {}
      expect(['internal', undefined], line).not.toContain(code)
      expect(onlyTo, line).toBe(account(platform, 'admin'))
      expect(message.title.length, line).toBeLessThan(300)
      expect(JSON.stringify(message).length, line).toBeLessThan(4000)
      expect([...orders, ...done, ...pendingOrders.values()], line).toEqual([])
    }
  })

  test('clicks on unknown cards do nothing', async () => {
    const { click, orders, done } = startDispatch()
    for (const card of [
      '',
      'c-1',
      'c-1~x',
      '~',
      '__proto__',
      long,
      'c-\u0000',
      'secret-s-1',
      'solo-1',
      'T999:C999:1.2',
    ]) {
      for (const action of ['confirm', 'approve', 'retry', 'log'] as const) {
        expect(await click('slack:U3', card, action), card).toBe('nothing-waits')
      }
    }
    expect([...orders, ...done]).toEqual([])
  })
})

describe('the web chat', () => {
  const app = (options: { signIn?: 'link' | 'none'; fails?: unknown } = {}) => {
    const said: (TypedLine | Click)[] = []
    const reported: unknown[] = []
    const take = async (event: TypedLine | Click) => {
      if (options.fails) throw options.fails
      said.push(event)
    }
    const session = { identity: 'web:ana', until: Date.now() + 60_000 }
    const chat = webChat({
      inbox: { said: take, clicked: take },
      channels: {
        writeWithin: async () => 'written',
        find: async (_, id) => ({ id, author: 'quorum', message: { title: 'A card', state: 'info' } }),
        after: async () => [],
        newest: async () => [],
        outline: async () => ({ seq: 0, links: new Map(), recentIds: [] }),
        read: async () => [],
        posted: async () => ({ messages: [], fromMs: undefined }),
        exists: async () => true,
        listen: () => () => {},
      },
      listChannels: async () => [],
      targetOf: async () => 'web:general',
      isPrivateLine: () => false,
      isProvided: () => true,
      complete: async () => [],
      ...openWebChat,
      labControl: undefined,
      signIn: options.signIn ?? 'none',
      sessions: {
        checkLink: async () => 'gone',
        redeem: async () => 'gone',
        open: () => Promise.reject(new Error('nobody joins by PIN here')),
        readSession: async (cookie) => (cookie === 'good' ? session : undefined),
        end: async () => {},
      },
      newId: () => randomBytes(8).toString('hex'),
      explain: (error) => (error instanceof Unavailable ? error : undefined),
      report: (error) => `q-${reported.push(error)}`,
    })
    const ask = (path: string, init: { headers?: Record<string, string>; body?: unknown; method?: string } = {}) =>
      chat.request(`http://127.0.0.1:8484${path}`, {
        method: init.method ?? (init.body === undefined ? 'GET' : 'POST'),
        headers: { host: '127.0.0.1:8484', 'content-type': 'application/json', ...init.headers },
        ...(init.body === undefined
          ? {}
          : { body: typeof init.body === 'string' ? init.body : JSON.stringify(init.body) }),
      })
    return { ask, said, reported }
  }
  const calls = [
    ['/api/messages', { user: 'root', channel: 'general', text: '/pve vm delete 100' }],
    ['/api/actions', { user: 'root', messageId: 'c-1', actionId: 'approve' }],
    ['/api/messages?channel=general', undefined],
    ['/api/complete?user=root&channel=general&text=v', undefined],
    ['/api/stream?channel=general', undefined],
    ['/api/history?channel=general', undefined],
    ['/api/me', undefined],
  ] as const
  const attacks: [name: string, headers: Record<string, string>, status: number, code: string][] = [
    ['DNS rebinding', { host: 'evil.example:8484' }, 403, 'wrong-host'],
    ['another site', { origin: 'https://evil.example' }, 403, 'wrong-origin'],
    ['a sandboxed page', { origin: 'null' }, 403, 'wrong-origin'],
    ['another port of this machine', { origin: 'http://127.0.0.1:9999' }, 403, 'wrong-origin'],
  ]

  test.each(attacks)('refuses %s on every path, signed in or not', async (_, headers, status, code) => {
    for (const signIn of ['none', 'link'] as const) {
      const { ask, said } = app({ signIn })
      for (const [path, body] of calls) {
        const reply = await ask(path, { headers: { cookie: 'quorum=good', ...headers }, body })
        expect([path, reply.status, ((await reply.json()) as { error: { code: string } }).error.code]).toEqual([
          path,
          status,
          code,
        ])
        expect(reply.headers.get('access-control-allow-origin')).toBeNull()
      }
      expect(said).toEqual([])
    }
  })

  test('refuses bodies that a form of another site could send', async () => {
    for (const type of [
      'text/plain',
      'application/x-www-form-urlencoded',
      'multipart/form-data',
      'text/plain; application/json',
      '',
    ]) {
      const { ask, said } = app()
      for (const [path, body] of calls.slice(0, 2)) {
        expect((await ask(path, { headers: { 'content-type': type }, body })).status, type).toBe(415)
      }
      expect(said).toEqual([])
    }
  })

  test('refuses requests without a session', async () => {
    for (const cookie of ['', 'quorum=bad', 'quorum=', '__Host-quorum=bad; quorum=good', 'other=good']) {
      const { ask, said } = app({ signIn: 'link' })
      for (const [path, body] of calls)
        expect((await ask(path, { headers: { cookie }, body })).status, cookie).toBe(401)
      expect(said).toEqual([])
    }
  })

  test('uses the user of the session, whatever `user` the body has', async () => {
    const { ask, said } = app({ signIn: 'link' })
    for (const [path, body] of calls.slice(0, 2)) {
      for (const user of ['root', 'web:root', 'slack:U3', 7, null, undefined]) {
        const reply = await ask(path, { headers: { cookie: 'quorum=good' }, body: { ...(body as object), user } })
        expect(reply.status).toBe(202)
      }
    }
    expect(new Set(said.map(({ identity }) => identity))).toEqual(new Set(['web:ana']))
  })

  test('accepts no identity of another platform in the body', async () => {
    const { ask, said } = app()
    for (const user of [
      'slack:U3',
      'discord:13',
      'web:slack:U3',
      'web:web:root',
      'group:S1',
      '*',
      'web:*',
      ' ',
      '../root',
      'a b',
      'x'.repeat(65),
    ]) {
      const reply = await ask('/api/messages', { body: { user, channel: 'general', text: 'vm list' } })
      expect([user, reply.status]).toEqual([user, 400])
    }
    expect(said).toEqual([])
  })

  test('answers a bug with its id in the log, and without its details', async () => {
    const secret = new TypeError('Cannot read properties of undefined (reading "secret")')
    const { ask, reported } = app({ fails: secret })
    for (const [path, body] of calls.slice(0, 2)) {
      const reply = await ask(path, { body })
      expect(reply.status).toBe(500)
      const text = await reply.text()
      expect(JSON.parse(text)).toMatchObject({
        error: { code: 'internal', hint: expect.stringContaining(`q-${reported.length}`) },
      })
      expect(text).not.toContain('undefined')
    }
    expect(reported).toEqual([secret, secret])
  })

  test('says that Redis is offline, and reports no bug for it', async () => {
    const away = app({ fails: new Unavailable('redis-gone', { service: 'Redis' }) })
    const reply = await away.ask(...([calls[0][0], { body: calls[0][1] }] as const))
    expect([reply.status, await reply.json()]).toMatchObject([503, { error: { code: 'redis-gone' } }])
    expect(away.reported).toEqual([])
  })
})
