/**
 * The index of the watcher's tables only saves time: with it, every comparison must give what the stored pages give.
 */
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { type Comparison, compareSnapshot } from '../../../src/features/watch/compare.ts'
import { CopyOnWriteTable, emptyTable, type PagedTable } from '../../../src/features/watch/copy-on-write.ts'
import type { ClusterSnapshot, ListedGuest } from '../../../src/features/watch/snapshot.ts'
import type { WatchState } from '../../../src/features/watch/state.ts'

const beganSeconds = 1_800_000_000
const nodeNames = ['pve1', 'pve2', 'pve3']
/** More than one page holds. */
const guestCount = 20
/** Few guests change, so that the changes of one guest add up to a story, and most rows stay as they are. */
const changingGuestCount = 4

interface Guest {
  vmid: number
  node: string
  status: ListedGuest['status']
  haState: string | undefined
  isListed: boolean
  startedAtSeconds: number
}

const guestChange = fc.oneof(
  fc.record({ node: fc.constantFrom(...nodeNames) }),
  fc.record({ status: fc.constantFrom('running', 'stopped', 'io-error', 'unknown') }),
  fc.record({ haState: fc.constantFrom(undefined, 'started', 'migrate', 'fence', 'recovery', 'error', 'freeze') }),
  fc.record({ isListed: fc.boolean() }),
  fc.constant('restart' as const),
)

const poll = fc.record({
  afterSeconds: fc.constantFrom(2, 6, 12, 18, 200, 700),
  changes: fc.array(fc.tuple(fc.nat(changingGuestCount - 1), guestChange), { maxLength: 1 }),
  togglesNode: fc.constantFrom(...Array<undefined>(12), 'pve2', 'pve3'),
  lacks: fc.constantFrom(undefined, undefined, undefined, 'resources', 'manager', 'tasks'),
  isReversed: fc.boolean(),
  /** `dropped`: the result could not be stored. `reloaded`: another process goes on with it. */
  outcome: fc.constantFrom('kept', 'kept', 'kept', 'kept', 'dropped', 'reloaded'),
})
type Poll = typeof poll extends fc.Arbitrary<infer T> ? T : never

function takeSnapshots(polls: readonly Poll[]): ClusterSnapshot[] {
  const guests: Guest[] = Array.from({ length: guestCount }, (_, i) => ({
    vmid: 100 + i,
    node: nodeNames[i % nodeNames.length]!,
    status: 'running',
    haState: i % 4 === 0 ? undefined : 'started',
    isListed: true,
    startedAtSeconds: beganSeconds - 86_400,
  }))
  const offlineNodes = new Set<string>()
  let nowSeconds = beganSeconds

  return polls.map(({ afterSeconds, changes, togglesNode, lacks, isReversed }) => {
    nowSeconds += afterSeconds
    if (togglesNode && !offlineNodes.delete(togglesNode)) offlineNodes.add(togglesNode)
    for (const [i, change] of changes) {
      Object.assign(guests[i]!, change === 'restart' ? { startedAtSeconds: nowSeconds - 1 } : change)
    }

    const listed = guests.filter(({ isListed }) => isListed)
    if (isReversed) listed.reverse()
    const services = listed.flatMap(({ vmid, node, haState, status }) =>
      haState ? [[`vm:${vmid}`, { node, state: haState, running: status === 'running' }]] : [],
    )
    const rows = listed.map(({ vmid, node, status, haState, startedAtSeconds }) => {
      const row = { vmid, kind: 'qemu' as const, node, status, cpu: 0, uptime: nowSeconds - startedAtSeconds }
      return haState ? { ...row, haState } : row
    })

    const snapshot: ClusterSnapshot = {
      at: nowSeconds * 1000,
      watchedMs: (nowSeconds - beganSeconds) * 1000,
      gapMs: afterSeconds * 1000,
      status: {
        cluster: { name: 'main', quorate: true },
        members: nodeNames.map((name) => ({ name, online: !offlineNodes.has(name), local: name === 'pve1' })),
      },
      manager: {
        quorate: true,
        answeredBy: 'pve1',
        master: 'pve1',
        timestamp: nowSeconds,
        nodes: Object.fromEntries(nodeNames.map((name) => [name, offlineNodes.has(name) ? 'fence' : 'online'])),
        services: Object.fromEntries(services),
        lrms: {},
      },
      resources: { guests: rows, storages: [] },
      tasks: [],
    }
    if (lacks) delete snapshot[lacks]
    return snapshot
  })
}

function watch(polls: readonly Poll[]): Comparison[] {
  let state: WatchState | undefined
  return takeSnapshots(polls).map((snapshot, i) => {
    const comparison = compareSnapshot('main', state, snapshot)
    const { outcome } = polls[i]!
    if (outcome === 'kept') state = comparison.state
    if (outcome === 'reloaded') state = JSON.parse(JSON.stringify(comparison.state))
    return comparison
  })
}

function watchWithoutIndex(polls: readonly Poll[]): Comparison[] {
  const indexed = vi.spyOn(CopyOnWriteTable, 'indexed').mockImplementation((table) => new CopyOnWriteTable(table))
  try {
    const comparisons = watch(polls)
    expect(indexed).toHaveBeenCalled()
    return comparisons
  } finally {
    indexed.mockRestore()
  }
}

test('events and stored state are the same with and without the index, whatever happens to guests and nodes', async () => {
  const kinds = new Set<string>()
  const property = fc.property(fc.array(poll, { minLength: 40, maxLength: 60 }), (polls) => {
    const comparisons = watch(polls)
    expect(JSON.stringify(comparisons)).toBe(JSON.stringify(watchWithoutIndex(polls)))
    for (const { kind } of comparisons.flatMap(({ events }) => events)) kinds.add(kind)
  })
  await fc.assert(property, { numRuns: 60 })

  // These depend on time, on an uptime that went back, or on the row of a node.
  const indirectKinds = ['stuck', 'died', 'no-target', 'restarted', 'recovered', 'running', 'moved', 'unmanaged']
  expect([...kinds]).toEqual(expect.arrayContaining(indirectKinds.map((kind) => `guest.${kind}`)))
})

test('several drafts of one table do not see the changes of each other', async () => {
  const names = Array.from({ length: 40 }, (_, i) => `vm:${100 + i}`)
  const step = fc.record({
    action: fc.constantFrom('branch', 'set', 'set', 'set', 'delete'),
    draft: fc.nat(),
    name: fc.constantFrom(...names),
  })

  const property = fc.property(fc.array(step, { minLength: 80, maxLength: 120 }), (steps) => {
    const open = (table: PagedTable<number>, rows: Iterable<[string, number]>) => ({
      draft: CopyOnWriteTable.indexed(table),
      rows: new Map(rows),
    })
    const drafts = [open(emptyTable, [])]

    steps.forEach(({ action, draft: choice, name }, value) => {
      const position = choice % drafts.length
      const { draft, rows } = drafts[position]!
      if (action === 'branch') {
        drafts.splice(position, 1, open(draft.value, rows), open(draft.value, rows))
        if (drafts.length > 3) drafts.shift()
      } else if (action === 'set') {
        draft.set(name, value)
        rows.set(name, value)
      } else {
        draft.delete(name)
        rows.delete(name)
      }

      const wrong = drafts.flatMap((one) => names.filter((key) => one.draft.get(key) !== one.rows.get(key)))
      expect(wrong).toEqual([])
    })
  })
  await fc.assert(property, { numRuns: 30 })
})
