import type { DrillMeans, Drills } from '../../src/drills/drills.ts'
import type { DrillReport } from '../../src/drills/report.ts'
import type { DrillSchedule } from '../../src/drills/schedule.ts'

/** Drills that a test has put there, on nodes that a lab can cut. */
export class MemoryDrills implements Drills {
  reports: DrillReport[] = []
  planned: DrillSchedule[] = []
  readonly done: string[] = []

  readonly provenWithinMs = 90 * 24 * 3600_000

  async draw() {
    return undefined
  }
  means(): DrillMeans {
    return { power: true, network: true, storage: true, restore: 'lab' }
  }
  manualPowerNodes: string[] = []
  async listManualPowerNodes() {
    return this.manualPowerNodes
  }
  async list(cluster: string) {
    return this.reports.filter((one) => one.cluster === cluster)
  }
  async markHandled(id: string) {
    this.done.push(id)
    return true
  }
  async schedules(cluster: string) {
    return this.planned.filter((one) => one.cluster === cluster)
  }
  async cancelRun(schedule: DrillSchedule, at: number, by: string) {
    schedule.runs.unshift({ at, outcome: { type: 'cancelled', by } })
    return true
  }
  async endSchedule({ id }: DrillSchedule) {
    const before = this.planned.length
    this.planned = this.planned.filter((one) => one.id !== id)
    return this.planned.length < before
  }
}
