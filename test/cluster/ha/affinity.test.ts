/** The model of HA's groups and rules: how nodes are parsed, changes are applied and conflicts are found. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { HaSnapshot } from '../../../src/cluster/guests/ha-state.ts'
import {
  type Affinities,
  effectsOfMove,
  formatRankedNodes,
  listCompanions,
  type NodeAffinity,
  parseNodes,
  preferredNodes,
  type ResourceAffinity,
  toAffinities,
} from '../../../src/cluster/ha/affinity.ts'
import { applyChanges, type HaChange, withoutUnchanged } from '../../../src/cluster/ha/changes.ts'
import { planChanges } from '../../../src/cluster/ha/config-plan.ts'
import { conflictsWith, findConflicts } from '../../../src/cluster/ha/conflicts.ts'
import { shellCommand } from '../../../src/cluster/ha/describe-changes.ts'
import { joinNodeAffinity, leaveRules } from '../../../src/cluster/ha/rule-members.ts'
import { listWarningTexts } from '../../../src/core/command.ts'
import { en } from '../../../src/text/en.ts'
import { momentsOf, scenarios } from './timelines.ts'

const nodes = ['pve1', 'pve2', 'pve3']
const nodeAffinity = (name: string, order: string, sids: string[], more: Partial<NodeAffinity> = {}): NodeAffinity => ({
  name,
  nodes: parseNodes(order) ?? [],
  strict: false,
  sids,
  disabled: false,
  avoidsNodes: false,
  unknownKeys: [],
  ...more,
})
const resourceAffinity = (name: string, kind: ResourceAffinity['kind'], ...sids: string[]): ResourceAffinity => ({
  name,
  kind,
  sids,
  disabled: false,
  unknownKeys: [],
})
const world = (nodeAffinities: NodeAffinity[], resourceAffinities: ResourceAffinity[] = []): Affinities => ({
  nodeAffinities,
  resourceAffinities,
})

describe('nodes with priorities', () => {
  test.each([
    ['pve1:3 pve2:2 pve3:1', 'pve1:3,pve2:2,pve3:1'],
    ['pve3,pve1:5', 'pve1:5,pve3'],
    ['  a-1:1000 ', 'a-1:1000'],
  ])('%s', (typed, text) => expect(formatRankedNodes(parseNodes(typed)!)).toBe(text))

  test.each(['', ' , ', 'pve1:3 pve1', 'pve1:high', 'pve1:1001', 'pve_1', '-a', 'pve1:'])('"%s" is none', (typed) =>
    expect(parseNodes(typed)).toBeUndefined(),
  )

  test('a written list is read as the same list', async () => {
    const order = fc.uniqueArray(
      fc.record({ node: fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/), priority: fc.nat(1000) }),
      {
        selector: ({ node }) => node,
        minLength: 1,
        maxLength: 8,
      },
    )
    await fc.assert(
      fc.property(order, (ranks) => {
        const text = formatRankedNodes(ranks)
        expect(formatRankedNodes(parseNodes(text)!)).toBe(text)
      }),
    )
  })
})

describe('conflicts of a rule are found before the call', () => {
  const managed = ['vm:1', 'vm:2', 'vm:3', 'vm:4']
  const codes = (affinities: Affinities) =>
    findConflicts(affinities, { nodes, managed, mayBeEmpty: false }).map(({ code }) => code)

  test.each<[string, Affinities, string[]]>([
    [
      'nothing',
      world([nodeAffinity('a', 'pve1:2 pve2:1', ['vm:1'])], [resourceAffinity('t', 'together', 'vm:2', 'vm:3')]),
      [],
    ],
    ['no node', world([nodeAffinity('a', '', ['vm:1'])]), ['ha-no-nodes']],
    ['no guest', world([nodeAffinity('a', 'pve1', [])]), ['ha-no-guests']],
    ['a node that is not there', world([nodeAffinity('a', 'pve9', ['vm:1'])]), ['ha-unknown-node']],
    ['a guest that is not under HA', world([nodeAffinity('a', 'pve1', ['vm:9'])]), ['ha-not-managed']],
    ['one guest alone together', world([], [resourceAffinity('t', 'together', 'vm:1')]), ['ha-needs-two']],
    [
      'a guest with two preferences',
      world([nodeAffinity('a', 'pve1', ['vm:1']), nodeAffinity('b', 'pve2', ['vm:1'])]),
      ['ha-two-preferences'],
    ],
    [
      'together and apart',
      world([], [resourceAffinity('t', 'together', 'vm:1', 'vm:2'), resourceAffinity('x', 'apart', 'vm:1', 'vm:2')]),
      ['ha-together-and-apart'],
    ],
    [
      'together over a third, and apart',
      world(
        [],
        [
          resourceAffinity('t', 'together', 'vm:1', 'vm:2'),
          resourceAffinity('u', 'together', 'vm:2', 'vm:3'),
          resourceAffinity('x', 'apart', 'vm:1', 'vm:3'),
        ],
      ),
      ['ha-together-and-apart'],
    ],
    ['more apart than nodes', world([], [resourceAffinity('x', 'apart', ...managed)]), ['ha-apart-too-many']],
    [
      'apart, and only one node for two of them',
      world(
        [nodeAffinity('a', 'pve1', ['vm:1', 'vm:2'], { strict: true })],
        [resourceAffinity('x', 'apart', 'vm:1', 'vm:2')],
      ),
      ['ha-apart-no-room'],
    ],
    [
      'together, and preferences that never meet',
      world(
        [nodeAffinity('a', 'pve1', ['vm:1']), nodeAffinity('b', 'pve2', ['vm:2'])],
        [resourceAffinity('t', 'together', 'vm:1', 'vm:2')],
      ),
      ['ha-no-common-node'],
    ],
    [
      'a bond over a preference of several ranks',
      world([nodeAffinity('a', 'pve1:2 pve2:1', ['vm:1'])], [resourceAffinity('x', 'apart', 'vm:1', 'vm:2')]),
      ['ha-several-priorities'],
    ],
    [
      'what is switched off counts for nothing',
      world([nodeAffinity('a', 'pve1', ['vm:1'], { disabled: true }), nodeAffinity('b', 'pve2', ['vm:1'])]),
      [],
    ],
  ])('%s', (_, affinities, expected) => expect(codes(affinities)).toEqual(expected))

  test('the recorded rules that Proxmox called infeasible have a conflict, and no others', () => {
    let rules = 0
    for (const scenario of scenarios) {
      const last = momentsOf(scenario).findLast((at) => at && Object.keys(at.manager.nodes).length > 0)
      if (!last) continue
      const affinities = toAffinities({ rules: last.rules, managed: last.resources })
      const site = { nodes: Object.keys(last.nodes), managed: last.resources.map(({ sid }) => sid), mayBeEmpty: false }
      const conflicts = findConflicts(affinities, site)
      for (const { rule, errors, disabled } of last.rules) {
        if (disabled) continue
        rules += 1
        const wrong = Object.keys(errors).length > 0
        if (wrong) expect(conflictsWith(conflicts, rule), `${scenario} ${rule}`).not.toEqual([])
        else
          expect(
            conflictsWith(conflicts, rule).filter((one) => one.rule === rule),
            `${scenario} ${rule}`,
          ).toEqual([])
      }
    }
    expect(rules).toBeGreaterThan(20)
  })
})

describe('the effects of moving a guest', () => {
  const affinities = world(
    [nodeAffinity('only', 'pve1 pve2', ['vm:2'], { strict: true })],
    [resourceAffinity('t', 'together', 'vm:1', 'vm:2'), resourceAffinity('x', 'apart', 'vm:2', 'vm:3')],
  )
  const places = { 'vm:1': 'pve1', 'vm:2': 'pve1', 'vm:3': 'pve2' }

  test('guests that move with it, and one that blocks them', () =>
    expect(effectsOfMove(affinities, 'vm:1', 'pve2', places)).toEqual({
      along: ['vm:2'],
      blocking: [{ sid: 'vm:3', rule: 'x' }],
      barred: [],
    }))

  test('a strict node affinity of a guest that moves with it', () =>
    expect(effectsOfMove(affinities, 'vm:1', 'pve3', places)).toMatchObject({
      blocking: [],
      barred: [{ sid: 'vm:2', rule: 'only' }],
    }))

  test('guests that share a together rule are companions, and companions are mutual', async () => {
    const sids = fc.uniqueArray(
      fc.integer({ min: 1, max: 9 }).map((id) => `vm:${id}`),
      { minLength: 2, maxLength: 4 },
    )
    await fc.assert(
      fc.property(fc.array(sids, { maxLength: 5 }), (groups) => {
        const resourceAffinities = groups.map((members, i) => resourceAffinity(`t${i}`, 'together', ...members))
        for (const one of groups.flat()) {
          const all = listCompanions(world([], resourceAffinities), one)
          expect(all).toEqual(expect.arrayContaining(groups.filter((members) => members.includes(one)).flat()))
          for (const other of all) expect(listCompanions(world([], resourceAffinities), other)).toContain(one)
        }
      }),
    )
  })

  test('as in Proxmox, a rule that bridges two sets of companions joins only the first', () => {
    const pairs = [
      ['vm:1', 'vm:4'],
      ['vm:2', 'vm:3'],
      ['vm:3', 'vm:4'],
    ]
    const rules = world(
      [],
      pairs.map((pair, i) => resourceAffinity(`t${i}`, 'together', ...pair)),
    )
    expect(listCompanions(rules, 'vm:1')).toEqual(['vm:1', 'vm:3', 'vm:4'])
    expect(listCompanions(rules, 'vm:2')).toEqual(['vm:2', 'vm:3'])
  })

  test('the preferred node is the online one with the highest priority; with a strict rule there may be none', () => {
    const ranked = world([nodeAffinity('a', 'pve1:3 pve2:2', ['vm:1'])])
    expect(preferredNodes(ranked, 'vm:1', nodes)).toEqual(['pve1'])
    expect(preferredNodes(ranked, 'vm:1', ['pve2', 'pve3'])).toEqual(['pve2'])
    expect(preferredNodes(ranked, 'vm:1', ['pve3'])).toEqual(['pve3'])
    expect(preferredNodes(world([nodeAffinity('a', 'pve1', ['vm:1'], { strict: true })]), 'vm:1', ['pve3'])).toEqual([])
  })
})

describe('changes', () => {
  const pair = {
    rule: 'pair',
    type: 'resource-affinity' as const,
    resources: ['vm:1', 'vm:2'],
    nodes: [],
    strict: false,
    affinity: 'positive' as const,
    unknownKeys: [],
  }
  const home = {
    rule: 'home',
    type: 'node-affinity' as const,
    resources: ['vm:1'],
    nodes: parseNodes('pve1:2 pve2:1')!,
    strict: false,
    unknownKeys: [],
  }

  test('rules with too few guests left are deleted', () =>
    expect(leaveRules([pair, home], ['vm:1'], () => true)).toMatchObject([
      { id: 'pair', to: null },
      { id: 'home', to: null },
    ]))

  test('a guest changes to another node affinity, and a draft becomes a rule', () => {
    const drafts = [{ name: 'later', nodes: parseNodes('pve3')!, strict: true }]
    expect(joinNodeAffinity({ rules: [home] }, drafts, ['vm:1'], 'later')).toMatchObject([
      { id: 'home', to: null },
      { id: 'later', was: null, to: { sids: ['vm:1'], strict: true } },
    ])
    expect(joinNodeAffinity({ rules: [home] }, drafts, ['vm:2'], 'home')).toMatchObject([
      { id: 'home', to: { sids: ['vm:1', 'vm:2'] } },
    ])
    expect(() => joinNodeAffinity({ rules: [home] }, drafts, ['vm:1'], 'nothing')).toThrow('ha-no-rule')
    expect(joinNodeAffinity({ rules: [home] }, drafts, ['vm:1'], undefined)).toMatchObject([{ id: 'home', to: null }])
  })

  test('changes without effect are left out, and the others are applied to find conflicts', () => {
    const settings = { state: 'started' as const, maxRestart: 1, maxRelocate: 1, group: 'a' }
    const to = { maxRelocate: 1, maxRestart: 1, group: 'b', state: 'started' as const }
    const move: HaChange = { what: 'resource', id: 'vm:1', was: settings, to }
    expect(withoutUnchanged([move, { ...move, to: { ...settings } }])).toEqual([move])
    const groups = ['a', 'b'].map((group) => ({ group, nodes: [{ node: 'pve1', priority: 0 }], restricted: false }))
    const future = applyChanges({ groups, managed: [{ sid: 'vm:1', group: 'a' }] }, [move])
    expect(future.affinities.nodeAffinities.map(({ name, sids }) => [name, sids])).toEqual([
      ['a', []],
      ['b', ['vm:1']],
    ])
  })

  test.each<[HaChange, string]>([
    [
      {
        what: 'resource',
        id: 'vm:1',
        was: null,
        to: { state: 'started', maxRestart: 1, maxRelocate: 2, comment: "it's mine" },
      },
      "ha-manager add vm:1 --state started --max_restart 1 --max_relocate 2 --comment 'it'\\''s mine'",
    ],
    [
      {
        what: 'resource',
        id: 'vm:1',
        was: { state: 'started', maxRestart: 1, maxRelocate: 1, group: 'a' },
        to: { state: 'disabled', maxRestart: 1, maxRelocate: 1 },
      },
      'ha-manager set vm:1 --state disabled --delete group',
    ],
    [
      { what: 'rule', id: 'x', was: null, to: { kind: 'apart', sids: ['vm:1', 'vm:2'], nodes: [], strict: false } },
      'ha-manager rules add resource-affinity x --resources vm:1,vm:2 --affinity negative',
    ],
    [
      { what: 'group', id: 'g', was: null, to: { nodes: parseNodes('pve1:2')!, strict: true, nofailback: false } },
      'ha-manager groupadd g --nodes pve1:2 --restricted 1',
    ],
  ])('%# by hand', (change, line) => expect(shellCommand(change)).toBe(line))
})

test('a new rule that makes HA restart a running container needs a confirmation; a VM migrates live', () => {
  const guest = (vmid: number, kind: 'qemu' | 'lxc', status = 'running') => ({ vmid, kind, status, node: 'pve2' })
  const riskFor = (sid: string, guests: { status: string }[]) => {
    const online = nodes.map((name) => ({ name, status: 'online' }))
    const managed = [{ sid, state: guests[0]!.status === 'running' ? 'started' : 'stopped' }]
    const snapshot = { nodes: online, guests, managed, rules: [], entries: [] } as unknown as HaSnapshot
    const to = { kind: 'prefer' as const, sids: [sid], nodes: parseNodes('pve1:2')!, strict: false }
    const plan = planChanges(snapshot, [{ what: 'rule', id: 'first', was: null, to }], en, [])
    return [plan.risk, ...listWarningTexts(plan)]
  }
  const migration = expect.stringMatching(/^HA migrates .*pve1/)
  expect(riskFor('ct:1', [guest(1, 'lxc')])).toEqual(['endangers', expect.stringContaining('ct:1'), migration])
  expect(riskFor('ct:1', [guest(1, 'lxc', 'stopped')])).toEqual([undefined])
  expect(riskFor('vm:1', [guest(1, 'qemu')])).toEqual([undefined, migration])
})
