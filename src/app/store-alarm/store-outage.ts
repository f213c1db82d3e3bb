/**
 * Decides what people hear while Redis takes no writes. It is given the result of each probe and of each UPS, and returns
 * what is new: after 20 s of failed probes `cannot-store`, then perhaps `on-battery`, and at the end `stores-again`.
 */
import type { StoreFault } from '../../engine/store/write-probe.ts'
import type { UpsReading, UpsStatus } from '../../features/power/power.ts'

/** `cut` numbers the power cuts of a cluster within one outage of Redis. */
export type Notice =
  | { kind: 'cannot-store'; fault: StoreFault }
  | { kind: 'on-battery'; cluster: string; cut: number; status: UpsStatus }
  | { kind: 'on-mains'; cluster: string; cut: number }
  | { kind: 'stores-again' }

/** This is longer than a restart of Redis. */
const alarmAfterMs = 20_000
/** A process that was frozen has not seen Redis fail for all that time. */
const maxCountedRoundMs = 7000
/** A Redis at its limit takes a write now and then. */
const probesUntilRecovered = 5
/** A brief change of the power source neither raises a warning nor ends one. */
const readingsUntilSteady = 3

interface Supply {
  status: UpsStatus
  /** For how many rounds it has been on battery, or not. */
  steadyRounds: number
  cut: number
  isAnnounced: boolean
}

const isOnBattery = ({ source }: UpsStatus): boolean => source === 'battery'

export class StoreOutage {
  /** `suspected`: a probe has failed, and nobody has been told. */
  state: 'none' | 'suspected' | 'announced' = 'none'
  #failingMs = 0
  #goodProbes = 0
  readonly #supplies = new Map<string, Supply>()

  /** @param elapsedMs since the probe before, on a monotonic clock */
  takeProbe(result: StoreFault | 'writable', elapsedMs: number): Notice[] {
    if (result === 'writable') return this.#takeGoodProbe()

    this.#goodProbes = 0
    if (this.state === 'none') {
      this.state = 'suspected'
      return []
    }

    const wasDue = this.#failingMs >= alarmAfterMs
    this.#failingMs += Math.min(elapsedMs, maxCountedRoundMs)
    if (wasDue || this.#failingMs < alarmAfterMs) return []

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

  /** A UPS that falls silent keeps its last status: the network switch in front of it may have lost power. */
  takeUps(cluster: string, reading: UpsReading): Notice[] {
    const previous = this.#supplies.get(cluster)
    const status = reading.state === 'read' ? reading : previous?.status
    if (!status) return []

    const supply = previous ?? { status, steadyRounds: 0, cut: 0, isAnnounced: false }
    supply.steadyRounds = isOnBattery(status) === isOnBattery(supply.status) ? supply.steadyRounds + 1 : 1
    supply.status = status
    this.#supplies.set(cluster, supply)

    const hasChanged = supply.steadyRounds >= readingsUntilSteady && isOnBattery(status) !== supply.isAnnounced
    if (this.state !== 'announced' || !hasChanged) return []

    supply.isAnnounced = isOnBattery(status)
    if (!isOnBattery(status)) return [{ kind: 'on-mains', cluster, cut: supply.cut }]

    supply.cut += 1
    return [{ kind: 'on-battery', cluster, cut: supply.cut, status }]
  }
}
