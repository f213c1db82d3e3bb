import { describe, expect, test } from 'vitest'
import type { ClusterEvent, EventKind, Severity } from '../../../src/core/cluster-events.ts'
import { applyAction } from '../../../src/features/incidents/actions.ts'
import type { ObservedGuest } from '../../../src/features/incidents/affected.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import type { Incident, PersonAction } from '../../../src/features/incidents/incidents.ts'
import { type Observation, refreshIncident } from '../../../src/features/incidents/refresh-incident.ts'
import { type Severities, severityOf } from '../../../src/features/watch/severity.ts'

const began = Date.parse('2026-01-01T00:00:00Z')
const at = (seconds: number) => new Date(began + seconds * 1000).toISOString()
type Reported = [EventKind, Partial<ClusterEvent>]

const guest = (vmid: number, more: Partial<ObservedGuest> = {}): ObservedGuest => ({
  guest: `vm:${vmid}`,
  name: `web${vmid}`,
  node: 'pve1',
  running: true,
  haState: 'started',
  ...more,
})

/** The incidents of one cluster. Times are seconds since the beginning, on Proxmox's clock and on ours. */
class Cluster {
  all: Incident[] = []
  guests: ObservedGuest[] = [guest(100), guest(101, { haState: undefined })]
  severities: Severities = {}
  #count = 0

  /** Applies events: `events(60, ['node.fencing', { node: 'pve1' }])`. */
  events(seconds: number, ...events: Reported[]): this {
    const reported = events.map(([kind, more]): ClusterEvent => {
      const key = `${kind} ${++this.#count}`
      const severity = more.severity ?? severityOf({ kind, ...more })
      return { kind, cluster: 'main', key, severity, at: at(seconds), ...more }
    })
    const { severities, guests } = this
    const makeId = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('hex').slice(-8)
    const now = began + seconds * 1000
    return this.#store(applyEvents(this.all, reported, { now, severities, guests, makeId }))
  }

  /** Applies what changes without an event. */
  refresh(seconds: number, seen: Partial<Observation> = {}): this {
    const observation = { now: began + seconds * 1000, seenAt: at(seconds), ...seen }
    return this.#store(this.all.map((one) => refreshIncident(one, observation)))
  }

  /** Applies what a person does to the only incident. */
  act(seconds: number, action: PersonAction) {
    const samePerson = (a: string, b: string) => a.slice(-3) === b.slice(-3)
    const result = applyAction(this.only, action, { now: began + seconds * 1000, samePerson })
    if (result.done) this.#store([result.incident])
    return result
  }

  #store(changed: readonly Incident[]): this {
    const ids = new Set(changed.map(({ id }) => id))
    this.all = [...this.all.filter(({ id }) => !ids.has(id)), ...changed]
    return this
  }

  get incidents(): Incident[] {
    return this.all.filter(({ isNotice }) => !isNotice)
  }

  get only(): Incident {
    expect(this.incidents).toHaveLength(1)
    return this.incidents[0]!
  }
}

const lost = (more: Partial<ClusterEvent> = {}): Reported => ['node.lost', { node: 'pve1', ...more }]
const kinds = ({ timeline }: Incident) => timeline.map(({ event, act: done }) => event?.kind ?? done?.kind)

describe('a failed node', () => {
  const failover = () =>
    new Cluster()
      .events(0, lost())
      .events(60, ['node.fencing', { node: 'pve1' }])
      .events(
        120,
        ['node.fenced', { node: 'pve1' }],
        ['guest.recovered', { guest: 'vm:100', from: 'pve1', to: 'pve2' }],
      )
      .events(124, ['guest.running', { guest: 'vm:100', node: 'pve2', downSeconds: 124, uncertaintySeconds: 2 }])

  test('all events that follow belong to one incident, which lists the guests that ran on the node', () => {
    const { only } = failover()
    expect(kinds(only)).toEqual(['node.lost', 'node.fencing', 'node.fenced', 'guest.recovered', 'guest.running'])
    expect(only).toMatchObject({ subject: 'node pve1', state: 'open', severity: 'critical', alerts: 1, node: 'pve1' })
    expect(only.affected).toMatchObject([
      { guest: 'vm:101', state: 'down' },
      { guest: 'vm:100', name: 'web100', state: 'running', from: 'pve1', node: 'pve2', downSeconds: 124 },
    ])
  })

  test('escalation counts from now after the clock was set back, and that is no new alert', () => {
    const { only } = new Cluster().events(0, lost()).refresh(-3600).refresh(-3500)
    expect(only).toMatchObject({ alertedAt: at(-3600), alerts: 1 })
  })

  /** Also the VM that HA does not manage runs again. */
  const started = { guests: [guest(100, { node: 'pve2' }), guest(101, { haState: undefined, uptime: 60 })] }

  test('it is resolved when the node is online and every guest runs again, also those that HA does not manage', () => {
    const cluster = failover().events(400, ['node.back', { node: 'pve1' }])
    expect(cluster.refresh(520).only.state).toBe('open')
    cluster.refresh(525, started)
    expect(cluster.only).toMatchObject({
      state: 'resolved',
      affected: [{ guest: 'vm:101', downSeconds: 465 }, { guest: 'vm:100' }],
    })
  })

  test('it is resolved when its guests have failed back', () => {
    const cluster = failover().events(400, ['node.back', { node: 'pve1' }])
    cluster.refresh(430, started)
    expect(cluster.only.state).toBe('open')
    cluster.events(430, ['guest.moved', { guest: 'vm:100', from: 'pve2', to: 'pve1' }])
    expect(cluster.only).toMatchObject({ state: 'resolved', resolved: { at: at(430) } })
    expect(cluster.only.resolved!.by).toBeUndefined()
    expect(kinds(cluster.only).slice(-2)).toEqual(['guest.moved', 'recovered'])
  })

  test('it stays open for two minutes while guests may still fail back', () => {
    const cluster = failover().events(400, ['node.back', { node: 'pve1' }])
    expect(cluster.refresh(500, started).only.state).toBe('open')
    expect(cluster.refresh(521, started).only.state).toBe('resolved')
    cluster.events(600, ['guest.moved', { guest: 'vm:100', from: 'pve2', to: 'pve1' }])
    expect(kinds(cluster.only).at(-1)).toBe('guest.moved')
    expect(cluster.only).toMatchObject({ state: 'resolved', alerts: 1 })
  })

  test('missing data never resolves it', () => {
    const cluster = failover().events(400, ['node.back', { node: 'pve1' }])
    cluster.refresh(4000, { seenAt: undefined })
    cluster.refresh(8000, { staleSince: at(450) })
    expect(cluster.only).toMatchObject({ state: 'open', staleSince: at(450) })
    expect(cluster.refresh(8010, started).only).toMatchObject({ state: 'resolved' })
    expect(cluster.only.staleSince).toBeUndefined()
  })

  test('it stays open until the list of guests shows each one running', () => {
    const cluster = new Cluster().events(0, lost()).events(30, ['node.back', { node: 'pve1' }])
    expect(cluster.refresh(300).only.state).toBe('open')
    expect(cluster.refresh(310, { guests: [guest(100, { running: false })] }).only.state).toBe('open')
    expect(cluster.refresh(320, { guests: [guest(100), guest(101)] }).only.state).toBe('resolved')
  })

  test('a node that was shut down on request is a warning', () => {
    const cluster = new Cluster()
      .events(0, lost({ planned: true }))
      .events(60, ['node.fencing', { node: 'pve1', planned: true }])
    expect(cluster.only).toMatchObject({ severity: 'warning', alerts: 1 })
  })

  test('it lists the guests also if the HA service of the node failed before the node', () => {
    const cluster = new Cluster().events(0, ['lrm.dead', { node: 'pve1' }]).events(60, lost())
    expect(cluster.only.affected.map(({ guest: name, state }) => `${name} ${state}`)).toEqual([
      'vm:100 down',
      'vm:101 down',
    ])
    expect(cluster.events(90, ['node.back', { node: 'pve1' }]).only.state).toBe('open')
  })

  test('it begins an incident of its own if a VM was already in error on the node', () => {
    const cluster = new Cluster().events(0, ['guest.error', { guest: 'vm:7', node: 'pve1' }]).events(600, lost())
    expect(cluster.incidents).toMatchObject([
      { kind: 'guest.error', alerts: 1 },
      { kind: 'node.lost', alerts: 1, node: 'pve1' },
    ])
  })

  test('if it fails again within a minute, its guests count as down again', () => {
    const cluster = new Cluster().events(0, lost()).events(30, ['node.back', { node: 'pve1' }])
    expect(cluster.refresh(62, { guests: [guest(100), guest(101)] }).only.state).toBe('resolved')
    cluster.events(80, lost()).events(85, ['node.back', { node: 'pve1' }])
    expect(cluster.only).toMatchObject({ state: 'open', affected: [{ state: 'down' }, { state: 'down' }] })
  })

  test('two failed nodes are two incidents, each with its own guests', () => {
    const cluster = new Cluster()
    cluster.guests = [guest(100), guest(200, { node: 'pve2' })]
    cluster
      .events(0, lost())
      .events(2, ['node.lost', { node: 'pve2' }])
      .events(120, ['guest.recovered', { guest: 'vm:100', from: 'pve1', to: 'pve3' }])
      .events(120, ['guest.recovered', { guest: 'vm:200', from: 'pve2', to: 'pve3' }])
    expect(cluster.incidents.map((one) => one.affected.map(({ guest: name }) => name))).toEqual([
      ['vm:100'],
      ['vm:200'],
    ])
  })
})

describe('kinds of problems', () => {
  const vm = { guest: 'vm:7', node: 'pve1' }
  test.each<[EventKind, EventKind, Severity, Partial<ClusterEvent>, Partial<ClusterEvent>?]>([
    ['quorum.lost', 'quorum.back', 'critical', {}],
    [
      'quorum.margin',
      'quorum.margin',
      'warning',
      { values: { margin: 0 } },
      { severity: 'info', values: { margin: 1 } },
    ],
    ['cluster.unseen', 'cluster.seen', 'critical', {}],
    ['master.dead', 'master.changed', 'critical', { node: 'pve1' }, { from: 'pve1', to: 'pve2' }],
    ['storage.lost', 'storage.back', 'warning', { storage: 'nas', node: 'pve2' }],
    ['guest.error', 'guest.error-cleared', 'critical', vm],
    ['qdevice.lost', 'qdevice.back', 'warning', {}],
    ['ha.disarmed', 'ha.armed', 'warning', {}],
    ['lrm.dead', 'lrm.back', 'warning', { node: 'pve2' }],
    ['task.failed', 'task.done', 'warning', { ...vm, values: { type: 'qmstart' } }, { node: 'pve2', upid: 'UPID:3' }],
    ['backup.failed', 'backup.done', 'warning', { ...vm, upid: 'UPID:2' }, { node: 'pve2', upid: 'UPID:4' }],
    ['replication.failed', 'replication.done', 'warning', { ...vm, values: { job: '7-0' } }],
  ])('%s is an incident until %s', (begin, end, severity, details, more) => {
    const cluster = new Cluster().events(0, [begin, details])
    expect(cluster.only).toMatchObject({ state: 'open', severity, kind: begin })
    expect(cluster.refresh(9000).only.state).toBe('open')
    expect(cluster.events(9001, [end, { ...details, ...more }]).only.state).toBe('resolved')
  })

  test('a person must resolve what no event ends; a guest that is removed from HA counts as down until it runs', () => {
    const backups = new Cluster().events(0, ['backup.failed', { node: 'pve1', upid: 'UPID:2' }]).refresh(9000)
    expect(backups.only).toMatchObject({ state: 'open', severity: 'warning', problems: [{ byHand: true }] })
    const error = new Cluster().events(0, ['guest.error', { guest: 'vm:7', node: 'pve2' }])
    error.events(5, ['guest.unmanaged', { guest: 'vm:7', node: 'pve2' }])
    expect(error.only).toMatchObject({ state: 'open', affected: [{ guest: 'vm:7', state: 'down' }] })
    expect(error.refresh(60, { guests: [guest(7, { haState: undefined })] }).only.state).toBe('resolved')
  })

  test('a guest that crashed and was restarted is resolved at once', () => {
    const { only } = new Cluster().events(0, ['guest.restarted', { guest: 'vm:7', node: 'pve2' }])
    expect(only).toMatchObject({ state: 'resolved', alerts: 1, severity: 'warning' })
  })

  test('a failed migration is over when the guest runs and HA is done with it', () => {
    const cluster = new Cluster().events(0, ['guest.move-failed', { guest: 'vm:100', from: 'pve1', to: 'pve2' }])
    expect(cluster.refresh(60, { guests: [guest(100, { haState: 'migrate' })] }).only.state).toBe('open')
    expect(cluster.refresh(70, { guests: [guest(100)] }).only.state).toBe('resolved')
  })

  test('the votes of a failed node are part of its incident', () => {
    const cluster = new Cluster()
    cluster.guests = []
    cluster.events(0, lost()).events(0, ['quorum.margin', { values: { margin: 0 } }])
    expect(kinds(cluster.only)).toEqual(['node.lost', 'quorum.margin'])
    expect(cluster.events(50, ['node.back', { node: 'pve1' }]).only.state).toBe('resolved')
  })

  test('a failed node that is removed from the cluster ends its incident', () => {
    const cluster = new Cluster()
    cluster.guests = []
    cluster.events(0, lost()).events(60, ['lrm.dead', { node: 'pve1' }])
    expect(cluster.events(90, ['node.removed', { node: 'pve1' }]).only.state).toBe('resolved')
  })
})

describe('people', () => {
  const open = () => new Cluster().events(0, ['guest.error', { guest: 'vm:1', node: 'pve2' }])

  test('the first acknowledgement counts; the second person learns who was first', () => {
    const cluster = open()
    expect(cluster.act(10, { kind: 'ack', by: 'slack:ana' })).toMatchObject({ done: true })
    expect(cluster.act(11, { kind: 'ack', by: 'web:luis' })).toMatchObject({
      done: false,
      why: 'acknowledged',
      incident: { ack: { by: 'slack:ana' } },
    })
    expect(cluster.only).toMatchObject({ state: 'acknowledged', firstAckAt: at(10) })
  })

  test('a person can renew their acknowledgement from any of their accounts', () => {
    const cluster = open()
    cluster.act(10, { kind: 'ack', by: 'slack:ana' })
    expect(cluster.act(20, { kind: 'ack', by: 'web:ana', forMs: 7_200_000 })).toMatchObject({ done: true })
    expect(cluster.only).toMatchObject({ ack: { until: at(7220) }, firstAckAt: at(10) })
  })

  test('when an acknowledgement expires, people are alerted again', () => {
    const cluster = open()
    cluster.act(10, { kind: 'ack', by: 'slack:ana', forMs: 60_000 })
    expect(cluster.refresh(69).only.state).toBe('acknowledged')
    expect(cluster.refresh(71).only).toMatchObject({ state: 'open', alerts: 2 })
    expect(kinds(cluster.only).at(-1)).toBe('expired')
    expect(cluster.act(80, { kind: 'ack', by: 'web:luis' })).toMatchObject({ done: true })
  })

  test('a problem that returns after the end is covered by the old acknowledgement for five minutes only', () => {
    const cluster = open()
    cluster.act(5, { kind: 'ack', by: 'slack:ana', forMs: 86_400_000 })
    expect(cluster.events(10, ['guest.error-cleared', { guest: 'vm:1' }]).only.state).toBe('resolved')
    cluster.events(40, ['guest.error', { guest: 'vm:1', node: 'pve2' }])
    expect(cluster.refresh(339).only).toMatchObject({ state: 'acknowledged', alerts: 1 })
    expect(cluster.refresh(340).only).toMatchObject({ state: 'open', alerts: 2 })
    cluster.act(350, { kind: 'ack', by: 'slack:ana' })
    expect(cluster.refresh(1000).only).toMatchObject({ state: 'acknowledged', alerts: 2 })
  })

  test('a new problem after an acknowledgement alerts people again, a consequence of the old one does not', () => {
    const cluster = new Cluster().events(0, lost())
    cluster.act(10, { kind: 'ack', by: 'slack:ana' })
    cluster.events(60, ['node.fencing', { node: 'pve1' }])
    cluster.events(120, ['guest.recovered', { guest: 'vm:100', from: 'pve1', to: 'pve2' }])
    expect(cluster.only).toMatchObject({ state: 'acknowledged', alerts: 1 })
    cluster.events(130, ['guest.error', { guest: 'vm:100', node: 'pve2' }])
    expect(cluster.only).toMatchObject({ state: 'open', alerts: 2 })
  })

  test('a resolved incident can be changed only by notes', () => {
    const cluster = open().events(5, ['guest.error-cleared', { guest: 'vm:1' }])
    expect(cluster.act(10, { kind: 'ack', by: 'slack:ana' })).toMatchObject({ done: false, why: 'resolved' })
    expect(cluster.act(11, { kind: 'resolve', by: 'slack:ana' })).toMatchObject({ done: false, why: 'resolved' })
    expect(cluster.only.state).toBe('resolved')
    expect(cluster.act(12, { kind: 'note', by: 'slack:ana', text: 'a disk was full' })).toMatchObject({ done: true })
    expect(cluster.only).toMatchObject({ state: 'resolved', alerts: 1 })
  })

  test('a problem that a person has resolved alerts nobody; when it returns later, a new incident begins', () => {
    const cluster = new Cluster().events(0, lost())
    cluster.act(10, { kind: 'resolve', by: 'web:ana' })
    cluster.events(60, ['node.fencing', { node: 'pve1' }]).events(400, ['node.back', { node: 'pve1' }])
    expect(cluster.only).toMatchObject({ state: 'resolved', alerts: 1 })
    cluster.events(900, lost())
    expect(cluster.incidents).toHaveLength(2)
    expect(cluster.incidents.at(-1)).toMatchObject({ state: 'open', alerts: 1 })
  })
})

describe('many events', () => {
  test('forty guests that fail at once are one incident with one line', () => {
    const cluster = new Cluster()
    const failing = Array.from({ length: 40 }, (_, i): [EventKind, Partial<ClusterEvent>] => [
      'guest.error',
      { guest: `vm:${200 + i}`, node: `pve${1 + (i % 3)}` },
    ])
    cluster.events(0, ...failing)
    expect(cluster.only).toMatchObject({ alerts: 1 })
    expect(cluster.only.affected).toHaveLength(40)
    expect(new Set(cluster.only.timeline.map(({ line }) => line)).size).toBe(1)
  })

  test('forty guests that fail one after the other are one incident with nine lines', () => {
    const cluster = new Cluster()
    for (let i = 0; i < 40; i++) cluster.events(i * 2, ['guest.error', { guest: `vm:${200 + i}`, node: 'pve1' }])
    expect(cluster.only.alerts).toBe(1)
    expect(new Set(cluster.only.timeline.map(({ line }) => line)).size).toBe(9)
  })

  test('a node that comes and goes is one incident, and alerts nobody while it is acknowledged', () => {
    const cluster = new Cluster()
    cluster.guests = []
    cluster.events(0, lost())
    cluster.act(1, { kind: 'ack', by: 'web:ana' })
    for (let i = 1; i < 20; i++) cluster.events(i * 4, ['node.back', { node: 'pve1' }]).events(i * 4 + 2, lost())
    expect(cluster.only).toMatchObject({ state: 'acknowledged', alerts: 1 })
  })

  test('a node that comes and goes alerts at the first failure and the first return only', () => {
    const cluster = new Cluster()
    cluster.guests = []
    cluster.events(0, lost())
    for (let i = 1; i < 20; i++) cluster.events(i * 4, ['node.back', { node: 'pve1' }]).events(i * 4 + 2, lost())
    expect(cluster.only).toMatchObject({ state: 'open', alerts: 2, alertedAt: at(6) })
  })

  test('events that need no action share a card, which is no incident', () => {
    const cluster = new Cluster().events(0, ['maintenance.on', { node: 'pve3' }])
    for (let i = 0; i < 5; i++)
      cluster.events(10 + i * 30, ['guest.moved', { guest: `vm:${i}`, from: 'pve3', to: 'pve2' }])
    expect(cluster.incidents).toEqual([])
    expect(cluster.all).toMatchObject([{ isNotice: true, alerts: 0 }])
    expect(cluster.events(1000, ['maintenance.off', { node: 'pve3' }]).all).toHaveLength(2)
  })

  test('a failed task that is listed after its later success changes nothing', () => {
    const task = { guest: 'vm:7', node: 'pve2', values: { type: 'qmstart' } }
    const cluster = new Cluster().events(0, ['task.failed', task]).events(20, ['task.done', task])
    cluster.events(30, ['task.failed', { ...task, at: at(10) }])
    expect(cluster.only).toMatchObject({ state: 'resolved', alerts: 1 })
    expect(kinds(cluster.only)).toEqual(['task.failed', 'task.done', 'recovered', 'task.failed'])
  })

  test('an event of a kind that only a newer version knows does not stop the others', () => {
    const cluster = new Cluster().events(0, ['node.melted' as EventKind, { node: 'pve1', severity: 'warning' }], lost())
    expect(cluster.incidents).toMatchObject([
      { kind: 'node.melted', state: 'resolved' },
      { kind: 'node.lost', state: 'open' },
    ])
  })

  test('a new incident names the newest of the earlier ones with the same subject', () => {
    const cluster = new Cluster()
    for (const seconds of [0, 100, 200]) {
      cluster.events(seconds, ['guest.restarted', { guest: 'vm:7', node: 'pve2' }])
      cluster.all.reverse()
    }
    const [first, second, third] = cluster.all.toSorted((a, b) => Date.parse(a.openedAt) - Date.parse(b.openedAt))
    expect([second!.previous, third!.previous]).toEqual([first!.id, second!.id])
  })

  test('an event that is applied twice has one entry', () => {
    const cluster = new Cluster().events(0, lost({ key: 'n1' })).events(1, lost({ key: 'n1' }))
    expect(kinds(cluster.only)).toEqual(['node.lost'])
  })
})

describe('severity', () => {
  test('can be configured', () => {
    const cluster = new Cluster()
    cluster.severities = { 'task.failed': 'critical', 'guest.restarted': 'info' }
    cluster.events(
      0,
      ['task.failed', { node: 'pve1', upid: 'U' }],
      ['guest.restarted', { guest: 'vm:5', node: 'pve2' }],
    )
    expect(cluster.only).toMatchObject({ severity: 'critical', kind: 'task.failed' })
    expect(cluster.all.filter(({ isNotice }) => isNotice)).toHaveLength(1)
  })

  test('alerts people again when it rises', () => {
    const cluster = new Cluster().events(0, ['guest.frozen', { guest: 'vm:100', node: 'pve1' }])
    expect(cluster.events(60, ['guest.error', { guest: 'vm:100', node: 'pve1' }]).only).toMatchObject({
      severity: 'critical',
      alerts: 2,
    })
  })

  test('alerts people once when it rises because a problem returns', () => {
    const cluster = new Cluster().events(0, ['guest.frozen', { guest: 'vm:100', node: 'pve1' }])
    expect(cluster.events(10, ['guest.running', { guest: 'vm:100', node: 'pve1' }]).only.state).toBe('resolved')
    expect(cluster.events(30, ['guest.error', { guest: 'vm:100', node: 'pve1' }]).only).toMatchObject({
      state: 'open',
      severity: 'critical',
      alerts: 2,
    })
  })
})
