/**
 * The records and services of restore tests.
 *
 * A restore test restores a backup as a temporary copy, starts that without network, and deletes it. `backup verify` runs
 * one, and a schedule runs one after the other. Redis keeps these records, so their keys and codes must not change.
 */
import { z } from 'zod'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import type { RunContext } from '../../core/worker.ts'
import { type Schedule, type ScheduleKind, scheduleTimes } from '../schedules/schedule.ts'
import type { TestPayload } from './plan-test.ts'
import type { RestoreTestStore } from './store.ts'

/** Every job that has a copy holds this lock, so a cluster has one copy at a time. */
export const restoreTestLock = 'restore-test'

/** Lowest first. Only an answer of the guest agent is `booted`, and only that proves a backup. */
export const levels = ['failed', 'restored', 'started', 'booted'] as const
export type Level = (typeof levels)[number]

/** Why a test did not reach `booted`. `unfinished`: it still runs, was cancelled, or met a fault that is not the backup's. */
export type TestReason =
  | 'unfinished'
  | 'restore-failed'
  | 'shared-devices'
  | 'start-failed'
  | 'not-running'
  | 'no-agent'
  | 'agent-forbidden'
  | 'agent-silent'

export const TestSubject = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  volid: z.string(),
  backupAtSeconds: z.number(),
  /** The keys of the disks whose data is not in the backup, such as `scsi1` with `backup=0`. */
  missingDisks: z.array(z.string()),
})
export type TestSubject = z.output<typeof TestSubject>

export interface RestoreTest extends TestSubject {
  /** The id of its job, or of its part of a scheduled run. */
  id: string
  requester: Identity
  /** When it began, on the cluster's clock. */
  atSeconds: number
  level: Level
  reason?: TestReason | undefined
  /** The code of the error that ended it. */
  error?: string | undefined
  restoreSeconds?: number | undefined
  bootSeconds?: number | undefined
  /** `saved`, or the code of why there is no picture. It is absent if the copy was not started. */
  screen?: string | undefined
}

/** What is kept for one VMID, which several guests may have had. */
export interface TestHistory {
  vmid: number
  /** Newest first. */
  tests: RestoreTest[]
  /** When a scheduled run last passed the guest over, and the code of the reason. */
  skip?: { atSeconds: number; code: string } | undefined
}

/** A copy that may still exist. It is noted when its restore begins, and forgotten when a reading shows that it is deleted. */
export const TestCopy = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  node: z.string(),
  /** The task that restored it. */
  upid: z.string(),
  job: z.string(),
})
export type TestCopy = z.output<typeof TestCopy>

/** With what a later job needs to delete the copy in the name of the same person. */
export interface NotedCopy extends TestCopy {
  order: { requester: Identity; target: Target; language: Language; tz: string }
}

export const NewTestSchedule = scheduleTimes.extend({
  /** Without a filter, all guests. It is applied again for each run. */
  filter: z.object({ vmids: z.string().optional(), pool: z.string().optional(), tag: z.string().optional() }),
  /** How long a guest agent may take to answer. */
  timeoutSeconds: z.int(),
})
export type NewTestSchedule = z.output<typeof NewTestSchedule>

export interface TestSchedule extends Schedule, NewTestSchedule {}

export const testScheduleKind: ScheduleKind = { name: 'restore-test', group: 'backup test' }

/** What commands can do with restore tests. */
export interface RestoreTests {
  store: RestoreTestStore
  /** The active schedules of a cluster, by their next run. */
  schedules(cluster: string): Promise<TestSchedule[]>
  endSchedule(schedule: TestSchedule, by: Identity): Promise<'ended' | 'not-found'>
}

export type JobContext = Pick<RunContext<unknown, never>, 'job' | 'proxmox' | 'signal'>

/** What the jobs of restore tests need from outside of Proxmox. */
export interface RestoreTestServices extends RestoreTests {
  /** Adds a schedule with the approvals of a job. The same job never adds two. */
  addSchedule(job: string, schedule: NewTestSchedule): Promise<TestSchedule>
  /** See `planScheduledTest`. */
  planTest(context: JobContext, vmid: number, timeoutSeconds: number): Promise<TestPayload>
}
