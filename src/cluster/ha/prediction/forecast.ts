/**
 * Decides what to tell the user about the guests of a failed node: what will happen to each, and how soon.
 *
 * Each guest gets at most one "forecast", which is the key of a sentence that `outlook.ts` formats. For example, an HA
 * guest on a node that went offline 30 s ago gets `restarts`, while a guest without HA gets `needsNode` (it stays down
 * until the node is back). Whether HA can restart a guest is an input here: `recovery` comes from `predict-guests.ts`.
 *
 * High availability (HA) doesn't restart guests immediately, because an unreachable node may still be running them. It
 * first fences the node: it waits for the node's lock to expire, by which time the node's watchdog has reset it. Then
 * the HA manager picks another node, whose local HA service (the LRM) starts the guest.
 */
import type { GuestCondition } from '../../../core/evidence/guest-condition.ts'
import { hasGap, isHaMoving, type Protection } from '../../../core/evidence/ha-protection.ts'
import type { Reason } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import { isBlockedByHardware } from './codes.ts'
import type { PredictionCode } from './impact.ts'
import type { PredictedRecovery } from './recovery.ts'

/** The facts about a node that the forecasts depend on. */
export interface OutlookNode {
  name: string
  /** `fenced` means that HA has acquired the node's lock and may start its guests elsewhere. */
  state: 'online' | 'offline' | 'fencing' | 'fenced'
  /** How long the node has been offline, if known. */
  offlineSeconds?: number
  /** Whether the HA manager ran on this node, if known. */
  isManager?: boolean
  /**
   * The node is known to be powered off. Otherwise, an offline node and its guests may be running without a network.
   */
  isOff?: boolean
  /** The node has dropped out of the cluster but still responds to our requests, so it's powered on. */
  isCutOff?: boolean | undefined
  /** The node is online again after a failure, so HA may have to wait for its old locks to expire. */
  isBack?: boolean
  /** The node is online, but hasn't yet started its HA service or its guests. */
  isBooting?: boolean
}

/** A guest that runs on the node, or ran there when it failed. Callers must omit guests that now run elsewhere. */
export interface OutlookGuest {
  /** The guest's HA ID, such as `vm:100`. */
  guest: string
  name?: string | undefined
  /**
   * The last known power state. Ignored unless the node is online, since Proxmox keeps showing `running` for a minute.
   */
  running?: boolean | undefined
  /** Proxmox's HA state, such as `started`, `error` or `freeze`. Undefined if HA doesn't manage the guest. */
  haState?: string | undefined
  /** Distinguishes a stopped guest from one whose process exists but isn't working, such as a paused guest. */
  condition?: GuestCondition | undefined
  /** Set if the guest's node, although offline in the cluster, has reported the guest as stopped. */
  isSeenStopped?: true | undefined
  /** Set if HA has recovered the guest to this node, which lacks one of its disks. */
  isStranded?: boolean | undefined
  protection?: Protection | undefined
  /** The node on which HA is predicted to restart the guest, if there is such a prediction. */
  target?: string
  /** What HA is predicted to do with the guest while its node is offline. Undefined means unknown. */
  recovery?: PredictedRecovery | undefined
}

export interface OutlookFacts {
  node: OutlookNode
  guests: readonly OutlookGuest[]
  hasQuorum: boolean
  /** HA is disarmed, so it restarts nothing. */
  isHaDisarmed?: boolean
  /** The online nodes whose HA service (LRM) isn't working, so that nothing starts their guests. */
  deadLrmNodes?: readonly string[] | undefined
  /** Why some data couldn't be read, in which case we may have missed a problem. */
  unread?: Reason | undefined
  /** The nodes that the `node wake` command can't power on. */
  manualPowerNodes?: readonly string[] | undefined
}

/** A range of seconds from the loss of a node until HA has started its guests elsewhere. */
export interface RecoveryTime {
  from: number
  to: number
}

/**
 * Returns how long HA is expected to take to recover a failed node's guests. The range is wider if `isManager` is
 * unknown.
 *
 * The node's lock expires after 120 s, and the HA manager checks it every 10 s. If the manager ran on the failed node,
 * another node must take over first, which adds a minute. Recorded failures took 121 to 125 s, or 181 s with the
 * manager.
 */
export function recoveryTime(isManager?: boolean): RecoveryTime {
  return { from: isManager ? 180 : 120, to: isManager === false ? 180 : 240 }
}

/** The key of a sentence that says what will happen to a guest that is down or has a problem. */
export type GuestForecast = keyof Strings['ha']['outlook']['forecasts']

/** Guests that can be described by the same sentence. */
export interface ForecastGroup {
  forecast: GuestForecast
  target: string | undefined
  guests: OutlookGuest[]
}

/** The HA states of guests that are stopped, or stopping, on purpose. */
const stoppedOnRequest = new Set(['stopped', 'disabled', 'request_stop', 'stopping'])

export const isManagedState = (haState: string | undefined): haState is string =>
  haState !== undefined && haState !== 'ignored'

/** Returns whether the guest should be running but isn't. */
export function isDown({ running, haState }: OutlookGuest, node: OutlookNode): boolean {
  if (stoppedOnRequest.has(haState ?? '')) return false
  return node.state !== 'online' || running === false
}

/** Determines each guest's forecast, and groups the guests that can share a sentence. Omits guests without one. */
export function groupByForecast(facts: OutlookFacts): ForecastGroup[] {
  const groups = new Map<string, ForecastGroup>()

  for (const guest of facts.guests) {
    const forecast = findForecast(guest, facts)
    if (forecast === undefined) continue

    // Guests can only share a sentence if it mentions the same target, rule and nodes for all of them.
    const target = forecast === 'restarts' ? guest.target : undefined
    const { rule, unfitNodes } = forecast === 'restarts' ? {} : (guest.recovery ?? {})
    const key = [forecast, target, rule, unfitNodes].join()
    if (!groups.has(key)) groups.set(key, { forecast, target, guests: [] })
    groups.get(key)!.guests.push(guest)
  }

  return [...groups.values()]
}

/** The forecasts for a guest whose node is online. `frozen` means that QEMU is waiting after a failed disk write. */
const forecastByCondition: Partial<Record<GuestCondition, GuestForecast>> = {
  paused: 'paused',
  halted: 'hangs',
  'start-failed': 'hangs',
  frozen: 'ioError',
  starting: 'booting',
  unfamiliar: 'unclear',
  unknown: 'unclear',
}

/** Returns the forecast for a problem with HA itself, which needs an admin's attention even while the guest runs. */
function findHaFault({ protection }: OutlookGuest): GuestForecast | undefined {
  if (protection?.verdict === 'unknown') return 'haUnknown'
  if (hasGap(protection, 'no-manager')) return 'noManager'
  if (hasGap(protection, 'disarmed')) return 'disarmed'
  return hasGap(protection, 'dead-lrm') ? 'deadLrm' : undefined
}

/**
 * Returns the guest's forecast, or `undefined` if the guest is fine, is stopped on purpose, or is just waiting for
 * quorum like everything else. Checks these cases in order:
 *
 * 1. The guest or HA itself has a fault.
 * 2. The guest isn't down, or HA doesn't manage it.
 * 3. HA can't act yet: no quorum, disarmed, the node is booting, or the guest is frozen.
 * 4. The node is online, so HA will start the guest.
 * 5. The node isn't online, so the predicted recovery decides.
 */
function findForecast(guest: OutlookGuest, facts: OutlookFacts): GuestForecast | undefined {
  const { node, hasQuorum, isHaDisarmed, deadLrmNodes = [] } = facts
  const { haState } = guest
  const isOnline = node.state === 'online'

  if (guest.isStranded && isOnline && isDown(guest, node)) return 'stranded'
  if (haState === 'error') return 'error'

  const guestFault = isOnline && guest.condition ? forecastByCondition[guest.condition] : undefined
  const fault = guestFault ?? findHaFault(guest)
  if (fault !== undefined) return fault

  if (!isDown(guest, node)) return undefined
  if (!isManagedState(haState)) return isOnline ? 'needsStart' : 'needsNode'

  if (!hasQuorum) return undefined
  if (isHaDisarmed) return 'disarmed'
  if (node.isBooting) return 'startsAfterBoot'
  // HA freezes a guest while its node reboots or its HA services restart, and no other node takes it over.
  if (haState === 'freeze') return isOnline ? 'unfreezes' : 'frozen'

  if (isOnline) {
    if (deadLrmNodes.includes(node.name)) return 'deadLrm'
    // HA repeats a failing move forever, so don't promise a start.
    if (isHaMoving(haState) && haState !== 'request_start_balance') return 'moving'
    // A requested start gets its own forecast, because HA picks the node again if `ha-rebalance-on-start` is set.
    if (haState.startsWith('request_start')) return 'startsOnRequest'
    return node.isBack ? 'startsAfterFailure' : 'starts'
  }

  const forecast = toForecast(guest.recovery)
  // The HA state `recovery` means that HA has already looked for a node and found none.
  if (haState === 'recovery') return forecast === 'maintenance' ? forecast : 'noTarget'

  // If we're still waiting for a restart although the expected time has passed, report it as overdue.
  const isRestartPending = ['restarts', 'mayRestart', 'deadTarget', 'haUnknown'].includes(forecast)
  return isRestartPending && secondsToRecovery(node).to === 0 ? 'overdue' : forecast
}

/** The forecast for each reason why a restart isn't certain. `toForecast` handles drives and devices separately. */
const forecastByCode: Partial<Record<PredictionCode, GuestForecast>> = {
  'in-error': 'error',
  disarmed: 'disarmed',
  'no-manager': 'noManager',
  // HA may pick a node whose LRM isn't working.
  'dead-lrm': 'deadTarget',
  'is-frozen': 'frozen',
  'in-maintenance': 'maintenance',
  // The guest's group allows none of the remaining nodes.
  strict: 'barred',
  apart: 'keptApart',
  'apart-on-preferred': 'keptApart',
  'no-node': 'noTarget',
  'start-unknown': 'mayRestart',
  'may-not-start': 'mayRestart',
  'rule-unknown': 'ruleUnknown',
  'order-unknown': 'orderUnknown',
  'migration-unknown': 'migrationUnknown',
}

/** Converts a predicted recovery into a forecast. Only returns `restarts` if a restart is actually predicted. */
function toForecast(recovery: PredictedRecovery | undefined): GuestForecast {
  if (!recovery) return 'haUnknown'
  if (recovery.outcome === 'moves') return 'restarts'

  const forecast = forecastByCode[recovery.code]
  if (forecast !== undefined) return forecast
  if (!isBlockedByHardware(recovery)) return 'haUnknown'
  // A drive or device is in the way. It either ties the guest to its node, or is missing on the nodes that HA tries
  // (`unfitNodes`).
  return recovery.unfitNodes === undefined ? 'tied' : 'startFails'
}

/** The minimum time that a node in each state must have been offline. Used when the actual time is unknown. */
const minOfflineSeconds = { online: 0, offline: 0, fencing: 60, fenced: 120 }

/** How long HA may take to start the guests once their node is fenced. */
const startAfterFencingSeconds = 60

/** Returns the remaining recovery time. `to` is 0 once the recovery is overdue. */
export function secondsToRecovery({ state, offlineSeconds, isManager }: OutlookNode): RecoveryTime {
  const { from, to } = recoveryTime(isManager)
  const elapsedSeconds = offlineSeconds ?? minOfflineSeconds[state]

  // Once the node is fenced, HA is about to start its guests, so report a short fixed range until that is overdue too.
  if (state === 'fenced')
    return { from: 0, to: elapsedSeconds < to + startAfterFencingSeconds ? startAfterFencingSeconds : 0 }
  return { from: Math.max(0, from - elapsedSeconds), to: Math.max(0, to - elapsedSeconds) }
}
