/** What people and programs read on the card of an incident. */
import { expect, test } from 'vitest'
import type { ClusterEvent } from '../../../../src/core/cluster-events.ts'
import { forPeople } from '../../../../src/core/message.ts'
import { Access } from '../../../../src/core/roles.ts'
import { recordNotification } from '../../../../src/features/incidents/actions.ts'
import type { ObservedGuest } from '../../../../src/features/incidents/affected.ts'
import { applyEvents } from '../../../../src/features/incidents/apply-events.ts'
import { incidentCard } from '../../../../src/features/incidents/cards/incident-card.ts'
import { createRenderContext, entryText } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { followGuests } from '../../../../src/features/incidents/follow-guests.ts'
import type { Incident } from '../../../../src/features/incidents/incidents.ts'
import { visibleText } from '../../../card-text.ts'
import { strings } from '../../../commands/fixtures/harness.ts'

const access = new Access([], [], { groupsOf: async () => [] })
const context = createRenderContext(strings, access, { language: 'en', tz: 'UTC' })
const at = (seconds: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, seconds)).toISOString()
const web: ObservedGuest = { guest: 'vm:100', name: 'web', node: 'pve1', running: true, haState: 'started' }
const recovered: ObservedGuest = { ...web, node: 'pve2' }
const started = { kind: 'guest.running', guest: 'vm:100', node: 'pve2', severity: 'info' } as const

function apply(before: Incident[], seconds: number, event: Partial<ClusterEvent>, guest: ObservedGuest): Incident {
  const whole = { cluster: 'main', key: event.kind, severity: 'critical', at: at(seconds), ...event } as ClusterEvent
  const now = Date.parse(at(seconds))
  return applyEvents(before, [whole], { now, severities: {}, guests: [guest], makeId: () => 'a1' })[0]!
}

const loseNode = (guest = web): Incident => apply([], 0, { kind: 'node.lost', node: 'pve1' }, guest)

test('people see "What to do" last and a button for the log, while programs read the released values', () => {
  const failure = { kind: 'guest.died', cause: 'failed-start', guest: 'vm:100', raw: 'no memory' } as const
  const delivery = { how: 'person', to: 'web:operator (web)', result: 'delivered', once: '1' } as const
  const card = incidentCard(recordNotification(apply([loseNode()], 130, failure, web), delivery, 0), context)

  const shown = forPeople(card)
  expect(shown.fields?.at(-1)?.name).toBe('What to do')
  expect(shown.text).toContain('On call: Notified operator in the web chat')
  expect([shown.log, shown.actions?.at(-1)?.label]).toEqual([undefined, 'Show log'])

  expect(card.log).toEqual(['no memory'])
  expect(card.fields?.find(({ name }) => name === 'On call')?.value).toBe(
    'Notified: web:operator (web) (direct message)',
  )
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
