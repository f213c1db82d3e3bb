/** Keeps the incidents of one cluster in memory, and applies the events, readings and actions of a test to them. */
import { expect } from 'vitest'
import type { ClusterEvent, EventKind } from '../../../src/core/cluster-events.ts'
import { applyAction } from '../../../src/features/incidents/actions.ts'
import type { ObservedGuest } from '../../../src/features/incidents/affected.ts'
import { applyEvents, type EventContext } from '../../../src/features/incidents/apply-events.ts'
import type { Incident, PersonAction } from '../../../src/features/incidents/incidents.ts'
import { type Observation, refreshIncident } from '../../../src/features/incidents/refresh-incident.ts'
import { type Severities, severityOf } from '../../../src/features/watch/severity.ts'

const began = Date.parse('2026-01-01T00:00:00Z')
export const at = (seconds: number) => new Date(began + seconds * 1000).toISOString()
export type Reported = [EventKind, Partial<ClusterEvent>]

export const guest = (vmid: number, more: Partial<ObservedGuest> = {}): ObservedGuest => ({
  guest: `vm:${vmid}`,
  name: `web${vmid}`,
  node: 'pve1',
  running: true,
  haState: 'started',
  ...more,
})

/** The incidents of one cluster. Times are seconds since the beginning, on Proxmox's clock and on ours. */
export class Cluster {
  all: Incident[] = []
  guests: ObservedGuest[] = [guest(100), guest(101, { haState: undefined })]
  severities: Severities = {}
  /** What else a reading of the cluster shows when events are applied. */
  reading: Partial<EventContext> = {}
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
    return this.#store(applyEvents(this.all, reported, { now, severities, guests, makeId, ...this.reading }))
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

export const lost = (more: Partial<ClusterEvent> = {}): Reported => ['node.lost', { node: 'pve1', ...more }]
export const kinds = ({ timeline }: Incident) => timeline.map(({ event, act: done }) => event?.kind ?? done?.kind)
