/**
 * Types for the state that Quorum stores about a cluster's UPS, which it reads through Network UPS Tools (NUT). After
 * each poll, `advanceUpsState` in `ups-state.ts` computes the next state.
 *
 * A typical outage goes through the stages `watching` (on battery), `counting` (a countdown that users can abort),
 * `shutting-down`, `down`, `awaits-stable` (mains power is back), `starting` and `started`. The UPS rule in
 * `quorum.yaml` ("the rule") controls these steps. Its decision to run a shutdown or start job is called an order.
 *
 * All workers share this state through Redis, so don't rename its keys without a migration.
 */
import type { Identity } from '../../../core/roles.ts'
import type { JobView } from '../../../core/worker.ts'
import type { UpsFault, UpsReading, UpsRule, UpsStatus, UpsWarning } from '../power.ts'
import type { ShutdownRecord } from '../shutdown-record.ts'

export interface UpsState {
  /** Increases with every change. Used to order chat message updates and to detect concurrent writes. */
  version: number
  outage?: Outage
  silence?: UpsSilence
  alerts?: WarningAlert[]
  forcedFlag?: ForcedFlag
}

/**
 * How we interpret NUT's `FSD` (forced shutdown) flag while it is set:
 *
 * - `set-on-battery`, `set-on-mains`: the flag is a request to shut down.
 * - `settled`: that shutdown was carried out or aborted, but the UPS may still cut its output.
 * - `left-over`: we didn't see the flag appear, or only saw that before a restart, so it isn't treated as a request.
 */
export type ForcedFlag = 'set-on-battery' | 'set-on-mains' | 'settled' | 'left-over'

/** Tracks the chat alert for a warning from the UPS, such as a worn battery. */
export interface WarningAlert {
  warning: UpsWarning
  /** When the warning first appeared. Identifies its chat message. */
  firstAtMs: number
  /** During `grace`, the warning hasn't lasted long enough to notify anyone. */
  phase: 'grace' | 'alerted' | 'over'
  /** When the current phase began. */
  sinceMs: number
  /** True for a short time after a phase change, during which every poll passes the message to the outbox. */
  isOffered: boolean
}

/** A period during which the UPS doesn't report its status. */
export interface UpsSilence {
  /** When the silence first began. Identifies the alert, which is reused if the UPS soon goes silent again. */
  firstAtMs: number
  sinceMs: number
  fault: UpsFault
  /**
   * Where the alert stands:
   *
   * - `grace`: the silence hasn't lasted long enough to notify anyone.
   * - `alerted`: users have been notified.
   * - `back`: the UPS is responding again.
   * - `relapse`: like `grace`, but following `back`.
   */
  phase: 'grace' | 'alerted' | 'back' | 'relapse'
  backAtMs?: number
}

type BatteryStage =
  // On battery, but quorum.yaml has no rule, so we only report it.
  | 'no-rule'
  | 'watching'
  | 'counting'
  | 'aborted'
  | 'shutting-down'
  // A user is already running `cluster shutdown`.
  | 'person-shuts-down'
  | 'down'
  | 'shutdown-retry'
  | 'shutdown-failed'

/**
 * The stages after mains power has returned. `mains-back` is used if we don't have to start the cluster. The `awaits-…`
 * stages delay the start for a running job, for stable power, or for the UPS to recharge.
 */
type MainsStage = 'mains-back' | 'awaits-job' | 'awaits-stable' | 'awaits-charge' | 'starting' | 'start-retry'

/**
 * The stages that finish an outage. `left-to-person` means that the cluster is off and we won't start it, and
 * `interrupted` that the power failed again during the start.
 */
const endStages = ['over', 'left-to-person', 'started', 'start-incomplete', 'start-failed', 'interrupted'] as const

export type OutageStage = BatteryStage | MainsStage | (typeof endStages)[number]

export const hasEnded = ({ stage }: Outage): boolean => endStages.some((end) => end === stage)

/**
 * The countdown to the shutdown. Besides `running`, it can be:
 *
 * - `paused`: no shutdown is needed right now. We keep the remaining time, so that flapping power can't postpone the
 *   shutdown forever.
 * - `lost`: Quorum wasn't running for a while, so the stored end time is no longer valid.
 */
export type Countdown = { state: 'running'; endsAtMs: number } | { state: 'paused'; leftMs: number } | { state: 'lost' }

export type RuleJobKind = 'shutdown' | 'start'

/** The rule's decision to run a shutdown or start job. It is stored before the job is queued. */
export interface RuleOrder {
  kind: RuleJobKind
  /** The order's position within the outage, starting at 1. The job ID is derived from it. */
  number: number
  atMs: number
  /** The job's result. Undefined until the job has finished. */
  end?: { state: JobView['state']; atMs: number }
}

/**
 * Events that get a separate chat message, because editing the outage's existing message doesn't notify anyone. Each
 * kind is posted at most once per outage.
 */
export type NoticeKind =
  'countdown' | 'mains-back' | 'mains-lost-again' | 'mains-stable' | 'shutdown-failed' | 'start-failed'

/** A power outage, from the first reading on battery until mains power is stable again, including any flapping. */
export interface Outage {
  /** When the outage began. Also serves as its ID. */
  beganAtMs: number
  stage: OutageStage
  /** True if the outage was triggered by someone setting `FSD`, and mains power hasn't failed since. */
  isOrderedOnMains?: boolean
  /** The latest status, which was read at `readAtMs`. */
  status: UpsStatus
  readAtMs: number
  /** When the UPS was last polled, whether or not it responded. */
  polledAtMs: number
  /** When the current unbroken run of polls without a status began. */
  silentSinceMs?: number
  /**
   * True if `status` can't be trusted, because the cluster has gone down since it was read or Quorum wasn't running for
   * a long time. Whatever is running now may well have mains power.
   */
  isStatusOutdated?: boolean
  /** The status displayed in the chat, which is updated less often than `status`. */
  shown: { status: UpsStatus; atMs: number }
  /** How many times mains power has failed during this outage. */
  failureCount: number
  /** When mains power returned. Undefined while on battery. */
  mainsBackAtMs?: number
  /** When the current unbroken run of readings on mains power began. */
  stableSinceMs?: number
  /** When the current unbroken run of readings with a critical battery began. */
  criticalSinceMs?: number

  countdown?: Countdown
  abortedBy?: Identity
  /** The most recent order. */
  order?: RuleOrder
  /** How many jobs were ordered since mains power last failed or returned. */
  tryCount: number
  /** True if the rule has ordered a shutdown and is therefore responsible for starting the cluster again. */
  owesStart: boolean

  /** The notices that are due in this outage, each with the time of its event. */
  notices: Partial<Record<NoticeKind, { atMs: number }>>
}

/** What the polling process knows from its own memory rather than from Redis. See `UpsObserver`. */
export interface PollerMemory {
  monotonicMs: number
  /** The time since this process last polled. Undefined on its first poll. */
  sinceOwnPollMs: number | undefined
  machineUptimeMs: number
  /** Whether this process has ever read a status without the `FSD` flag. */
  hasSeenNoFlag: boolean
}

/** Everything that one poll has gathered. This is the input for computing the next state. */
export interface UpsPoll {
  /** When the UPS was queried. */
  nowMs: number
  witnessed: PollerMemory
  reading: Exclude<UpsReading, { state: 'not-configured' }>
  rule: UpsRule | undefined
  /** The stored record of the cluster's last shutdown, if there is one. */
  record: Pick<ShutdownRecord, 'phase' | 'orderedBy' | 'nodes' | 'lastMeasured'> | undefined
  /** The job for `Outage.order`. Undefined until that job has been stored. */
  job: (Pick<JobView, 'state' | 'endedAt'> & { cancelledBy?: Identity | undefined }) | undefined
  /** The kind of power job that is running right now, whether a user or the rule started it. */
  runningJob: RuleJobKind | undefined
  /** When the cluster watcher last polled. Undefined unless that poll found a cluster with quorum. */
  clusterSeenAtMs: number | undefined
}

/** How long the UPS may stay silent before we notify users and, if it was on battery, treat it as critical. */
export const silenceGraceMs = 20_000

/** How long mains power must be back before an outage is over, if the cluster has no UPS rule. */
export const defaultStableForMs = 5 * 60_000

/** The longest we delay a start for the battery to recharge. A worn battery may never reach the rule's runtime. */
export const chargeWaitMs = 30 * 60_000
