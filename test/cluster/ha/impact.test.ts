import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import type { StartBlocker } from '../../../src/cluster/guests/start-blockers.ts'
import { parseNodes, toAffinities } from '../../../src/cluster/ha/affinity.ts'
import type { ClusterModel, ModelGuest } from '../../../src/cluster/ha/cluster-model.ts'
import { type LossKind, type Prediction, predictNodeLoss } from '../../../src/cluster/ha/prediction/impact.ts'
import type { ShutdownPolicy } from '../../../src/proxmox/port.ts'
import { commandsOf } from './scenario.ts'
import { momentsOf, scenarios, type TimestampPart } from './timelines.ts'

interface Told {
  t: number
  kind: string
  sid?: string
  to?: string
  node?: string
  policy?: string
}

const folder = new URL('../../recordings/ha-timelines/', import.meta.url)
const eventsOf = (scenario: string): Told[] =>
  JSON.parse(gunzipSync(readFileSync(new URL(`${scenario}/events.json.gz`, folder))).toString())

/** What `impact` would have read at that moment; memory and disks are in no recording. */
function siteAt(at: TimestampPart, policy: ShutdownPolicy): ClusterModel {
  const { manager, resources } = at
  const rules = at.rules.filter(({ errors }) => Object.keys(errors).length === 0)
  const names = Object.keys(at.nodes)
  return {
    nodes: names.map((name) => ({ name, online: at.nodes[name] === 'online', memory: 0, maxMemory: 0 })),
    quorate: manager.quorate,
    votes: [],
    disarmed: manager.disarm !== undefined,
    policy,
    affinities: toAffinities({ rules, managed: resources }),
    ...(manager.master ? { master: manager.master } : {}),
    guests: Object.entries(at.guests).map(([sid, { node, status }]) => ({
      sid,
      name: sid,
      node,
      running: status === 'started',
      memory: 0,
      onBoot: false,
      startBlockers: [],
    })),
    managed: resources.map(({ sid, state, failback, maxRelocate }) => {
      const service = manager.services[sid]
      return {
        sid,
        wanted: state,
        failback,
        maxRelocate,
        ...(service ? { node: service.node ?? '', state: service.state } : {}),
      }
    }),
  }
}

function lossOf([what, node, how]: readonly string[]): { node: string; kind: LossKind } | undefined {
  if (node === undefined) return undefined
  if (what === 'shutdown' || what === 'reboot') return { node, kind: what }
  return (what === 'power' || what === 'network') && how === 'off' ? { node, kind: what } : undefined
}

interface Case {
  scenario: string
  loss: string
  sid: string
  predicted: string
  recorded: string
}

/**
 * Every guest under HA on every node that a scenario takes away by itself: predicted, and what happened until somebody
 * meddled.
 */
function casesOf(scenario: string): Case[] {
  const events = eventsOf(scenario)
  const moments = momentsOf(scenario)
  const told = events.find(({ kind }) => kind === 'node_shutdown_policy')
  const policy = (told?.policy ?? 'conditional') as ShutdownPolicy
  const commands = commandsOf(scenario)
  const losses = commands.flatMap(({ t, words }) => ({ t, loss: lossOf(words) }))
  return losses.flatMap(({ t, loss }) => {
    const at = moments.findLast((moment) => moment !== undefined && moment.t < t)
    const isAlone = losses.filter((other) => other.loss && other.t === t).length === 1
    if (!loss || !at || !isAlone || at.nodes[loss.node] !== 'online') return []
    const model = siteAt(at, policy)
    return predictNodeLoss(model, loss)
      .predictions.filter(({ sid }) => model.managed.some((one) => one.sid === sid))
      .map(({ sid, outcome, to }) => {
        const meddled = commands.find(
          ({ t: then, words: [, subject, how] }) =>
            then > t && (subject === sid || (subject === loss.node && how === 'on')),
        )
        const until = meddled?.t ?? Number.POSITIVE_INFINITY
        const went = events.find(
          (event) =>
            event.sid === sid && event.t > t && event.t < until && /^service_(recovered|moved)$/.test(event.kind),
        )
        const predicted = outcome === 'down' || outcome === 'waits' ? 'stays' : (to ?? 'stays')
        return { scenario, loss: `${loss.kind} ${loss.node}`, sid, predicted, recorded: went?.to ?? 'stays' }
      })
  })
}

/** Where the prediction was wrong, and why. */
const explained: Readonly<Record<string, string>> = {
  'test-shutdown-policy1 vm:103': 'the node was back within its 60 s, as the reason restarts-if-quick says it may be',
}

test('guests are predicted on the nodes to which Proxmox moved them in its recorded scenarios', () => {
  const cases = scenarios.flatMap(casesOf)
  const missed = cases.filter(({ predicted, recorded }) => predicted !== recorded)
  expect(cases.length).toBeGreaterThanOrEqual(40)
  expect(cases.filter(({ recorded }) => recorded !== 'stays').length).toBeGreaterThanOrEqual(25)
  expect(missed.map(({ scenario, sid }) => `${scenario} ${sid}`)).toEqual(Object.keys(explained))
  expect(missed.length / cases.length).toBeLessThanOrEqual(0.05)
})

const GiB = 1024 ** 3
const nodes = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, online: true, memory: 2 * GiB, maxMemory: 16 * GiB }))
const guest = (sid: string, more: Partial<ModelGuest> = {}): ModelGuest => ({
  sid,
  name: sid,
  node: 'pve1',
  running: true,
  memory: GiB,
  onBoot: false,
  startBlockers: [],
  ...more,
})
const under = (sid: string, more: Partial<ClusterModel['managed'][number]> = {}) => ({
  sid,
  wanted: 'started',
  failback: true,
  maxRelocate: 1,
  node: 'pve1',
  state: 'started',
  ...more,
})
const grupoHA = {
  name: 'grupoHA',
  nodes: parseNodes('pve1:3 pve2:2 pve3:1')!,
  strict: false,
  sids: ['vm:100'],
  disabled: false,
  avoidsNodes: false,
  unknownKeys: [],
}
const site = (more: Partial<ClusterModel> = {}): ClusterModel => ({
  nodes,
  quorate: true,
  votes: nodes.map(({ name }) => ({ name, votes: 1 })),
  master: 'pve2',
  disarmed: false,
  policy: 'conditional',
  affinities: { nodeAffinities: [grupoHA], resourceAffinities: [] },
  guests: [guest('vm:100')],
  managed: [under('vm:100')],
  ...more,
})
const hindered = (code: StartBlocker['code'], on: string): StartBlocker => ({
  code,
  values: { key: 'scsi0', storage: 'x', nodes: on },
})

test.each<[string, Partial<ClusterModel>, LossKind, Partial<Prediction>]>([
  [
    'the seed: next in the hierarchy, and home again',
    {},
    'shutdown',
    { outcome: 'moves', to: 'pve2', home: 'pve1', code: 'recovered-preferred' },
  ],
  ['policy migrate: live', { policy: 'migrate' }, 'shutdown', { outcome: 'migrates', to: 'pve2' }],
  [
    'a container restarts elsewhere',
    { guests: [guest('ct:100')], managed: [under('ct:100')] },
    'migrate',
    { outcome: 'relocates', to: 'pve2' },
  ],
  ['reboot under conditional moves nothing', {}, 'reboot', { outcome: 'waits', code: 'frozen' }],
  ['policy freeze', { policy: 'freeze' }, 'shutdown', { outcome: 'waits', code: 'frozen' }],
  ['but a crash asks no policy', { policy: 'freeze' }, 'power', { outcome: 'moves', to: 'pve2' }],
  ['failback off', { managed: [under('vm:100', { failback: false })] }, 'power', { outcome: 'moves', to: 'pve2' }],
  ['not under HA', { managed: [] }, 'power', { outcome: 'down', code: 'not-ha' }],
  [
    'not under HA, started with its node',
    { managed: [], guests: [guest('vm:100', { onBoot: true })] },
    'shutdown',
    { outcome: 'waits', code: 'not-ha-boots' },
  ],
  [
    'off before',
    { managed: [], guests: [guest('vm:100', { running: false })] },
    'power',
    { outcome: 'off', code: 'is-off' },
  ],
  ['ignored', { managed: [under('vm:100', { wanted: 'ignored' })] }, 'power', { outcome: 'down', code: 'ignored' }],
  ['in error', { managed: [under('vm:100', { state: 'error' })] }, 'power', { outcome: 'down', code: 'in-error' }],
  ['disarmed', { disarmed: true }, 'power', { outcome: 'down', code: 'disarmed' }],
  [
    'listed on the node, while the manager has it on another',
    { managed: [under('vm:100', { node: 'pve2', state: 'migrate' })] },
    'power',
    { outcome: 'unknown', code: 'is-moving' },
  ],
  [
    'started by hand under a disarmed HA',
    { disarmed: true, managed: [under('vm:100', { wanted: 'stopped' })] },
    'power',
    { outcome: 'down', code: 'disarmed' },
  ],
  [
    'not taken yet',
    { managed: [{ sid: 'vm:100', wanted: 'started', failback: true, maxRelocate: 1 }] },
    'power',
    { outcome: 'down', code: 'not-taken' },
  ],
  [
    'strict',
    {
      affinities: {
        nodeAffinities: [{ ...grupoHA, strict: true, nodes: parseNodes('pve1')! }],
        resourceAffinities: [],
      },
    },
    'power',
    { outcome: 'waits', code: 'strict' },
  ],
  [
    'kept from every node',
    {
      affinities: {
        nodeAffinities: [],
        resourceAffinities: [
          { name: 'b', kind: 'apart', sids: ['vm:100', 'vm:101', 'vm:102'], disabled: false, unknownKeys: [] },
        ],
      },
      managed: [under('vm:100'), under('vm:101', { node: 'pve2' }), under('vm:102', { node: 'pve3' })],
    },
    'power',
    { outcome: 'waits', code: 'apart' },
  ],
  [
    'a disk of its own node',
    { guests: [guest('vm:100', { startBlockers: [hindered('ha-local-disk', '')] })] },
    'power',
    { outcome: 'down', code: 'local-disk' },
  ],
  [
    'an ISO that the preferred node lacks: HA tries no lower priority',
    { guests: [guest('vm:100', { startBlockers: [hindered('ha-cdrom', 'pve2')] })] },
    'power',
    { outcome: 'down', to: 'pve2', code: 'cdrom' },
  ],
  [
    'an ISO that one of two equal nodes lacks: tried there, then the next',
    {
      affinities: { nodeAffinities: [], resourceAffinities: [] },
      guests: [guest('vm:100', { startBlockers: [hindered('ha-cdrom', 'pve2')] })],
    },
    'power',
    { outcome: 'moves', to: 'pve3', code: 'after-failed-start' },
  ],
  [
    'and no second try where none is allowed',
    {
      affinities: { nodeAffinities: [], resourceAffinities: [] },
      guests: [guest('vm:100', { startBlockers: [hindered('ha-cdrom', 'pve2')] })],
      managed: [under('vm:100', { maxRelocate: 0 })],
    },
    'power',
    { outcome: 'down', code: 'cdrom' },
  ],
  [
    'passed-through hardware',
    { guests: [guest('vm:100', { startBlockers: [hindered('ha-passthrough', '')] })] },
    'power',
    { outcome: 'down', code: 'passthrough' },
  ],
  [
    'no memory for it',
    { guests: [guest('vm:100', { memory: 15 * GiB })] },
    'power',
    { outcome: 'moves', to: 'pve2', tight: true },
  ],
  [
    'two nodes, one vote each',
    { nodes: nodes.slice(0, 2), votes: nodes.slice(0, 2).map(({ name }) => ({ name, votes: 1 })) },
    'power',
    { outcome: 'down', code: 'no-quorum' },
  ],
  [
    'two nodes and a QDevice',
    {
      nodes: nodes.slice(0, 2),
      votes: nodes.slice(0, 2).map(({ name }) => ({ name, votes: 1 })),
      qdevice: { votes: 1, isConnected: true },
    },
    'power',
    { outcome: 'moves', to: 'pve2' },
  ],
])('%s', (_, more, kind, prediction) => {
  expect(predictNodeLoss(site(more), { node: 'pve1', kind }).predictions[0]).toMatchObject(prediction)
})

test('votes, memory and time', () => {
  const { before, after, memory, down, isMaster } = predictNodeLoss(site({ master: 'pve1' }), {
    node: 'pve1',
    kind: 'power',
  })
  expect(before).toMatchObject({ expected: 3, present: 3, margin: 1 })
  expect(after).toMatchObject({ present: 2, needed: 2, margin: 0, quorate: true, offline: ['pve1'] })
  expect(memory).toEqual([
    { node: 'pve2', before: 2 * GiB, after: 3 * GiB, max: 16 * GiB },
    { node: 'pve3', before: 2 * GiB, after: 2 * GiB, max: 16 * GiB },
  ])
  expect(isMaster).toBe(true)
  expect(down.from).toBeGreaterThan(predictNodeLoss(site(), { node: 'pve1', kind: 'power' }).down.from)
})
