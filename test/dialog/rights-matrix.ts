// Shared tests of who may run which command and press which button. `npm test` runs them for one command of each class,
// and `test:long` for all commands.

import { createHash, randomBytes } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { loadCatalogue, strings } from '../../src/app/runtime.ts'
import type { AuditEntry } from '../../src/core/audit.ts'
import type { Card } from '../../src/core/cards/outbox.ts'
import type { PendingOrder } from '../../src/core/cards/pending-order.ts'
import { approvalClasses } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import type { ActionId } from '../../src/core/message.ts'
import type { OrderedJob } from '../../src/core/order.ts'
import type { ProxmoxPort } from '../../src/core/ports.ts'
import {
  Access,
  type Grant,
  type Identity,
  isRoleAtLeast,
  noGroups,
  type Role,
  roles,
  roleToRequest,
} from '../../src/core/roles.ts'
import { StoredSteps } from '../../src/core/steps.ts'
import { Dispatch } from '../../src/dialog/dispatch.ts'
import { Chain } from '../../src/engine/audit/chain.ts'
import { Trail } from '../../src/engine/audit/trail.ts'
import { nextSteps } from '../../src/features/drills/next-step/offer-step.ts'
import { drillClicks } from '../../src/features/drills/schedules/schedule-cards.ts'
import type { HealthStore } from '../../src/features/health/health-store.ts'
import { incidentClicks } from '../../src/features/incidents/cards/incident-clicks.ts'
import type { Oncall } from '../../src/features/incidents/oncall/oncall.ts'
import { powerMiddleware } from '../../src/features/power/answers/middleware.ts'
import type { Click, DispatchServices, TypedLine } from '../../src/orders/events.ts'
import { LimitedClusters } from '../../src/orders/limited-clusters.ts'
import { Pace } from '../../src/proxmox/http/pace.ts'
import type { Entry } from '../../src/syntax/catalogue.ts'
import { MemoryConversations } from '../commands/fixtures/memory-conversations.ts'
import { MemoryOncall, memoryTeam } from '../commands/fixtures/memory-oncall.ts'
import { MemoryReviews } from '../commands/fixtures/memory-reviews.ts'
import { MemoryRestoreTests } from '../features/restore-tests/memory-restore-tests.ts'
import { MemoryCounters } from '../features/usage/memory-counters.ts'
import { MemoryLog } from '../fixtures/memory-log.ts'

export const catalogue = await loadCatalogue()
export const platforms = ['slack', 'discord', 'web'] as const
type Platform = (typeof platforms)[number]
const ids: Record<Platform, Record<Role | 'none' | 'second' | 'pool', string>> = {
  slack: { none: 'U0', viewer: 'U1', operator: 'U2', admin: 'U3', second: 'U4', pool: 'U5' },
  discord: { none: '10', viewer: '11', operator: '12', admin: '13', second: '14', pool: '15' },
  web: { none: 'no', viewer: 'vi', operator: 'op', admin: 'ad', second: 'se', pool: 'po' },
}
const targets: Record<Platform, string> = { slack: 'slack:C1', discord: 'discord:900', web: 'web:general' }
export const account = (platform: Platform, who: keyof (typeof ids)['web']): Identity =>
  `${platform}:${ids[platform][who]}`
const everywhere = (who: keyof (typeof ids)['web']) => platforms.map((platform) => account(platform, who))

const grants: Grant[] = [
  // Each role is also granted by name. `people` links such a name to accounts that aren't listed here.
  ...roles.map((role) => ({ role, who: [...everywhere(role), `human ${role}`] })),
  { role: 'admin', who: everywhere('pool'), pools: ['web'] },
  { role: 'admin', who: ['web:main-only'], clusters: ['main'] },
]
/** One operator who has an account on each platform. */
const people = [{ name: 'human operator', ids: ['slack:U2', 'discord:14', 'web:se'] }]

/** Returns a valid example of the command, preferably one that doesn't ask the user for more input. */
export function exampleLine({ command, path, file }: Entry): string {
  const examples = command.examples.filter(({ refuses }) => refuses === undefined)
  return (examples.find(({ asks }) => !asks) ?? examples[0])?.input.replace(file, path) ?? path
}

/**
 * Creates the real dispatcher with all commands, on stub services. Every call to the cluster fails with the error code
 * `reached`, which shows that the command got past the permission check.
 */
export function startDispatch() {
  const reached = UserError.unchecked('reached')
  const rejectAsReached = () => Promise.reject(reached)
  const proxmox = new Proxy({ pace: new Pace() } as ProxmoxPort, {
    get: (target, name) => (name === 'nodeReadWithoutQuorum' || name === 'pace' ? target[name] : rejectAsReached),
  })
  const cards = new Map<string, Card>()
  const pendingOrders = new Map<string, PendingOrder>()
  const audited: AuditEntry[] = []
  const orders: OrderedJob[] = []
  const done: string[] = []
  const recordAction = <T>(what: string, result: T): T => {
    done.push(what)
    return result
  }
  const log = new MemoryLog(new Chain(randomBytes(32), 'matrix'))
  const stubs: Partial<DispatchServices> = {
    cardClicks: [drillClicks, incidentClicks],
    clustersWithRootEntry: [],
    clusterNames: ['main'],
    oncall: new Proxy({ now: Date.now } as Oncall, {
      get: (target, name) => target[name as keyof Oncall] ?? rejectAsReached,
    }),
    health: new Proxy({ now: Date.now } as HealthStore, {
      get: (target, name) => target[name as keyof HealthStore] ?? rejectAsReached,
    }),
    counters: new MemoryCounters(),
    restoreTests: new MemoryRestoreTests(),
    student: undefined as never,
    middleware: [
      powerMiddleware,
      {
        async plan(order, next) {
          const plan = await next(order)
          if (plan.kind !== 'answer') throw reached
          return plan
        },
      },
    ],
    entriesOf: undefined,
    planReaders: undefined as never,
    refuseAmbiguousHost: () => {},
    installs: { url: undefined, list: () => [], open: async () => {}, close: async () => {} } as never,
    catalogue,
    team: memoryTeam({ people, roles: grants, oncall: new MemoryOncall().plan }),
    searchAccounts: async () => [],
    access: new Access(grants, people, { groupsOf: async () => noGroups }),
    strings,
    clusters: new LimitedClusters({ names: ['main'], get: () => proxmox }),
    hosts: [],
    channels: { clusterOf: () => 'main', languageOf: () => 'en', taken: () => undefined, posts: () => [] },
    preferences: {
      language: async () => undefined,
      setLanguage: async (who) => void done.push(`language ${who}`),
    },
    jobs: {
      list: async () => [],
      get: async () => undefined,
      ofCard: async () => undefined,
      log: async () => [],
      cancel: async () => recordAction('cancel', 'ended' as const),
      retry: async () => recordAction('retry', undefined),
    },
    work: {
      find: async () => undefined,
      listOrders: async () => [],
      listRunning: async () => [],
      listUnfinished: async () => [],
      listCurrent: async () => [],
      listEnded: async () => [],
      findByTask: async () => undefined,
      readSteps: async () => new StoredSteps({}),
      listOutages: async () => [],
    },
    enqueue: async (job) => ({ added: orders.push(job) > 0, position: 1 }),
    incidents: new Proxy({} as DispatchServices['incidents'], {
      get: (_, name) => (name === 'ofCard' ? async () => undefined : rejectAsReached),
    }),
    doctor: { examine: async () => recordAction('doctor', []) },
    audit: async (entry) => void audited.push(entry),
    trail: new Trail(new Chain(randomBytes(32), 'matrix'), log, () => []),
    outbox: { put: async (card) => Boolean(cards.set(card.key, card)), find: async (key) => cards.get(key) },
    volumes: () => ({
      storageContents: async () => recordAction('volumes', []),
      permissions: async () => ({}),
      backupConfig: async () => recordAction('volumes', ''),
    }),
    pendingOrders: {
      find: async (card) => pendingOrders.get(card),
      save: async (pending) => Boolean(pendingOrders.set(pending.order.card, pending)),
      remove: async ({ order }) => pendingOrders.delete(order.card),
      listOf: async () => [],
      listWaiting: async () => [],
      listAwaitingApproval: async () => [],
      reviews: new MemoryReviews(),
      decisionOf: async () => undefined,
    },
    nextSteps,
    conversations: new MemoryConversations(),
    once: (_about, change) => change(),
    approvals: (of) => (of === 'endangers' ? 0 : 1),
    explain: () => undefined,
    explainLine: () => undefined,
    report: (error) => `q-${String(error)}`,
    hash: (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 12),
    now: Date.now,
    defaultTz: 'UTC',
    decisionTimeoutMs: 60_000,
  }
  // All other services also fail with `reached`, since getting that far means that the permission check passed.
  const fallbackService = new Proxy(rejectAsReached, { get: () => rejectAsReached })
  const ports = new Proxy(stubs, {
    get: (target, name) => (name in target ? target[name as keyof DispatchServices] : fallbackService),
  })
  const dispatch = new Dispatch(ports as DispatchServices)
  let events = 0
  async function say(identity: Identity, text: string, overrides: Partial<TypedLine> = {}) {
    cards.clear()
    const target = targets[identity.split(':')[0] as Platform]
    await dispatch.handleLine({ event: `e${++events}`, identity, target, text, locales: ['en'], ...overrides })
    return [...cards.values()].at(-1)!
  }
  /** Presses a button, and returns the error code of the reply, if any. */
  async function click(identity: Identity, card: string, action: ActionId, overrides: Partial<Click> = {}) {
    cards.clear()
    const target = targets[identity.split(':')[0] as Platform]
    await dispatch.click({ event: `e${++events}`, identity, target, card, action, locales: ['en'], ...overrides })
    return [...cards.values()].find(({ key }) => key.startsWith('r-'))?.message.error?.code
  }
  return { say, click, cards, pendingOrders, audited, orders, done }
}

export const denied = ['not-allowed', 'no-roles']

export const commandsWithApproval = catalogue.entries.filter(({ command }) => approvalClasses(command).length > 0)

/** Defines tests that send each of these commands with every role on every platform. */
export function testRoles(entries: readonly Entry[], on: readonly (typeof platforms)[number][] = platforms): void {
  describe.each(on)('on %s', (platform) => {
    test('each command needs its role, and a refused one changes nothing', async () => {
      const { say, audited, orders, done, pendingOrders } = startDispatch()
      for (const entry of entries) {
        for (const who of ['none', ...roles] as const) {
          const label = `${entry.path} by ${who}`
          audited.splice(0)
          done.splice(0)
          const card = await say(account(platform, who), exampleLine(entry))
          const code = card.message.error?.code
          expect(code, label).not.toBe('internal')
          if (isRoleAtLeast(who === 'none' ? undefined : who, roleToRequest(entry.command))) {
            expect(denied, label).not.toContain(code)
          } else {
            expect(denied, label).toContain(code)
            expect(card.onlyTo, label).toBe(account(platform, who))
            expect(audited, label).toMatchObject([{ kind: 'refused', who: account(platform, who), result: code }])
            expect([...done, ...orders, ...pendingOrders.values()], label).toEqual([])
          }
          pendingOrders.clear()
        }
      }
    })

    test('a role limited to pools can use only commands that support it', async () => {
      const { say, done, orders, pendingOrders } = startDispatch()
      for (const entry of entries) {
        const card = await say(account(platform, 'pool'), exampleLine(entry))
        const isAllowed = entry.command.role === 'anyone' || entry.command.pools !== undefined
        if (isAllowed) expect(denied, entry.path).not.toContain(card.message.error?.code)
        else {
          expect(denied, entry.path).toContain(card.message.error?.code)
          expect([...done, ...orders, ...pendingOrders.values()], entry.path).toEqual([])
        }
        done.splice(0)
        pendingOrders.clear()
      }
    })
  })
}

/** Defines tests in which every user presses every button on a pending request for each of these commands. */
export function testDecisions(entries: readonly Entry[]): void {
  describe('an order that waits for a decision', () => {
    const clicks: ActionId[] = [
      'confirm',
      'approve',
      'reject',
      'cancel',
      'form.submit',
      'form.cancel',
      'retry',
      'log',
      'ack',
    ]

    const waiting = ({ path, command }: Entry, kind: PendingOrder['kind']): PendingOrder => ({
      kind,
      order: {
        card: 'c-1',
        path,
        values: Object.fromEntries(Object.keys(command.args.shape).map((name) => [name, '100'])),
        line: path,
        cluster: 'main',
        requester: 'slack:U2',
        askedAt: Date.now(),
        target: 'slack:C1',
        language: 'en',
        tz: 'UTC',
      },
      plan: 'the plan that was agreed to',
      approvedBy: [],
      expiresAt: Date.now() + 60_000,
      version: 1,
    })

    /**
     * Restates the rules independently of the implementation: users decide on their own requests, and other users with
     * the required role approve them.
     */
    function isAllowed({ command }: Entry, kind: PendingOrder['kind'], action: ActionId, who: Identity): boolean {
      const isOwn = ['slack:U2', 'discord:14', 'web:se'].includes(who)
      const role: Role | undefined = isOwn ? 'operator' : roles.find((candidate) => everywhere(candidate).includes(who))
      if (!isRoleAtLeast(role, command.role)) return false
      if (action === 'cancel') return kind !== 'form' && (isOwn || role === 'admin')
      if (action === 'form.cancel') return kind === 'form' && (isOwn || role === 'admin')
      if (action === 'form.submit') return kind === 'form' && isOwn
      if (action === 'confirm') return kind !== 'form' && isOwn
      if (action === 'reject') return kind === 'approve'
      // An approval doesn't grant a role, so the requester (an operator) needs the command's role too. The approver
      // must be on Slack, because an unlinked account on another platform could be the requester's own.
      const isOther = who.startsWith('slack:') && !isOwn
      return action === 'approve' && kind === 'approve' && isOther && isRoleAtLeast('operator', command.role)
    }

    test.each(['form', 'confirm', 'approve'] as const)('(%s) is decided only by people who may', async (kind) => {
      const { click, pendingOrders, audited, orders, done } = startDispatch()
      const everybody = platforms.flatMap((platform) =>
        (['none', ...roles, 'second', 'pool'] as const).map((who) => account(platform, who)),
      )
      for (const entry of entries) {
        for (const who of everybody) {
          for (const action of clicks) {
            const label = `${entry.path}: ${action} by ${who}`
            const before = waiting(entry, kind)
            pendingOrders.set('c-1', before)
            audited.splice(0)
            const code = await click(who, 'c-1', action)
            expect(code, label).not.toBe('internal')
            if (isAllowed(entry, kind, action, who)) {
              // An allowed click either reaches the cluster or, for cancel and reject, completes without an error.
              expect(
                code === undefined || !['not-yours', 'own-approval', 'not-a-decision', ...denied].includes(code),
                label,
              ).toBe(true)
            } else {
              expect(['not-yours', 'own-approval', 'perhaps-one-person', 'not-a-decision', ...denied], label).toContain(
                code,
              )
              expect(pendingOrders.get('c-1'), label).toBe(before)
              expect(
                audited.map((auditEntry) => auditEntry.kind),
                label,
              ).toEqual(['refused'])
            }
            expect([...orders, ...done], label).toEqual([])
          }
        }
      }
    })
  })
}
