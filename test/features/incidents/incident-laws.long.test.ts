import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type ClusterEvent, eventKinds } from '../../../src/core/cluster-events.ts'
import { applyAction } from '../../../src/features/incidents/actions.ts'
import type { ObservedGuest } from '../../../src/features/incidents/affected.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import { endsFault } from '../../../src/features/incidents/faults/guest-fault.ts'
import type { Incident, PersonAction } from '../../../src/features/incidents/incidents.ts'
import { refreshIncident } from '../../../src/features/incidents/refresh-incident.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'

/** What can happen next: events, an action of a person, or a refresh without events. */
type Step =
  | { type: 'events'; events: Pick<ClusterEvent, 'kind' | 'node' | 'guest' | 'from' | 'to' | 'storage' | 'planned'>[] }
  | { type: 'action'; index: number; kind: PersonAction['kind']; by: string }
  | { type: 'refresh'; isFresh: boolean; isRunning: boolean }
type Steps = readonly { afterSeconds: number; step: Step }[]

/** The end of a guest's fault is left out where no incident has that fault. */
const recordedKinds = eventKinds.filter((kind) => !endsFault({ kind }))

const node = fc.constantFrom('pve1', 'pve2', 'pve3')
const guest = fc.constantFrom('vm:100', 'vm:101', 'ct:102')
const event = fc
  .record({ kind: fc.constantFrom(...recordedKinds), node, guest, from: node, to: node, planned: fc.boolean() })
  .map(({ kind, planned, node, guest, from, to }) => ({
    kind,
    node,
    ...(kind.startsWith('guest.') || kind === 'task.failed' ? { guest, from, to } : {}),
    ...(kind.startsWith('storage.') ? { storage: 'nas' } : {}),
    ...(planned ? { planned } : {}),
  }))
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ type: fc.constant('events' as const), events: fc.array(event, { minLength: 1, maxLength: 12 }) }),
  fc.record({
    type: fc.constant('action' as const),
    index: fc.nat(5),
    kind: fc.constantFrom('ack' as const, 'note' as const, 'resolve' as const),
    by: fc.constantFrom('web:ana', 'web:luis'),
  }),
  fc.record({ type: fc.constant('refresh' as const), isFresh: fc.boolean(), isRunning: fc.boolean() }),
)
const steps = fc.array(fc.record({ afterSeconds: fc.integer({ min: 0, max: 400 }), step }), { maxLength: 40 })

const guests: ObservedGuest[] = ['vm:100', 'vm:101', 'ct:102'].map((name) => ({
  guest: name,
  name,
  node: 'pve1',
  running: true,
  haState: 'started',
}))

/** Applies the steps and returns all incidents. `check` gets each one before and after each change. */
function applySteps(steps: Steps, check: (before: Incident | undefined, after: Incident, step: Step) => void) {
  let now = Date.parse('2026-01-01T00:00:00Z')
  let all: Incident[] = []
  let count = 0
  const makeId = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('hex').slice(-8)
  for (const { afterSeconds, step } of steps) {
    now += afterSeconds * 1000
    const at = new Date(now).toISOString()
    const store = (changed: readonly Incident[]) => {
      for (const after of changed) {
        const before = all.find(({ id }) => id === after.id)
        if (before === after) continue
        check(before, after, step)
        all = [...all.filter(({ id }) => id !== after.id), after]
      }
    }
    if (step.type === 'events') {
      const events = step.events.map((one): ClusterEvent => {
        const key = `k${String(++count).padStart(8, '0')}`
        return { cluster: 'main', key, severity: severityOf(one), at, ...one }
      })
      store(applyEvents(all, events, { now, severities: {}, guests, makeId }))
    } else if (step.type === 'refresh') {
      const reading = step.isRunning ? { guests } : {}
      const observation = step.isFresh ? { now, seenAt: at, ...reading } : { now, staleSince: at }
      store(all.map((one) => refreshIncident(one, observation)))
    } else if (all.length > 0) {
      const incident = all[step.index % all.length]!
      const action = { kind: step.kind, by: step.by, text: 'x' } as PersonAction
      const result = applyAction(incident, action, { now, samePerson: (a, b) => a === b })
      if (result.done) store([result.incident])
      else expect(incident.state).not.toBe('open')
    }
  }
  return all
}

test('rules that hold for every incident, whatever happens in whatever order', async () => {
  await fc.assert(
    fc.property(steps, (steps) => {
      const all = applySteps(steps, (before, after, step) => {
        expect(after.version).toBe((before?.version ?? 0) + 1)
        expect(after.alerts).toBeGreaterThanOrEqual(before?.alerts ?? 0)
        expect(after.timeline.length).toBeGreaterThanOrEqual(before?.timeline.length ?? 0)
        expect(after.timeline.map(({ seq }) => seq)).toEqual(after.timeline.map((_, i) => i + 1))
        if (after.isNotice) expect([after.alerts, after.state]).toEqual([0, 'resolved'])
        if (after.state === 'acknowledged') expect(after.ack).toBeDefined()
        // Only events open a resolved incident again, and never one that a person has resolved.
        const wasResolved = before?.state === 'resolved'
        if (wasResolved && after.state !== 'resolved') {
          expect([step.type, before?.resolved?.by]).toEqual(['events', undefined])
        }
        // None is resolved automatically while a problem is active or the cluster cannot be read.
        if (!wasResolved && after.state === 'resolved' && after.resolved?.by === undefined && !after.isNotice) {
          expect(after.problems.filter(({ over }) => over === undefined)).toEqual([])
          expect(step.type === 'refresh' && !step.isFresh).toBe(false)
        }
      })
      const keys = all.flatMap(({ timeline }) => timeline.flatMap((entry) => entry.event?.key ?? []))
      expect(new Set(keys).size).toBe(keys.length)
      expect(keys.length).toBe(steps.flatMap(({ step }) => (step.type === 'events' ? step.events : [])).length)
      const open = all.filter(({ state }) => state !== 'resolved').map(({ subject }) => subject)
      expect(new Set(open).size).toBe(open.length)
    }),
    { numRuns: 150 },
  )
})
