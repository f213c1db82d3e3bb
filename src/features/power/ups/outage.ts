/**
 * The state that Quorum stores about the UPS of a cluster. `advanceUpsState` in ups-state.ts computes the next state
 * from each poll.
 *
 * An outage usually goes through the stages `watching` (on battery), `counting` (a countdown that people can abort),
 * `shutting-down`, `down`, `awaits-stable` (the mains are back), `starting` and `started`. "The rule" is the UPS rule
 * of quorum.yaml, which decides these steps, and an "order" is its decision to run a shutdown or start job.
 *
 * The UPS is read through Network UPS Tools (NUT), whose flag `FSD` means forced shutdown. All workers share this state
 * through Redis, so its keys must not be renamed without a migration.
 */
import type { Identity } from '../../../core/roles.ts'
import type { JobView } from '../../../core/worker.ts'
import type { UpsFault, UpsReading, UpsRule, UpsStatus, UpsWarning } from '../power.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'

export interface UpsState {
  /** Goes up with each change, so that cards keep their order and a worker notices that another one was faster. */
  version: number
  outage?: Outage
  silence?: UpsSilence
  alerts?: WarningAlert[]
  forcedFlag?: ForcedFlag
  /** The outage for which the external pager may have an open alert. */
  pagerAlert?: { outageBeganAtMs: number; isAccepted: boolean }
}

/**
 * What NUT's flag `FSD` means while it is set. The first two are orders to shut down. `settled`: the order was carried out or aborted,
 * and the UPS may still cut its output. `left-over`: nobody saw it come, or that was before a restart.
 */
export type ForcedFlag = 'set-on-battery' | 'set-on-mains' | 'settled' | 'left-over'

export interface WarningAlert {
  warning: UpsWarning
  /** It names the message. */
  firstAtMs: number
  /** `grace`: it is too early to tell anybody. */
  phase: 'grace' | 'alerted' | 'over'
  sinceMs: number
  /** The phase is new, so each poll gives its message to the outbox. */
  isOffered: boolean
}

/** A time in which the UPS gives no status. */
export interface UpsSilence {
  /** It names the alert, which a UPS that soon falls silent again gets back. */
  firstAtMs: number
  sinceMs: number
  fault: UpsFault
  /** `grace`: it is too early to tell anybody. `back`: the UPS answers again. `relapse`: a grace that follows `back`. */
  phase: 'grace' | 'alerted' | 'back' | 'relapse'
  backAtMs?: number
}

type BatteryStage =
  | 'no-rule'
  | 'watching'
  | 'counting'
  | 'aborted'
  | 'shutting-down'
  | 'person-shuts-down'
  | 'down'
  | 'shutdown-retry'
  | 'shutdown-failed'

type MainsStage = 'mains-back' | 'awaits-job' | 'awaits-stable' | 'awaits-charge' | 'starting' | 'start-retry'

const endStages = ['over', 'left-to-person', 'started', 'start-incomplete', 'start-failed', 'interrupted'] as const

export type OutageStage = BatteryStage | MainsStage | (typeof endStages)[number]

export const hasEnded = ({ stage }: Outage): boolean => endStages.some((end) => end === stage)

/**
 * `paused`: the shutdown is not needed right now. What is left is kept, so that flapping mains cannot put it off for ever.
 * `lost`: Quorum was not running for a while, so the stored time counts no more.
 */
export type Countdown = { state: 'running'; endsAtMs: number } | { state: 'paused'; leftMs: number } | { state: 'lost' }

export type RuleJobKind = 'shutdown' | 'start'

/** A job of the rule. It is stored before it is queued. */
export interface RuleOrder {
  kind: RuleJobKind
  /** Counts the orders of the outage, from 1. The id of the job follows from it. */
  number: number
  atMs: number
  end?: { state: JobView['state']; atMs: number }
}

/** A message of its own, because an edit of the card notifies nobody. Each is posted at most once in an outage. */
export type NoticeKind =
  | 'countdown'
  | 'mains-back'
  | 'mains-lost-again'
  | 'mains-stable'
  | 'shutdown-failed'
  | 'start-failed'

/** From the first reading on battery until the mains are stable again, however often they flap in between. */
export interface Outage {
  /** It names the outage. */
  beganAtMs: number
  stage: OutageStage
  /** It began with somebody's `FSD`, and the mains have not failed since. */
  isOrderedOnMains?: boolean
  /** The newest status, and when it was read. */
  status: UpsStatus
  readAtMs: number
  /** When the UPS was last asked, with or without an answer. Earlier releases did not store it. */
  polledAtMs?: number
  /** Since when polls without a gap have got no status. */
  silentSinceMs?: number
  /** The cluster has gone down since the status was read, or Quorum was away for long. What runs now may well have mains power. */
  isStatusOutdated?: boolean
  /** The status on the card, which follows more slowly. */
  shown: { status: UpsStatus; atMs: number }
  /** How often the mains have failed. */
  failureCount: number
  /** When the mains returned, if they are there. */
  mainsBackAtMs?: number
  /** Since when readings without a gap have said mains. */
  stableSinceMs?: number
  /** Since when readings without a gap have said that the battery is about to end. */
  criticalSinceMs?: number

  countdown?: Countdown
  abortedBy?: Identity
  /** The newest one. */
  order?: RuleOrder
  /** The jobs that were ordered since the mains last came or went. */
  tryCount: number
  /** The rule has ordered a shutdown that no start has followed to its end. */
  owesStart: boolean

  notices: Partial<Record<NoticeKind, { atMs: number }>>
}

/** What the process that polls knows by itself: see `UpsObserver`. */
export interface PollerMemory {
  monotonicMs: number
  /** There is none in its first poll. */
  sinceOwnPollMs: number | undefined
  machineUptimeMs: number
  /** It has read a status without `FSD`. */
  hasSeenNoFlag: boolean
}

/** What a decision is made from. */
export interface UpsPoll {
  /** When the UPS was asked. */
  nowMs: number
  witnessed: PollerMemory
  reading: Exclude<UpsReading, { state: 'not-configured' }>
  rule: UpsRule | undefined
  record: Pick<ShutdownRecord, 'phase' | 'orderedBy' | 'nodes' | 'lastMeasured'> | undefined
  /** The job of `Outage.order`, once it is stored. */
  job: (Pick<JobView, 'state' | 'endedAt'> & { cancelledBy?: Identity | undefined }) | undefined
  /** The shutdown or start that runs right now, a person's or the rule's. */
  runningJob: RuleJobKind | undefined
  /** When the watcher's last poll was, if it found a cluster with quorum. */
  clusterSeenAtMs: number | undefined
}

/** After this time without a status, people are told, and a UPS that was on battery is critical. */
export const silenceGraceMs = 20_000

/** Without a rule, an outage is over when the mains have been there for this long. */
export const defaultStableForMs = 5 * 60_000

/** A worn battery may never reach the runtime of the rule, so the start waits for it no longer than this. */
export const chargeWaitMs = 30 * 60_000
