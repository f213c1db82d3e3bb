/**
 * A state machine that decides what to tell users while Redis isn't accepting writes. The caller feeds it the result of
 * every test write (probe) and UPS reading, and it returns the notices that are due:
 *
 * 1. `cannot-store`, once probes have been failing for 20 seconds.
 * 2. `on-battery` and `on-mains`, if a cluster loses or regains power during the announced outage.
 * 3. `stores-again`, after five successful probes in a row.
 */
import type { StoreFault } from '../../engine/store/write-probe.ts'
import type { UpsReading, UpsStatus } from '../../features/power/power.ts'

/** Something to announce. `cut` numbers a cluster's power cuts within one Redis outage, starting at 1. */
export type Notice =
  | { kind: 'cannot-store'; fault: StoreFault }
  | { kind: 'on-battery'; cluster: string; cut: number; status: UpsStatus }
  | { kind: 'on-mains'; cluster: string; cut: number }
  | { kind: 'stores-again' }

/** How long probes must fail before we raise the alarm. It is longer than a Redis restart takes. */
const alarmAfterMs = 20_000
/**
 * The most that one probe can add to the failure time. If our process was frozen, it didn't see Redis fail for that
 * long.
 */
const maxCountedRoundMs = 7000
/** How many probes must succeed in a row, because a Redis at its limit still accepts the occasional write. */
const probesUntilRecovered = 5
/** How many UPS readings must agree, so that a brief change of power source neither raises nor ends a warning. */
const readingsUntilSteady = 3

/** What we know about one cluster's power supply during the current outage. */
interface Supply {
  status: UpsStatus
  /** How many consecutive readings have had the same `isOnBattery` result. */
  steadyRounds: number
  /** The number of power cuts announced so far. */
  cut: number
  /** Whether the last thing that we announced for this cluster was `on-battery`. */
  isAnnounced: boolean
}

const isOnBattery = ({ source }: UpsStatus): boolean => source === 'battery'

export class StoreOutage {
  /** `suspected` means that a probe has failed, but nobody has been notified yet. */
  state: 'none' | 'suspected' | 'announced' = 'none'
  #failingMs = 0
  #goodProbes = 0
  readonly #supplies = new Map<string, Supply>()

  /**
   * Records the result of a probe, and returns the notices that are now due.
   *
   * @param elapsedMs the time since the previous probe, on a monotonic clock
   */
  takeProbe(result: StoreFault | 'writable', elapsedMs: number): Notice[] {
    if (result === 'writable') return this.#takeGoodProbe()

    this.#goodProbes = 0
    if (this.state === 'none') {
      this.state = 'suspected'
      return []
    }

    // Announce only on the probe that crosses the threshold.
    const wasAlreadyDue = this.#failingMs >= alarmAfterMs
    this.#failingMs += Math.min(elapsedMs, maxCountedRoundMs)
    if (wasAlreadyDue || this.#failingMs < alarmAfterMs) return []

    this.state = 'announced'
    return [{ kind: 'cannot-store', fault: result }]
  }

  #takeGoodProbe(): Notice[] {
    this.#goodProbes += 1
    if (this.#goodProbes < probesUntilRecovered) return []

    const wasAnnounced = this.state === 'announced'
    this.state = 'none'
    this.#failingMs = 0
    this.#supplies.clear()
    return wasAnnounced ? [{ kind: 'stores-again' }] : []
  }

  /**
   * Records a UPS reading, and returns the notices that are now due. If the UPS stops responding, we assume its last
   * status, because the network switch in front of it may have lost power.
   */
  takeUps(cluster: string, reading: UpsReading): Notice[] {
    const previous = this.#supplies.get(cluster)
    const status = reading.state === 'read' ? reading : previous?.status
    if (!status) return []

    const supply = previous ?? { status, steadyRounds: 0, cut: 0, isAnnounced: false }
    supply.steadyRounds = isOnBattery(status) === isOnBattery(supply.status) ? supply.steadyRounds + 1 : 1
    supply.status = status
    this.#supplies.set(cluster, supply)

    // Only announce a steady power source that differs from the one that we last announced.
    const hasChanged = supply.steadyRounds >= readingsUntilSteady && isOnBattery(status) !== supply.isAnnounced
    if (this.state !== 'announced' || !hasChanged) return []

    supply.isAnnounced = isOnBattery(status)
    if (!isOnBattery(status)) return [{ kind: 'on-mains', cluster, cut: supply.cut }]

    supply.cut += 1
    return [{ kind: 'on-battery', cluster, cut: supply.cut, status }]
  }
}
