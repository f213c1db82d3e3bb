/**
 * Plays the people on call during a simulated outage, and checks their alerts. Ana is on call and Luis is next. Eva
 * isn't in the rotation, and only gets an incident by a handover.
 *
 * Nobody may be alerted about a failure that was over, and an incident that Eva has accepted must alert her first.
 */
import type { OncallPlan } from '../../../../src/cluster/access/oncall-plan.ts'
import type { Incident } from '../../../../src/features/incidents/incidents.ts'
import { pagesDue } from '../../../../src/features/incidents/oncall/paging.ts'
import { startingWith } from '../../../../src/features/incidents/oncall/rotation.ts'
import type { CardChecker } from '../card-checker.ts'
import type { OutageLab } from '../outage-lab.ts'

const rotation = ['web:ana', 'web:luis']
const colleague = 'web:eva'
/** The second step comes early, so that it often falls into the time in which Quorum is stopped. */
const steps: OncallPlan['policy']['critical'] = [
  { afterMs: 0, notify: ['person'] },
  { afterMs: 60_000, notify: ['next'] },
]

export class NightShift {
  readonly failures: string[] = []
  /** Who was paged, by the page's ID and in order. */
  readonly paged = new Map<string, string>()
  readonly #lab: OutageLab
  readonly #checker: CardChecker
  readonly #plan: OncallPlan

  constructor(lab: OutageLab, checker: CardChecker) {
    this.#lab = lab
    this.#checker = checker
    const turns = startingWith({ everyone: rotation, handoff: { weekday: 1, minute: 0 } }, lab.now(), 'UTC')
    this.#plan = { tz: 'UTC', rotation: turns, policy: { critical: steps, warning: steps, info: [] } }
  }

  /** Has Ana hand every unacknowledged incident over to Eva, who accepts. */
  handOver() {
    for (const incident of this.#lab.incidents.filter(({ state }) => state === 'open')) {
      const page = `${incident.id}.${incident.version}`
      this.#lab.act(incident, { kind: 'offer', by: 'web:ana', page, to: 'eva', accounts: [colleague] })
      this.#lab.act(incident, { kind: 'accept', by: colleague, page })
    }
  }

  /** Sends the pages that are due. Call this after every poll, and also at once when Quorum starts. */
  async notify() {
    const context = { now: this.#lab.now(), plan: this.#plan, swaps: [], windows: [] }
    for (const incident of await this.#lab.listEscalating()) {
      for (const { id, person } of pagesDue(incident, context, rotation, incident.ack?.by)) {
        if (this.paged.has(id)) continue
        this.#checkPage(incident, person!)
        this.paged.set(id, person!)
      }
    }
  }

  #checkPage(incident: Incident, person: string) {
    const { title } = this.#lab.card(incident)
    const time = new Date(this.#lab.now()).toISOString().slice(11, 19)
    if (this.#checker.isOver(incident)) this.failures.push(`${time} ${person} is alerted too late about "${title}"`)

    const isFirstPage = ![...this.paged.keys()].some((id) => id.startsWith(`${incident.id}.${incident.alerts}.`))
    const skipsOwner = isFirstPage && incident.handover?.outcome === 'accepted' && person !== colleague
    if (skipsOwner) this.failures.push(`${time} ${person} is alerted before the owner of "${title}"`)
  }
}
