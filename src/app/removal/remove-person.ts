/**
 * Carries out `team remove`: removes a person from the team, and closes what they have left open.
 *
 * The removal itself is one write, which stores its time. From then on, `Access.wasRemovedSince` rejects the person's
 * earlier sessions, links, requests, approvals and jobs. The rest of this file makes the cards and lists say so, and
 * ends what needs no further decision to go on, such as a page that is ringing.
 */
import type { RemovalResult } from '../../cluster/access/removal.ts'
import type { Member } from '../../cluster/access/team-record.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Identity, Person } from '../../core/roles.ts'
import { findPendingHandover } from '../../features/incidents/handover.ts'
import { planHash } from '../../orders/agreed-plan.ts'
import { askForApproval } from '../../orders/approvals.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { dropOrder } from '../../orders/flow/decisions.ts'
import { endCardsOf } from '../../orders/flow/review-cards.ts'
import { planOrder } from '../../orders/planning.ts'
import type { Runtime } from '../runtime.ts'
import { announceRemoval } from './notices.ts'

const maxListedCount = 10_000

export class PersonRemoval {
  readonly #person: Person
  readonly #admin: Identity
  readonly #runtime: Runtime
  readonly #services: DispatchServices

  constructor(person: Person, admin: Identity, runtime: Runtime, services: DispatchServices) {
    this.#person = person
    this.#admin = admin
    this.#runtime = runtime
    this.#services = services
  }

  /**
   * @param members the person's stored members, as the plan saw them
   * @throws UserError `team-changed` if they have changed since
   */
  async carryOut(members: readonly Member[]): Promise<RemovalResult> {
    const { team, oncall, pages, now } = this.#services
    // Read the swaps first, because the list leaves out those of people who have left the rotation.
    const swaps = await oncall.swaps()
    await team.removePerson(this.#person, members, now())
    await announceRemoval(this.#runtime)

    const ownSwaps = swaps.filter(({ person, until }) => this.#isPerson(person) && until > oncall.now())
    for (const swap of ownSwaps) await oncall.deleteSwap(swap, this.#admin)

    const pageCount = await pages.revokePagesOf(this.#person.ids)
    // Drop the orders before the jobs, because cancelling a job resumes the orders that wait for it.
    const requests = (await this.#dropOrders()) + (await endCardsOf(this.#person, this.#services))
    const { cancelledCount, runningJobs } = await this.#cancelJobs()
    const ended = {
      requests,
      jobs: cancelledCount,
      schedules: (await this.#endSchedules()) + (await this.#deleteBriefs()),
      handovers: await this.#revokeHandovers(),
      pages: pageCount,
      swaps: ownSwaps.length,
      approvals: await this.#withdrawApprovals(),
    }
    return { ended, runningJobs }
  }

  /** Returns whether a name or an account is the removed person's. */
  #isPerson = (who: string): boolean => who === this.#person.name || this.#person.ids.includes(who)

  #hasDecided({ requester, approvedBy }: { requester: Identity; approvedBy: readonly Identity[] }): boolean {
    return [requester, ...approvedBy].some(this.#isPerson)
  }

  /** Cancels the person's pending orders, and the orders that only wait to be carried out with their approval. */
  async #dropOrders(): Promise<number> {
    const { pendingOrders } = this.#services
    const own = await Promise.all(this.#person.ids.map((account) => pendingOrders.listOf(account)))
    const approved = (await pendingOrders.listWaiting()).filter(
      ({ order, answer }) => answer && this.#isPerson(answer.identity) && !this.#isPerson(order.requester),
    )

    let count = 0
    for (const pending of [...own.flat(), ...approved]) {
      try {
        const click = { identity: this.#admin, target: pending.order.target, action: 'cancel' } as const
        await dropOrder(click, pending, this.#services)
        count++
      } catch (error) {
        // A `UserError` means that the order has just ended or is becoming a job.
        if (!(error instanceof UserError)) throw error
      }
    }
    return count
  }

  /** Takes the person's approvals off the open requests of others, whose cards then ask for one more. */
  async #withdrawApprovals(): Promise<number> {
    const { pendingOrders } = this.#services
    let count = 0
    for (const pending of await pendingOrders.listAwaitingApproval()) {
      const approvedBy = pending.approvedBy.filter((account) => !this.#isPerson(account))
      if (pending.hasBegun || approvedBy.length === pending.approvedBy.length) continue

      const next = { ...pending, approvedBy, version: pending.version + 1 }
      if (!(await pendingOrders.save(next))) continue
      count++
      await bestEffort(this.#showMissingApprovals(next), 'the next approval updates the card')
    }
    return count
  }

  async #showMissingApprovals(pending: PendingOrder): Promise<void> {
    const plan = await planOrder(pending.order, this.#services)
    // Leave the card as it is if the plan has changed. The next click then shows the change and asks again.
    if (plan.kind === 'answer' || planHash(pending.order, plan, this.#services) !== pending.shown?.hash) return
    await askForApproval(pending, plan, this.#services)
  }

  /** Cancels the jobs that the person requested or approved, unless they have begun. */
  async #cancelJobs(): Promise<{ cancelledCount: number; runningJobs: string[] }> {
    const { jobs } = this.#services
    const { jobStore } = this.#runtime
    // Search the job list, because `work` has neither the scheduled jobs nor who approved a job.
    const scheduled = await jobs.list({ scheduled: true, limit: maxListedCount })
    const live = await jobs.list({ live: true, limit: maxListedCount })

    let cancelledCount = 0
    const runningJobs: string[] = []
    for (const id of new Set([...scheduled, ...live].map((job) => job.id))) {
      const record = await jobStore.record(id)
      if (!record || !this.#hasDecided(record)) continue

      if (await jobStore.hasStoredProgress(id)) runningJobs.push(id)
      else if ((await jobs.cancel(id, this.#admin)) !== 'ended') cancelledCount++
    }
    return { cancelledCount, runningJobs }
  }

  /** Ends the recurring drills and restore tests that the person requested or approved. */
  async #endSchedules(): Promise<number> {
    const { clusterNames, drills, restoreTests } = this.#services
    let count = 0
    for (const cluster of clusterNames) {
      const drillSchedules = (await drills.schedules(cluster)).filter((schedule) => this.#hasDecided(schedule))
      for (const schedule of drillSchedules) await drills.endSchedule(schedule, this.#admin)

      const testSchedules = (await restoreTests.schedules(cluster)).filter((schedule) => this.#hasDecided(schedule))
      for (const schedule of testSchedules) await restoreTests.endSchedule(schedule, this.#admin)
      count += drillSchedules.length + testSchedules.length
    }
    return count
  }

  /** Deletes the scheduled health reports that go to the person's direct messages. */
  async #deleteBriefs(): Promise<number> {
    const { health } = this.#services
    const briefs = (await health.briefs()).filter(({ reader }) => reader !== undefined && this.#isPerson(reader))
    for (const brief of briefs) await health.deleteBrief(brief)
    return briefs.length
  }

  /** Ends the pending handovers from and to the person. */
  async #revokeHandovers(): Promise<number> {
    const { incidents, pages } = this.#services
    let count = 0
    for (const incident of await incidents.list({ live: true })) {
      const handover = findPendingHandover(incident)
      if (!handover || ![handover.from, ...handover.accounts].some(this.#isPerson)) continue

      const { done } = await incidents.act(incident.id, { kind: 'revoke', by: this.#admin, page: handover.page }, {})
      await pages.followHandover(handover.page)
      if (done) count++
    }
    return count
  }
}
