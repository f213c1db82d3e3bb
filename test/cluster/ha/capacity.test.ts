import { describe, expect, test } from 'vitest'
import type { CapacityFacts } from '../../../src/cluster/ha/capacity/facts.ts'
import { fitCard } from '../../../src/cluster/ha/capacity/fit-card.ts'
import { placeNewGuests, type WantedGuests } from '../../../src/cluster/ha/capacity/new-guests.ts'
import { judgeNodeLoss } from '../../../src/cluster/ha/capacity/node-loss.ts'
import { overviewCard } from '../../../src/cluster/ha/capacity/overview-card.ts'
import { capacityTexts } from '../../../src/cluster/ha/capacity/texts.ts'
import { sumNodeUsages } from '../../../src/cluster/ha/capacity/usage.ts'
import { GiB } from '../../../src/core/values/args.ts'
import type { Guest, Node, StorageOnNode } from '../../../src/proxmox/port.ts'
import { en } from '../../../src/text/en.ts'

function makeNode(name: string, usedGiB: number, totalGiB: number, more: Partial<Node> = {}): Node {
  return {
    name,
    status: 'online',
    cpus: 8,
    cpu: 0.25,
    uptime: 9,
    memory: usedGiB * GiB,
    maxMemory: totalGiB * GiB,
    ...more,
  }
}

function makeGuest(vmid: number, node: string, memoryGiB: number, more: Partial<Guest> = {}): Guest {
  const basics = { kind: 'qemu', status: 'running', template: false, cpus: 2, uptime: 9 } as const
  return {
    ...basics,
    vmid,
    name: `g${vmid}`,
    node,
    tags: [],
    maxMemory: memoryGiB * GiB,
    memory: memoryGiB * GiB,
    ...more,
  }
}

/** A storage of 1000 GiB, as each of the nodes lists it. */
function makeStorage(storage: string, type: string, freeGiB: number, nodes: readonly Node[]): StorageOnNode[] {
  const sizes = { used: (1000 - freeGiB) * GiB, total: 1000 * GiB }
  const shared = type !== 'lvmthin'
  return nodes.map(({ name }) => ({
    storage,
    node: name,
    type,
    status: 'available',
    shared,
    content: ['images'],
    ...sizes,
  }))
}

/** Guests with a `haState` are under HA. */
function makeFacts(nodes: Node[], guests: Guest[] = [], more: Partial<CapacityFacts> = {}): CapacityFacts {
  const model: CapacityFacts['model'] = {
    nodes: nodes.map((node) => ({ ...node, online: node.status !== 'offline' })),
    quorate: true,
    votes: [],
    disarmed: false,
    policy: 'conditional',
    affinities: { nodeAffinities: [], resourceAffinities: [] },
    guests: guests.map(({ vmid, name, node, status, maxMemory }) => {
      return {
        sid: `vm:${vmid}`,
        name,
        node,
        running: status !== 'stopped',
        memory: maxMemory,
        onBoot: false,
        startBlockers: [],
      }
    }),
    managed: guests
      .filter(({ haState }) => haState)
      .map(({ vmid, node }) => ({
        sid: `vm:${vmid}`,
        wanted: 'started',
        state: 'started',
        node,
        failback: true,
        maxRelocate: 1,
      })),
  }
  const storages = makeStorage('nas', 'nfs', 900, nodes)
  return { nodes, guests, storages, storageConfigs: [], closed: new Map(), zfsCaches: new Map(), model, ...more }
}

const want = (memoryGiB: number, more: Partial<WantedGuests> = {}): WantedGuests => ({
  count: 1,
  cores: 1,
  memoryBytes: memoryGiB * GiB,
  diskBytes: 100 * GiB,
  given: ['memory'],
  ...more,
})

const underHa = { haState: 'started' }
const renderContext = { strings: en, texts: capacityTexts.en }
const operator = { identity: 'web:ana', role: 'operator', language: 'en', tz: 'UTC' } as const
/** 14, 12 and 10 GiB are free. */
const nodes = [makeNode('a', 50, 64), makeNode('b', 20, 32), makeNode('c', 22, 32)]

describe('a new VM', () => {
  test('does not fit into free memory that is spread over nodes', () => {
    expect(placeNewGuests(makeFacts(nodes), want(16))).toMatchObject({
      verdict: 'does-not-fit',
      shortage: { of: 'memory', node: 'a', freeBytes: 14 * GiB },
    })
  })

  test('goes to the node with the most free memory, and the rest is counted for each node', () => {
    const fit = placeNewGuests(makeFacts(nodes), want(6, { count: 3 }))
    expect(fit.places.map(({ node }) => node)).toEqual(['a', 'b', 'c'])
    expect(fit.spareCount).toBe(2)
  })

  test('may overcommit cores, but cannot have more than a node', () => {
    const facts = makeFacts(nodes, [makeGuest(100, 'a', 1, { cpus: 8 })])
    expect(placeNewGuests(facts, want(1, { cores: 8, count: 5 })).verdict).toBe('fits')
    expect(placeNewGuests(facts, want(1, { cores: 9 })).shortage).toEqual({ of: 'cores', mostCores: 8 })
  })

  test.each([
    ['a shared storage once', makeStorage('nas', 'nfs', 250, nodes), 2],
    ['a local storage on each node', makeStorage('thin', 'lvmthin', 250, nodes), 6],
    [
      'two pools of one Ceph once',
      [...makeStorage('p1', 'rbd', 250, nodes), ...makeStorage('p2', 'rbd', 250, nodes)],
      2,
    ],
  ])('counts the space of %s', (_, storages, fittingCount) => {
    const fit = placeNewGuests(makeFacts(nodes, [], { storages }), want(1, { count: 9 }))
    expect(fit.places).toHaveLength(fittingCount)
    expect(fit.shortage).toMatchObject({ of: 'space', freeBytes: 50 * GiB })
  })

  test('gets no node that is offline or in maintenance, and a drained one last', () => {
    const closed = new Map([
      ['a', 'drained'],
      ['b', 'maintenance'],
    ] as const)
    const facts = makeFacts([...nodes, makeNode('d', 0, 64, { status: 'offline' })], [], { closed })
    expect(placeNewGuests(facts, want(8, { count: 3 })).places.map(({ node }) => node)).toEqual(['c', 'a'])
  })

  test('may fit on a node without statistics, or on a storage without them', () => {
    const withNewNode = makeFacts([...nodes, makeNode('d', 0, 0, { status: 'unknown' })])
    expect(placeNewGuests(withNewNode, want(16))).toMatchObject({ verdict: 'unknown', unmeasured: ['d'] })
    expect(judgeNodeLoss(withNewNode).verdict).toBe('unknown')

    const storages = makeStorage('nas', 'nfs', 900, nodes).map((entry) => ({ ...entry, status: 'unknown' as const }))
    expect(placeNewGuests(makeFacts(nodes, [], { storages }), want(1))).toMatchObject({
      verdict: 'unknown',
      unmeasured: ['nas'],
    })
  })

  test('can use up the reserve for a lost node', () => {
    const facts = makeFacts(nodes, [makeGuest(100, 'a', 11), makeGuest(101, 'a', 7)])
    expect(fitCard(facts, want(3), operator).title).toBe('Yes: a VM with 3 GiB of memory fits on a')
    expect(fitCard(facts, want(4), operator).title).toBe('Yes: a VM with 4 GiB of memory fits on a, but not if a fails')
  })

  test('is not blamed for a reserve that is missing today', () => {
    const { text } = fitCard(makeFacts(nodes, [makeGuest(100, 'a', 16)]), want(1), operator)
    expect(text).toContain('left for: g100. That is already so without new VMs.')
  })

  test('does not survive its node on a local disk', () => {
    const facts = makeFacts(nodes, [], { storages: makeStorage('thin', 'lvmthin', 250, nodes) })
    expect(fitCard(facts, want(1), operator).text).toContain('a new VM is down with its local disk')
  })
})

describe('with the largest node lost', () => {
  test('each of its guests must fit on one node', () => {
    const loss = judgeNodeLoss(makeFacts(nodes, [makeGuest(100, 'a', 16)]))
    expect(loss).toEqual({ verdict: 'no-room', node: 'a', names: ['g100'] })
  })

  test('stopped guests need no room', () => {
    const guests = [makeGuest(100, 'a', 12), makeGuest(101, 'a', 10), makeGuest(102, 'a', 30, { status: 'stopped' })]
    expect(judgeNodeLoss(makeFacts(nodes, guests))).toEqual({
      verdict: 'fits',
      node: 'a',
      guestCount: 2,
      manualCount: 2,
    })
  })

  test('HA can overfill a node although another has room', () => {
    const guests = [makeGuest(100, 'a', 11, underHa), makeGuest(101, 'b', 1, underHa)]
    expect(judgeNodeLoss(makeFacts(nodes, guests))).toEqual({
      verdict: 'overfills',
      node: 'a',
      target: 'c',
      missingBytes: GiB,
    })
  })

  test('a VM needs a node with its cores', () => {
    expect(judgeNodeLoss(makeFacts(nodes, [makeGuest(100, 'a', 1, { cpus: 16 })])).verdict).toBe('no-room')
  })

  test('one node has no successor, and two lose quorum', () => {
    expect(judgeNodeLoss(makeFacts(nodes.slice(0, 1))).verdict).toBe('only-node')
    expect(fitCard(makeFacts(nodes.slice(0, 1)), want(1), operator).state).toBe('ok')
    expect(judgeNodeLoss(makeFacts(nodes.slice(0, 2))).verdict).toBe('quorum-lost')
  })
})

describe('on nodes that ZFS has filled to 90 %', () => {
  const full = ['a', 'b', 'c'].map((name) => makeNode(name, 58, 64))
  const guests = full.map(({ name }, index) => makeGuest(100 + index, name, 20))
  const withCaches = (cache: number | 'unknown') =>
    makeFacts(full, guests, { zfsCaches: new Map(full.map(({ name }) => [name, cache])) })

  test.each([32 * GiB, 'unknown'] as const)('a cache of %s bytes makes a maybe of a no', (cache) => {
    const card = fitCard(withCaches(cache), want(16), operator)
    expect(card.title).toBe('Maybe: there is room for 1 VM with 16 GiB of memory only if ZFS gives up enough cache')
    expect(card.state).toBe('warning')
    expect(judgeNodeLoss(withCaches(cache))).toEqual({ verdict: 'needs-cache', node: 'a' })
  })

  test('what exceeds the cache too does not fit', () => {
    expect(placeNewGuests(withCaches(4 * GiB), want(16)).verdict).toBe('does-not-fit')
    expect(placeNewGuests(withCaches('unknown'), want(45)).verdict).toBe('does-not-fit')
    expect(judgeNodeLoss(withCaches(4 * GiB)).verdict).toBe('no-room')
  })

  test('the number of further VMs is only the least one', () => {
    expect(fitCard(withCaches(32 * GiB), want(4), operator).text).toContain('room for at least 2 more')
    expect(fitCard(withCaches(0), want(4), operator).text).toContain('room for 2 more')
  })

  test('the overview warns only if a node is full without the cache', () => {
    const stateWith = (cache: number) => overviewCard({ ...withCaches(cache), guests: [] }, 'main', renderContext).state
    expect([stateWith(32 * GiB), stateWith(0)]).toEqual(['ok', 'warning'])
  })
})

describe('the overview', () => {
  test("measures a guest's growth on the host, and none above its limit", () => {
    const guests = [
      makeGuest(100, 'a', 8, { memory: GiB, hostMemory: 5 * GiB }),
      makeGuest(101, 'a', 8, { memory: 9 * GiB }),
    ]
    expect(sumNodeUsages({ nodes, guests })[0]?.growthBytes).toBe(3 * GiB)
  })

  test('warns of what may take the free memory, and names the cache of ZFS', () => {
    const guests = [makeGuest(100, 'b', 20, { memory: 2 * GiB }), makeGuest(101, 'c', 11, { status: 'stopped' })]
    const card = overviewCard(makeFacts(nodes, guests, { zfsCaches: new Map([['a', 6 * GiB]]) }), 'main', renderContext)
    const values = card.fields?.map(({ value }) => value).join('\n')

    expect(values).toContain('it would run out on: b.')
    expect(values).toContain(
      'Not counted: 1 guest with 11 GiB. Starting them all needs more memory than is free on: c.',
    )
    expect(values).toContain('Counted as used: 6 GiB on a.')
  })

  test('stays short with 32 nodes and 10,000 guests under HA', () => {
    const many = Array.from({ length: 32 }, (_, index) => makeNode(`n${index}`, 400, 512))
    const guests = Array.from({ length: 10_000 }, (_, index) => makeGuest(100 + index, `n${index % 32}`, 1, underHa))
    const card = { state: 'info' as const, ...overviewCard(makeFacts(many, guests), 'main', renderContext) }

    expect(card.title).toBe('main uses 78 % of its memory; there is enough even without n0')
    expect(card.text).toMatch(/\b6\b.*\b32\b/)
    expect(card.table?.rows).toHaveLength(6)
  })
})
