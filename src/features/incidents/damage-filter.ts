/** Skips stored incidents that make the code throw, so that one damaged record cannot block the alert of a new failure. */
import type { Log } from '../../core/log.ts'
import { guestsStillDown } from './affected.ts'
import { type Incident, isActive } from './incidents.ts'

export class DamageFilter {
  readonly #log: Pick<Log, 'error'>
  /** Incidents are read every second, so each damaged one is logged only once. */
  readonly #loggedIds = new Set<string>()

  constructor(log: Pick<Log, 'error'>) {
    this.#log = log
  }

  keepReadable(incidents: readonly Incident[]): Incident[] {
    return this.#keepIntact(incidents, (incident) => [incident.problems.map(isActive), guestsStillDown(incident)])
  }

  /** If the pure function `apply` throws, tries it on each incident alone, and repeats it without those that fail. */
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
