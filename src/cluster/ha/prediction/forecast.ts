/**
 * Chooses the sentence that says what becomes of each guest of a node, and when. outlook.ts puts that into words.
 *
 * Proxmox's high availability (HA) does not restart a guest at once, because a silent node may still run it. It first
 * fences the node: it waits until the node's lock has expired, by when the node's watchdog has reset it. Then the HA
 * manager chooses another node, whose own HA service (the LRM) starts the guest.
 *
 * Each guest gets one forecast, which is the key of a sentence. For example, an HA guest on a node that went offline
 * 30 s ago `restarts` elsewhere, while a guest without HA `needsNode`: it stays down until the node is back. Whether HA
 * can restart a guest is not decided here: that comes from the prediction (predict-guests.ts), as the guest's
 * `recovery`.
 */
import type { GuestCondition } from '../../../core/evidence/guest-condition.ts'
import { hasGap, type Protection } from '../../../core/evidence/ha-protection.ts'
import type { Reason } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { isBlockedByHardware } from './codes.ts'
import type { PredictionCode } from './impact.ts'
import type { PredictedRecovery } from './recovery.ts'

/** A node, as far as the outlook depends on it. */
export interface OutlookNode {
  name: string
  /** `fenced`: HA has its lock, and may start its guests elsewhere. */
  state: 'online' | 'offline' | 'fencing' | 'fenced'
  /** For how long it has been offline, if that is known. */
  offlineSeconds?: number
  /** Whether the HA manager ran on it, if that is known. */
  isManager?: boolean
  /** It is known to be off. Otherwise an offline node may be running without a network, and so may its guests. */
  isOff?: boolean
  /** It is not in the cluster, but answers Quorum, so it is on. */
  isCutOff?: boolean | undefined
  /** It is online again after a failure, so HA may have to wait for its old locks to expire. */
  isBack?: boolean
  /** It is online, and its HA service or the start of its guests is still to come. */
  isBooting?: boolean
}

/** A guest that runs on the node, or ran there when the node failed. Leave out those that run elsewhere by now. */
export interface OutlookGuest {
  /** Its id in HA, such as `vm:100`. */
  guest: string
  name?: string | undefined
  /** As read last. On a node that is not online it is ignored: Proxmox keeps such guests `running` for a minute. */
  running?: boolean | undefined
  /** Proxmox's HA state, such as `started`, `error` or `freeze`. A guest that HA does not manage has none. */
  haState?: string | undefined
  /** Tells a guest that is stopped from one that has a process and does not work. */
  condition?: GuestCondition | undefined
  /** Its node, although offline, has shown it as stopped. */
  isSeenStopped?: true | undefined
  protection?: Protection | undefined
  /** The node on which HA is expected to restart it, where that is predicted. */
  target?: string
  /** What HA does with it while its node is offline. Without it, that is unknown. */
  recovery?: PredictedRecovery | undefined
}

export interface OutlookFacts {
  node: OutlookNode
  guests: readonly OutlookGuest[]
  hasQuorum: boolean
  /** The node has not failed: somebody asks what would happen. */
  isHypothetical?: boolean
  /** HA was disarmed: it restarts nothing. */
  isHaDisarmed?: boolean
  /** The online nodes whose HA service does not work, so that nothing starts their guests. */
  deadLrmNodes?: readonly string[] | undefined
  /** Why a problem may have gone unseen. */
  unread?: Reason | undefined
  /** The nodes that `node wake` cannot power on. */
  manualPowerNodes?: readonly string[] | undefined
}

/** Seconds from the loss of a node until HA has started its guests elsewhere. */
export interface RecoveryTime {
  from: number
  to: number
}

/**
 * The node's lock expires after 120 s, and the HA manager checks it every 10 s. If the HA manager was lost with the node, another node
 * takes over first, which costs a minute more. Measured on recorded failures: 121 to 125 s, with the manager 181 s.
 */
export function recoveryTime(isManager?: boolean): RecoveryTime {
  return { from: isManager ? 180 : 120, to: isManager === false ? 180 : 240 }
}

/** What will become of a guest that needs something to happen. */
export type GuestForecast = keyof Strings['ha']['outlook']['forecasts']

/** Guests about which one sentence can be said. */
export interface ForecastGroup {
  forecast: GuestForecast
  target: string | undefined
  guests: OutlookGuest[]
}

/** HA states of guests that are stopped because somebody wants that. */
const stoppedOnRequest = new Set(['stopped', 'disabled', 'request_stop', 'stopping'])

export const isManagedState = (haState: string | undefined): haState is string =>
  haState !== undefined && haState !== 'ignored'

/** Whether the guest should be running and is not. */
export function isDown({ running, haState }: OutlookGuest, node: OutlookNode): boolean {
  if (stoppedOnRequest.has(haState ?? '')) return false
  return node.state !== 'online' || running === false
}

export function groupByForecast(facts: OutlookFacts): ForecastGroup[] {
  const groups = new Map<string, ForecastGroup>()

  for (const guest of facts.guests) {
    const forecast = findForecast(guest, facts)
    if (forecast === undefined) continue

    // Guests share a sentence only if it names the same target, rule and nodes for all of them.
    const target = forecast === 'restarts' ? guest.target : undefined
    const { rule, unfitNodes } = forecast === 'restarts' ? {} : (guest.recovery ?? {})
    const key = [forecast, target, rule, unfitNodes].join()
    if (!groups.has(key)) groups.set(key, { forecast, target, guests: [] })
    groups.get(key)!.guests.push(guest)
  }

  return [...groups.values()]
}

const forecastByCondition: Partial<Record<GuestCondition, GuestForecast>> = {
  paused: 'paused',
  halted: 'hangs',
  'start-failed': 'hangs',
  frozen: 'ioError',
  starting: 'booting',
  unfamiliar: 'unclear',
  unknown: 'unclear',
}

/** Finds a fault of HA itself, which needs a person even while the guest runs. */
function findHaFault({ protection }: OutlookGuest): GuestForecast | undefined {
  if (protection?.verdict === 'unknown') return 'haUnknown'
  if (hasGap(protection, 'no-manager')) return 'noManager'
  if (hasGap(protection, 'disarmed')) return 'disarmed'
  return hasGap(protection, 'dead-lrm') ? 'deadLrm' : undefined
}

/** A guest has no forecast if it works, is stopped on request, or waits for quorum as everything does. */
function findForecast(guest: OutlookGuest, facts: OutlookFacts): GuestForecast | undefined {
  const { node, hasQuorum, isHaDisarmed, deadLrmNodes = [] } = facts
  const { haState } = guest
  const isOnline = node.state === 'online'

  if (haState === 'error') return 'error'

  const guestFault = isOnline && guest.condition ? forecastByCondition[guest.condition] : undefined
  const fault = guestFault ?? findHaFault(guest)
  if (fault !== undefined) return fault

  if (!isDown(guest, node)) return undefined
  if (!isManagedState(haState)) return isOnline ? 'needsStart' : 'needsNode'

  if (!hasQuorum) return undefined
  if (isHaDisarmed) return 'disarmed'
  if (node.isBooting) return 'startsAfterBoot'
  if (haState === 'freeze') return isOnline ? 'unfreezes' : 'frozen'

  if (isOnline) {
    if (deadLrmNodes.includes(node.name)) return 'deadLrm'
    // With `ha-rebalance-on-start`, HA chooses the node of a requested start again.
    if (haState.startsWith('request_start')) return 'startsOnRequest'
    return node.isBack ? 'startsAfterFailure' : 'starts'
  }

  const forecast = toForecast(guest.recovery)
  // HA's own state `recovery` shows that it has looked for a node and found none.
  if (haState === 'recovery') return forecast === 'maintenance' ? forecast : 'noTarget'

  const isAwaited = ['restarts', 'mayRestart', 'deadTarget', 'haUnknown'].includes(forecast)
  return isAwaited && secondsToRecovery(node).to === 0 ? 'overdue' : forecast
}

const forecastByCode: Partial<Record<PredictionCode, GuestForecast>> = {
  'in-error': 'error',
  disarmed: 'disarmed',
  'no-manager': 'noManager',
  'dead-lrm': 'deadTarget',
  'is-frozen': 'frozen',
  'in-maintenance': 'maintenance',
  strict: 'barred',
  apart: 'keptApart',
  'apart-on-preferred': 'keptApart',
  'no-node': 'noTarget',
  'start-unknown': 'mayRestart',
  'may-not-start': 'mayRestart',
  'rule-unknown': 'ruleUnknown',
  'order-unknown': 'orderUnknown',
}

/** Only a predicted restart gives `restarts`. */
function toForecast(recovery: PredictedRecovery | undefined): GuestForecast {
  if (!recovery) return 'haUnknown'
  if (recovery.outcome === 'moves') return 'restarts'

  const forecast = forecastByCode[recovery.code]
  if (forecast !== undefined) return forecast
  if (!isBlockedByHardware(recovery)) return 'haUnknown'
  return recovery.unfitNodes === undefined ? 'tied' : 'startFails'
}

/** For how long a node in each state has been offline at least. */
const minOfflineSeconds = { online: 0, offline: 0, fencing: 60, fenced: 120 }

/** How long HA may take to start the guests once their node is fenced. */
const startAfterFencingSeconds = 60

/** Computes what is left of the recovery time. It is zero once the recovery is overdue. */
export function secondsToRecovery({ state, offlineSeconds, isManager }: OutlookNode): RecoveryTime {
  const { from, to } = recoveryTime(isManager)
  const elapsedSeconds = offlineSeconds ?? minOfflineSeconds[state]

  // Once the node is fenced, HA is about to start its guests, however long the rest took.
  if (state === 'fenced')
    return { from: 0, to: elapsedSeconds < to + startAfterFencingSeconds ? startAfterFencingSeconds : 0 }
  return { from: Math.max(0, from - elapsedSeconds), to: Math.max(0, to - elapsedSeconds) }
}
