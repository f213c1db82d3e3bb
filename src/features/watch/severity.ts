import { type ClusterEvent, type EventKind, type Severity, severities } from '../../core/cluster-events.ts'
import { effects } from '../incidents/effects.ts'

/** The configured severity of some kinds. */
export type Severities = Readonly<Partial<Record<EventKind, Severity>>>

export const isWorse = (a: Severity, b: Severity): boolean => severities.indexOf(a) > severities.indexOf(b)

/** Events that somebody caused on purpose are one step less severe, so a planned shutdown pages nobody at night. */
export function severityOf(event: Pick<ClusterEvent, 'kind' | 'planned'>, configured: Severities = {}): Severity {
  const severity = configured[event.kind] ?? effects[event.kind].severity
  return event.planned ? severities[Math.max(0, severities.indexOf(severity) - 1)]! : severity
}

/** Applies the configured severity, except to good news of a kind that is mostly bad (`quorum.margin`). */
export function withSeverity(event: ClusterEvent, configured: Severities): ClusterEvent {
  const isKnown = event.kind in effects
  const isGoodNews = isKnown && event.severity === 'info' && severityOf(event) !== 'info'
  return !isKnown || isGoodNews ? event : { ...event, severity: severityOf(event, configured) }
}
