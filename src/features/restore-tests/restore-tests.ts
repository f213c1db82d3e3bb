/**
 * The stored records and service interfaces for restore tests.
 *
 * A restore test checks that a backup works: it restores the backup as a temporary guest ("the copy"), starts that
 * without a network, and then deletes it. `backup verify` runs a single test, and a schedule tests several guests in
 * turn. These records are stored in Redis, so their keys and codes must not change.
 */
import { z } from 'zod'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import type { RunContext } from '../../core/worker.ts'
import { type Schedule, type ScheduleKind, scheduleTimes } from '../schedules/schedule.ts'
import type { TestPayload } from './plan-test.ts'
import type { RestoreTestStore } from './store.ts'

/** The lock that every job holds while it has a copy, so that a cluster only has one copy at a time. */
export const restoreTestLock = 'restore-test'

/**
 * How far a test got, from worst to best. Only `booted`, where the guest agent responded, proves that a backup works.
 */
export const levels = ['failed', 'restored', 'started', 'booted'] as const
export type Level = (typeof levels)[number]

/**
 * Why a test didn't reach `booted`. `unfinished` means that it is still running, was cancelled, or failed for a reason
 * unrelated to the backup.
 */
export type TestReason =
  | 'unfinished'
  | 'restore-failed'
  // The copy wasn't started, because it would share devices with the original.
  | 'shared-devices'
  | 'start-failed'
  // The copy started, but didn't keep running.
  | 'not-running'
  // The copy runs, but has no guest agent, our token may not query the agent, or the agent didn't respond.
  | 'no-agent'
  | 'agent-forbidden'
  | 'agent-silent'

/** The backup that is being tested, and the guest that it was made of. */
export const TestSubject = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  volid: z.string(),
  backupAtSeconds: z.number(),
  /** The configuration keys of disks that aren't in the backup, such as `scsi1` if it has `backup=0`. */
  missingDisks: z.array(z.string()),
})
export type TestSubject = z.output<typeof TestSubject>

/** The result of one test. */
export interface RestoreTest extends TestSubject {
  /** The job's ID or, in a scheduled run, the ID of the job's part for this guest. */
  id: string
  requester: Identity
  /** When the test began, on the cluster's clock. */
  atSeconds: number
  level: Level
  reason?: TestReason | undefined
  /** The code of the error that ended the test. */
  error?: string | undefined
  restoreSeconds?: number | undefined
  bootSeconds?: number | undefined
  /** `saved` if there is a screenshot, or else an error code. Undefined if the copy wasn't started. */
  screen?: string | undefined
}

/** The stored tests for one VMID. Since VMIDs get reused, they may belong to several guests. */
export interface TestHistory {
  vmid: number
  /** Sorted newest first. */
  tests: RestoreTest[]
  /** When a scheduled run last skipped the guest, and the code of the reason. */
  skip?: { atSeconds: number; code: string } | undefined
}

/** A copy that may still exist. We record it when its restore begins, and remove it once its deletion is confirmed. */
export const TestCopy = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  node: z.string(),
  /** The ID of the Proxmox task that restored it. */
  upid: z.string(),
  job: z.string(),
})
export type TestCopy = z.output<typeof TestCopy>

/** A recorded copy, with the details that a later job needs to delete it on behalf of the same user. */
export interface NotedCopy extends TestCopy {
  order: { requester: Identity; target: Target; language: Language; tz: string }
}

export const NewTestSchedule = scheduleTimes.extend({
  /** Selects the guests to test, and is evaluated anew for each run. An empty filter selects all guests. */
  filter: z.object({ vmids: z.string().optional(), pool: z.string().optional(), tag: z.string().optional() }),
  /** How long we wait for each copy's guest agent to respond. */
  timeoutSeconds: z.int(),
})
export type NewTestSchedule = z.output<typeof NewTestSchedule>

export interface TestSchedule extends Schedule, NewTestSchedule {}

export const testScheduleKind: ScheduleKind = { name: 'restore-test', group: 'backup test' }

/** The restore test service that commands use. */
export interface RestoreTests {
  store: RestoreTestStore
  /** Returns the cluster's active schedules, sorted by their next run. */
  schedules(cluster: string): Promise<TestSchedule[]>
  endSchedule(schedule: TestSchedule, by: Identity): Promise<'ended' | 'not-found'>
}

export type JobContext = Pick<RunContext<unknown, never>, 'job' | 'proxmox' | 'signal'>

/** The service that restore test jobs use to store results, manage schedules and plan tests. */
export interface RestoreTestServices extends RestoreTests {
  /** Adds a schedule that inherits the approvals of `job`. Calling it again for the same job has no effect. */
  addSchedule(job: string, schedule: NewTestSchedule): Promise<TestSchedule>
  /** See `planScheduledTest`. */
  planTest(context: JobContext, vmid: number, timeoutSeconds: number): Promise<TestPayload>
}
