/** Runs a job whose worker is a function of the test, on the real queue and runner with a clock that the test sets. */
import { onTestFinished } from 'vitest'
import { z } from 'zod'
import type { Outcome, RunContext, Worker, WorkerStrings } from '../../../src/core/worker.ts'
import type { JobStore } from '../../../src/engine/jobs/job-store.ts'
import type { TestRedis } from '../../fixtures/test-redis.ts'
import { newToyState, toyCommands } from '../../fixtures/toy-commands.ts'
import { type Order, toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'

export type ScriptContext = RunContext<unknown, WorkerStrings>
type Script = (context: ScriptContext) => Promise<unknown>

export const jobId = 'j-1'

const texts = { steps: { look: 'Look', act: 'Act', undo: 'Undo' }, done: 'Done' }

/** Returns an installation whose worker runs `script`. `outcome` is what the worker returns afterwards. */
export function scriptedJob(testRedis: TestRedis, script: Script, hooks: Partial<Worker> = {}) {
  const outcome: Outcome = {}
  const scripted = {
    payload: z.object({ size: z.int().optional() }),
    steps: ['look', 'act', 'undo'],
    locks: () => ['guest:100'],
    text: { en: texts, es: texts },
    run: (context: ScriptContext) => script(context).then(() => outcome),
    ...hooks,
  }
  const start = startGuestWorker()
  const site = toyInstallation(testRedis, { workers: { scripted, start }, commands: toyCommands(start, newToyState()) })
  const clock = { ms: Date.now() }

  // The host's own list of the jobs that have sent a change.
  const acted = new Map<string, string>()
  const actedJobs = {
    of: async (id: string) => acted.get(id),
    add: async (id: string, as: string) => void acted.set(id, as),
  }

  const queue = (order: Partial<Order> = {}) => site.order({ worker: 'scripted', payload: {}, id: jobId, ...order })

  function startWorker(options: Parameters<typeof site.worker>[0] = {}): void {
    // With this lease, a stall of a busy machine doesn't make the job start again.
    const ports = { actedJobs, tempo: 500, takeoverMs: 600_000, ...options.ports }
    onTestFinished(site.worker({ now: () => clock.ms, ...options, ports }).stop)
  }

  return {
    ...site,
    clock,
    acted,
    outcome,
    queue,
    startWorker,
    /** Queues the job, and returns its final state. */
    async run(order: Partial<Order> = {}, options: Parameters<typeof startWorker>[0] = {}) {
      const id = await queue(order)
      startWorker(options)
      return site.ended(id)
    },
    /** Stores a field as a run that has crashed would have left it. Call this before a worker starts. */
    async leaveBehind(field: Parameters<JobStore['write']>[2], value: unknown): Promise<void> {
      const lock = `${site.prefix}:jobs:${jobId}:lock`
      await site.redis.set(lock, 'crashed', 'EX', 600)
      await site.jobStore.write(jobId, 'crashed', field, value)
      await site.redis.del(lock)
    },
    /** Returns the audit entries, oldest first. */
    async readAudit() {
      const entries = await site.trail.list(() => true, 100)
      return entries.map(({ record }) => record!).sort((a, b) => a.seq - b.seq)
    },
  }
}
