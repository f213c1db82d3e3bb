import { describe, expect, test } from 'vitest'
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import { findIncidentFor, groupingRules } from '../../../src/features/incidents/grouping.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'

const began = Date.parse('2026-01-01T00:00:00Z')
const context = {
  now: began,
  severities: {},
  makeId: (value: unknown) => Buffer.from(String(value)).toString('hex').slice(-8),
}

describe('the example of each rule joins the incident by that rule', () => {
  for (const { name, example } of groupingRules) {
    test(name, () => {
      let at = began
      let incidents: Incident[] = []
      const events = example.map((sample, i): ClusterEvent | string => {
        if (typeof sample === 'string') return sample
        const { after = 1, ...event } = sample
        at += after * 1000
        return { cluster: 'main', key: `k${i}`, severity: severityOf(event), at: new Date(at).toISOString(), ...event }
      })
      const last = events.pop() as ClusterEvent
      for (const event of events) {
        if (typeof event === 'string') {
          const resolved = { at: last.at, by: 'web:ana' }
          incidents = incidents.map((one) => ({ ...one, state: 'resolved', resolved }))
          continue
        }
        const changed = applyEvents(incidents, [event], context)
        incidents = [...incidents.filter(({ id }) => changed.every((one) => one.id !== id)), ...changed]
      }
      const found = findIncidentFor(incidents, last)
      expect(found?.rule.name).toBe(name)
      expect(found?.incident.id).toBe(incidents[0]!.id)
    })
  }
})
