/** An in-memory `HealthStore` for tests that run without Redis. */
import type { Announced, Brief, HealthStore, TokenState } from '../../../src/features/health/health-store.ts'
import type { Report, Snoozes } from '../../../src/features/health/report.ts'

/** Holds the health records of a single cluster, so the methods ignore the cluster name. */
export class MemoryHealth implements HealthStore {
  readonly now: () => number
  #report: Report | undefined
  #announced: Announced = { roundCount: 0, lastSeenAtMsById: {} }
  #tokens: TokenState = { faults: [], changeCount: 0 }
  #snoozes: Snoozes = {}
  readonly #briefs = new Map<string, Brief>()

  constructor(now: () => number) {
    this.now = now
  }

  report = async () => this.#report
  reportStamp = async () => String(this.#report?.checkedAtMs)
  announced = async () => this.#announced
  tokens = async () => this.#tokens
  unwatched = async () => []
  snoozes = async () => this.#snoozes
  briefs = async () => [...this.#briefs.values()]
  saveBrief = async (brief: Brief) => void this.#briefs.set(brief.target, brief)
  deleteBrief = async (brief: Brief) => void this.#briefs.delete(brief.target)

  async saveReport(_: string, report: Report) {
    this.#report = report
  }
  async saveAnnounced(_: string, announced: Announced) {
    this.#announced = announced
  }
  async saveTokens(_: string, state: TokenState) {
    this.#tokens = state
  }
  async changeSnoozes(_: string, change: (current: Snoozes) => Snoozes) {
    this.#snoozes = change(this.#snoozes)
  }
}
