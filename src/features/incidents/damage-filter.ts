/**
 * Skips stored incidents that make our code throw, so that one damaged record can't block the alert for a new failure.
 */
import type { Log } from '../../core/log.ts'
import { guestsStillDown } from './affected.ts'
import { type Incident, isActive } from './incidents.ts'

export class DamageFilter {
  readonly #log: Pick<Log, 'error'>
  /** The incidents that we have logged. They are read every second, so we log each damaged one only once. */
  readonly #loggedIds = new Set<string>()

  constructor(log: Pick<Log, 'error'>) {
    this.#log = log
  }

  /** Returns the incidents whose problems and guests can be accessed without an exception. */
  keepReadable(incidents: readonly Incident[]): Incident[] {
    return this.#keepIntact(incidents, (incident) => [incident.problems.map(isActive), guestsStillDown(incident)])
  }

  /**
   * Calls `apply` on all incidents. If it throws, tries each incident separately and then calls it again without those
   * that failed. `apply` must therefore be a pure function.
   */
  applyToIntact(incidents: readonly Incident[], apply: (incidents: readonly Incident[]) => Incident[]): Incident[] {
    try {
      return apply(incidents)
    } catch {
      return apply(this.#keepIntact(incidents, (incident) => apply([incident])))
    }
  }

  #keepIntact(incidents: readonly Incident[], use: (incident: Incident) => unknown): Incident[] {
    return incidents.filter((incident) => {
      const { id } = incident
      try {
        use(incident)
        return true
      } catch (err) {
        if (!this.#loggedIds.has(id)) this.#log.error({ incident: id, err }, 'a damaged incident is skipped')
        this.#loggedIds.add(id)
        return false
      }
    })
  }
}
