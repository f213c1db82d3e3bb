/** Readings and events reach an incident through separate loops, so after a restart either may come first. */
import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { ObservedGuest } from '../../../src/features/incidents/affected.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { refreshIncident } from '../../../src/features/incidents/refresh-incident.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'

const lostAt = Date.parse('2026-01-01T00:00:00Z')
const time = (seconds: number) => new Date(lostAt + seconds * 1000).toISOString()
const context = { now: lostAt, severities: {}, makeId: () => 'one', isQuorate: true }

const vm = { guest: 'vm:100', name: 'db1', haState: 'started' }
const lost = { ...vm, node: 'pve1', running: undefined, ranBefore: true, isUnreachable: true }
const cutOff: ObservedGuest = { ...lost, cutOff: { state: 'running', uptime: 900 } }
/** It has started in second 150, and is read in second 170. */
const running = { ...vm, node: 'pve2', running: true, uptime: 20 }
const unread = { ...vm, node: 'pve2', running: undefined }

function apply(
  before: Incident[],
  part: Pick<ClusterEvent, 'kind' | 'at'> & Partial<ClusterEvent>,
  guest: ObservedGuest,
) {
  const event = { cluster: 'main', key: `${part.kind} ${part.at}`, severity: severityOf(part), ...part }
  return applyEvents(before, [event], { ...context, guests: [guest] })[0]!
}

const open = (guest: ObservedGuest) => apply([], { kind: 'node.lost', node: 'pve1', at: time(0) }, guest)
const read = (incident: Incident) => refreshIncident(incident, { ...context, seenAt: time(170), guests: [running] })
const recovery = { kind: 'guest.recovered', guest: 'vm:100', from: 'pve1', to: 'pve2' } as const
const start = { kind: 'guest.running', guest: 'vm:100', node: 'pve2', at: time(150), downSeconds: 150 } as const

describe.each([
  ['lost its power', lost, 150],
  ['was cut off, and ran it for 70 s more', cutOff, 80],
])('a VM whose node %s', (_, before, downSeconds) => {
  const cases = [0, 1, 2].flatMap((position) =>
    [130, 170].flatMap((noticed) => [running, unread].map((guest) => ({ position, noticed, guest }))),
  )

  test.each(cases)(
    'has one downtime: read after $position events, recovery noticed at $noticed s, running: $guest.running',
    ({ position, noticed, guest }) => {
      const steps = [{ ...recovery, at: time(noticed) }, start].map(
        (event) => (incident: Incident) => apply([incident], event, guest),
      )
      const incident = steps.toSpliced(position, 0, read).reduce((current, step) => step(current), open(before))

      expect(incident.affected).toMatchObject([{ state: 'running', node: 'pve2', downSeconds }])
      expect(incident.timeline.at(-1)?.event).toMatchObject({ kind: 'guest.running', downSeconds })
    },
  )
})

test.each([
  ['to a third node', 'pve3', { ...unread, node: 'pve3' }],
  ['whose VM has stopped again', 'pve2', { ...running, running: false }],
])('a recovery %s begins a new downtime', (_, to, guest) => {
  const incident = apply([read(open(lost))], { ...recovery, to, at: time(400) }, guest)

  expect(incident.affected).toMatchObject([{ state: 'down', node: to, downSince: time(400), downSeconds: 150 }])
})

describe.each(['guest.no-target', 'guest.error', 'guest.frozen'] as const)('%s', (kind) => {
  const failure = { kind, guest: 'vm:100', node: 'pve1', at: time(100) }

  test('that is applied after the VM was seen running adds no downtime', () => {
    const events = [failure, { ...recovery, at: time(130) }, start]
    const incident = events.reduce((current, event) => apply([current], event, running), read(open(lost)))

    expect(incident.affected).toMatchObject([{ state: 'running', node: 'pve2', haState: 'started', downSeconds: 150 }])
  })

  test('of a VM that has stopped again begins a new downtime', () => {
    const stopped = { ...running, running: false }
    const incident = apply([read(open(lost))], { ...failure, node: 'pve2', at: time(400) }, stopped)

    expect(incident.affected).toMatchObject([{ state: 'down', downSince: time(400), downSeconds: 150 }])
  })
})
