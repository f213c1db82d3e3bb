/** What people read on the card of an incident. */
import { describe, expect, test } from 'vitest'
import { withPlainTimes } from '../../../../src/chat/web/plain-times.ts'
import type { ClusterEvent } from '../../../../src/core/cluster-events.ts'
import { Access, noGroups } from '../../../../src/core/roles.ts'
import { recordNotification } from '../../../../src/features/incidents/actions.ts'
import type { ObservedGuest } from '../../../../src/features/incidents/affected.ts'
import { applyEvents } from '../../../../src/features/incidents/apply-events.ts'
import {
  incidentCard,
  measureResponseTimes,
  wholeIncidentCard,
} from '../../../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext, entryText } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { followGuests } from '../../../../src/features/incidents/follow-guests.ts'
import type { AffectedGuest, Incident } from '../../../../src/features/incidents/incidents.ts'
import { openEndMs } from '../../../../src/features/incidents/oncall/oncall.ts'
import { visibleText } from '../../../card-text.ts'
import { strings } from '../../../commands/fixtures/harness.ts'
import { at, Cluster, lost, type Reported } from '../scripted-incidents.ts'

const access = new Access([], [], { groupsOf: async () => noGroups })
const context = createRenderContext(strings, access, { language: 'en', tz: 'UTC' })
const web: ObservedGuest = { guest: 'vm:100', name: 'web', node: 'pve1', running: true, haState: 'started' }
const recovered: ObservedGuest = { ...web, node: 'pve2' }
const started = { kind: 'guest.running', guest: 'vm:100', node: 'pve2', severity: 'info' } as const

function apply(before: Incident[], seconds: number, event: Partial<ClusterEvent>, guest: ObservedGuest): Incident {
  const whole = { cluster: 'main', key: event.kind, severity: 'critical', at: at(seconds), ...event } as ClusterEvent
  const now = Date.parse(at(seconds))
  return applyEvents(before, [whole], { now, severities: {}, guests: [guest], makeId: () => 'a1' })[0]!
}

const loseNode = (guest = web): Incident => apply([], 0, { kind: 'node.lost', node: 'pve1' }, guest)

test('"What to do" comes last, and deliveries and the log are not on the card', () => {
  const failure = { kind: 'guest.died', cause: 'failed-start', guest: 'vm:100', raw: 'no memory' } as const
  const delivery = { how: 'person', to: 'web:operator (web)', result: 'delivered', once: '1' } as const
  const incident = recordNotification(apply([loseNode()], 130, failure, web), delivery, 0)

  const card = incidentCard(incident, context)
  expect(card.fields?.at(-1)?.name).toBe('What to do')
  expect(visibleText(card)).not.toContain('Notified')
  expect(entryText(incident.timeline.at(-1)!, incident, context)).toBe('Notified operator in the web chat')
  expect(card.log).toBeUndefined()
  expect(wholeIncidentCard(incident, context).log).toEqual(['no memory'])
})

test.each([
  ['after the reading', 136, '2 min 16 s'],
  ['before the reading', 136, '2 min 16 s'],
  ['after the reading', 70, '2 min 10 s'],
])('a start that is reported %s with %i s gives card and thread one downtime', (order, downSeconds, expected) => {
  const read = (incident: Incident) => followGuests(incident, { guests: [{ ...recovered, uptime: 10 }] }, at(140))
  const event = { ...started, downSeconds }
  const incident =
    order === 'after the reading'
      ? apply([read(loseNode())], 136, event, recovered)
      : read(apply([loseNode()], 136, event, { ...recovered, running: undefined }))

  expect(visibleText(incidentCard(incident, context))).toContain(`downtime ${expected}`)
  expect(entryText(incident.timeline.at(-1)!, incident, context)).toContain(`downtime ${expected}`)
})

test.each([
  [{ home: 'pve1' }, true],
  [{}, false],
])('with the prediction %o, a failback is announced: %s', (prediction, isAnnounced) => {
  const recovery = { outcome: 'restarts', code: 'recovered-preferred', ...prediction } as never
  const running = apply([loseNode({ ...web, failover: { node: 'pve1', recovery } })], 130, started, recovered)
  const back = apply([running], 300, { kind: 'node.back', node: 'pve1', severity: 'info' }, recovered)
  expect(visibleText(incidentCard(back, context)).includes('HA may move guests back to pve1')).toBe(isAnnounced)
})

const render = (incident: Incident) => withPlainTimes({ message: wholeIncidentCard(incident, context) }).message
const readField = (incident: Incident, label: string) => render(incident).fields?.find(({ name }) => name === label)
function listButtons(incident: Incident, identity?: string): string[] | undefined {
  const readerContext = identity ? createRenderContext(strings, access, { ...context, identity }) : context
  return incidentCard(incident, readerContext).actions?.map(({ label }) => label)
}
const report = (...events: Reported[]) => Object.assign(new Cluster(), { guests: [] }).events(0, ...events)
const open = (...events: Reported[]): Incident => report(...events).all[0]!
const back: Reported = ['node.back', { node: 'pve1' }]
const untilBack = { id: 'w1', until: new Date(openEndMs).toISOString() }
const hiddenGuests = { kind: 'error', detail: 'no access' } as const

test.each<[string, Incident, string]>([
  ['a critical problem', open(lost()), 'failed'],
  ['a warning', open(lost({ planned: true })), 'warning'],
  [
    'a node that is back without its guest',
    apply([loseNode()], 60, { kind: 'node.back', node: 'pve1', severity: 'info' }, web),
    'warning',
  ],
  ['degraded data in Ceph', { ...open(['ceph.degraded', {}]), severity: 'critical' }, 'warning'],
  ['a problem that cannot be seen any more', { ...open(lost()), staleSince: at(60) }, 'stale'],
  ['a spare node', { ...open(lost()), announced: untilBack }, 'info'],
  ['a spare node that cannot be seen', { ...open(lost()), announced: untilBack, staleSince: at(60) }, 'stale'],
  ['a spare node with a guest that is down', { ...loseNode(), announced: untilBack }, 'failed'],
  ['a node in a maintenance window', { ...open(lost()), announced: { id: 'w1', until: at(3600) } }, 'failed'],
  ['a notice', open(['maintenance.on', { node: 'pve1' }]), 'info'],
  ['a resolved incident', open(lost(), back), 'ok'],
  ['a resolved incident with hidden guests', { ...open(lost(), back), hiddenGuests }, 'warning'],
])('the colour of the card for %s', (_, incident, state) => {
  expect(render(incident).state).toBe(state)
})

test('a notice has only a title and its event', () => {
  expect(render(open(['maintenance.on', { node: 'pve1' }]))).toEqual({
    title: 'Node pve1 is in maintenance mode',
    state: 'info',
    event: { kind: 'maintenance.on', cluster: 'main', severity: 'info', node: 'pve1', at: at(0) },
  })
})

describe('an open card', () => {
  const backupJob: Reported = ['backup.failed', { node: 'pve1', cause: 'no-space' }]
  const unwatched = { values: { unwatchedSinceMs: Date.parse(at(-3600)) } }
  const unwatchedRange = 'some time between 31 Dec, 23:00 UTC and 1 Jan, 00:00 UTC'

  test.each<[string, Incident, string | RegExp | undefined]>([
    ['nothing more', open(lost()), undefined],
    [
      'that it is out of date',
      { ...open(lost()), staleSince: at(120) },
      /^No node with quorum has been seen since 1 Jan, 00:02 UTC/,
    ],
    ['that guests are hidden', { ...open(lost()), hiddenGuests }, /^Guests that are hidden from Quorum may be down/],
    ['nothing of a job that only ran at the time', open(lost({ beyond: { job: 'j7', why: 'other' } })), undefined],
    ['the job that caused it', open(lost({ beyond: { job: 'j7', why: 'late' } })), /^Job j7 caused this/],
    [
      'the cause, and that no event ends it',
      open(backupJob),
      /^Likely cause: a storage is full\. Proxmox does not show when/,
    ],
    ["no cause beside Proxmox's own reason", open(['backup.failed', { ...backupJob[1], guest: 'vm:7' }]), undefined],
    [
      'the cause of the current stage of an outage',
      open(['quorum.lost', { cause: 'one-witness' }], ['cluster.unseen', { cause: 'token-forbidden' }]),
      /^Its nodes respond, but the token lacks/,
    ],
    [
      'that its beginning was not seen',
      open(lost(unwatched)),
      `It began at ${unwatchedRange}, while Quorum was not watching.`,
    ],
    [
      'an unseen beginning only once',
      apply([], 0, { kind: 'node.lost', node: 'pve1', ...unwatched }, web),
      `web is down or unreachable since ${unwatchedRange}.`,
    ],
  ])('says %s', (_, incident, text) => {
    expect(render(incident).text).toEqual(text instanceof RegExp ? expect.stringMatching(text) : text)
  })

  test('ends with what happens next and what to do, and leaves its details to `incident show`', () => {
    const announced = { id: 'w1', until: at(3600), why: 'New disks' }
    const incident = { ...open(['ha.disarmed', {}]), announced, previous: 'i-before' }
    const shown = withPlainTimes({ message: incidentCard(incident, context) }).message
    expect(shown.text).toBeUndefined()
    expect(readField(incident, 'Earlier incident')?.value).toBe('`incident show i-before`')
    expect(shown.fields).toEqual([
      { name: 'Maintenance', value: 'New disks (maintenance window w1 until 1 Jan, 01:00 UTC): no alerts are sent' },
      { name: 'What happens next', value: 'If a node fails, its guests are not restarted.' },
      { name: 'What to do', value: 'When the work is done: `ha arm`' },
    ])
    expect(readField({ ...open(lost()), announced: untilBack }, 'Maintenance')?.value).toBe(
      'Maintenance window w1 until the node is back: no alerts are sent',
    )
  })

  test('has the buttons of its state, and says to whom the incident is offered', () => {
    const cluster = report(['ha.disarmed', {}])
    expect(listButtons(cluster.only)).toEqual(['Acknowledge', 'Note', 'Resolve'])

    cluster.act(60, { kind: 'ack', by: 'web:ana' })
    expect(listButtons(cluster.only)).toEqual(['Note', 'Resolve', 'Hand over', 'Take over'])
    expect(incidentCard(cluster.only, context).actions?.map(({ offeredTo }) => offeredTo)).toEqual([
      { role: 'operator' },
      { role: 'operator' },
      { role: 'operator', user: 'web:ana' },
      { role: 'operator', except: 'web:ana' },
    ])
    expect(listButtons(cluster.only, 'web:ana')).toEqual(['Note', 'Resolve', 'Hand over'])
    expect(listButtons(cluster.only, 'web:luis')).toEqual(['Note', 'Resolve', 'Take over'])
    // The reader of a direct message may only have a role in the cluster's channel, and must keep the buttons.
    const alert = incidentCard(cluster.only, createRenderContext(strings, access, { ...context, identity: 'web:luis' }))
    expect(alert.actions?.filter(({ offeredTo }) => offeredTo)).toEqual([])

    cluster.act(120, { kind: 'offer', by: 'web:ana', page: 'p1', to: 'luis', accounts: ['web:luis'] })
    expect(listButtons(cluster.only)).toEqual(['Note', 'Resolve', 'Hand over', 'Accept handover'])
    expect(listButtons(cluster.only, 'web:luis')).toEqual(['Note', 'Resolve', 'Accept handover'])
    expect(listButtons(cluster.only, 'web:eva')).toEqual(['Note', 'Resolve'])
    expect(readField(cluster.only, 'Handover')?.value).toBe(
      'ana asked luis to take over (1 Jan, 00:02 UTC). Not accepted yet.',
    )

    expect(readField(cluster.refresh(3660).only, 'Status')?.value).toBe('open, not acknowledged')
  })

  test('keeps Resolve if no event ends the problem', () => {
    const backups = [1, 2, 3].map((vmid): Reported => ['backup.failed', { guest: `vm:${vmid}`, node: 'pve1' }])
    expect(listButtons(open(backupJob, ...backups))).toContain('Resolve')
  })

  test('has four buttons at most', () => {
    const backups = [1, 2, 3, 4, 5, 6].map((vmid): Reported => ['backup.failed', { guest: `vm:${vmid}`, node: 'pve1' }])
    const incident = open(...backups)
    expect(listButtons(incident)).toEqual(['Acknowledge', ...[1, 2, 3].map((vmid) => `Back up VM ${vmid}`)])
    expect(readField(incident, 'Not backed up')?.value).toContain('and 3 more')
  })

  test('has the log of the latest failed start, until that guest runs', () => {
    const fail = (type: string, raw: string): Reported => [
      'task.failed',
      { guest: 'vm:100', node: 'pve1', raw, values: { type } },
    ]
    const cluster = new Cluster().events(0, lost(), fail('qmstart', 'old'), fail('qmstart', 'one\ntwo'))
    cluster.events(10, fail('qmigrate', 'not a start'))
    expect(render(cluster.only).log).toEqual(['one', 'two'])
    expect(render(cluster.refresh(20, { guests: [web] }).only).log).toBeUndefined()
  })
})

describe('a resolved card', () => {
  const named = (name: string, more: Partial<AffectedGuest>): AffectedGuest => ({
    guest: `vm:${name}`,
    name,
    state: 'running',
    ...more,
  })
  const resolvedWith = (...affected: AffectedGuest[]): Incident => ({ ...open(lost(), back), affected })

  test('says what became of each guest, with the longest downtime first', () => {
    const incident = resolvedWith(
      named('web', { downSeconds: 90, signal: 'answers' }),
      named('db', { downSeconds: 300 }),
      named('dns', {}),
      named('mail', { downSeconds: 20, signal: 'agent-silent' }),
      named('old', { state: 'off', downSeconds: 500 }),
      named('test', { state: 'off', isDeleted: true }),
    )
    expect(render(incident).text).toBe(
      'web answers again. db and dns are running. mail has started, but its guest agent does not answer. ' +
        'old was stopped on request. test was deleted. Downtime: db 5 min, web 1 min 30 s, mail 20 s.',
    )
    expect(listButtons(incident)).toBeUndefined()
  })

  test('lists three downtimes, and offers to move back the guests that run elsewhere', () => {
    const moved = Array.from({ length: 13 }, (_, i) =>
      named(`g${i}`, { downSeconds: 50 - i, from: 'pve1', node: 'pve2' }),
    )
    expect(render(resolvedWith(...moved)).text).toMatch(/, g2 48 s and 10 more\.$/)
    expect(listButtons(resolvedWith(...moved))).toEqual(['Move 13 guests back to pve1'])
  })

  test('claims nothing about the guests of an incident that did not follow them', () => {
    expect(
      render(new Cluster().events(0, ['guest.restarted', { guest: 'vm:100', node: 'pve1' }]).only).text,
    ).toBeUndefined()
  })

  test('says who resolved it, what was still down, and who acknowledged it first', () => {
    const cluster = new Cluster().events(60, lost({ at: at(0) }))
    cluster.act(105, { kind: 'ack', by: 'web:ana' })
    cluster.act(200, { kind: 'take', by: 'web:luis' })
    cluster.act(660, { kind: 'resolve', by: 'web:eva' })
    expect(render(cluster.only).text).toBe('Not seen running: web100 and web101. Acknowledged after 45 s by ana.')
    expect(readField(cluster.only, 'Status')?.value).toBe('resolved by eva, 1 Jan, 00:11 UTC')
    expect(measureResponseTimes(cluster.only)).toEqual({ mtta: 45, mttr: 600 })
    expect(measureResponseTimes({ ...cluster.only, learntAt: at(700) })).toEqual({ mtta: 0, mttr: 0 })
  })

  test('says how long the node was offline', () => {
    const { only } = report(lost()).events(330, back)
    expect(render(only).title).toBe('Resolved: node pve1 was offline for 5 min 30 s')
    expect(readField(only, 'Status')?.value).toBe('resolved automatically, 1 Jan, 00:05 UTC')
  })
})
