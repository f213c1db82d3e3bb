/**
 * The worker for `vm replicate`, which immediately runs a guest's replication job. A replication job is Proxmox's
 * schedule for copying a guest's disks to another node.
 *
 * The API can only mark a replication as due, and doesn't return a task. So this worker polls the replication's status
 * until an attempt that began after the user's command has finished.
 *
 * After a crash, the request isn't sent again if the replication is already due or a new attempt has begun. The wait
 * starts over.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { GuestId, locateGuest } from '../../src/cluster/guests/guest-job.ts'
import { buildReplicationRequest, replicationPermissions } from '../../src/cluster/nodes/guard/replica-sync.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { ReplicationRun } from '../../src/proxmox/replies/health.ts'
import { text } from './guest-replicate.text.ts'

const waitMinutes = 30

/** `replication` is the replication job's ID, such as `100-0`. With `mayEnable`, a disabled job is enabled first. */
const ReplicatePayload = GuestId.extend({ replication: z.string(), mayEnable: z.boolean() })

type Context = RunContext<z.output<typeof ReplicatePayload>, typeof text.en>

export default defineWorker({
  payload: ReplicatePayload,
  permissions: replicationPermissions,
  locks: ({ replication }) => [`replication:${replication}`],
  text,
  steps: ['find', 'enable', 'schedule', 'wait'],
  async run(context) {
    const { payload, proxmox, job, step } = context
    const { replication: id } = payload
    const { node } = await locateGuest(context)

    if (payload.mayEnable) {
      await step.change('enable', {
        call: `PUT /cluster/replication/${id}`,
        isDone: async () => !(await readRun(context, node)).isDisabled,
        send: () => proxmox.enableReplication(id),
      })
    }

    await step.change('schedule', buildReplicationRequest(proxmox, { node, id, sinceSeconds: job.ordered.at }))
    return step.verify('wait', () => waitForReplication(context, node))
  },
})

/** Waits for the replication to finish, and throws if it fails or takes too long. */
async function waitForReplication(context: Context, node: string): Promise<OutcomeWith<'guest' | 'target'>> {
  const { payload, job, pollUntil, userError } = context
  const { replication: id } = payload

  const findFinishedRun = async (): Promise<ReplicationRun | undefined> => {
    const run = await readRun(context, node)
    // Ignore an attempt that began before the user entered the command.
    const hasBegun = run.lastTrySeconds >= job.ordered.at
    return hasBegun && !run.isRunning ? run : undefined
  }
  const finishedRun = await pollUntil(findFinishedRun, { intervalMs: 2000, timeoutMs: waitMinutes * 60_000 })
  if (!finishedRun) throw userError('replication-slow', { minutes: waitMinutes })
  if (finishedRun.hasFailed) throw userError('replication-failed', { node, id }, { raw: finishedRun.error })

  return { values: { guest: guestTitle(payload), target: finishedRun.target } }
}

async function readRun({ payload, proxmox }: Context, node: string): Promise<ReplicationRun> {
  const runs = await proxmox.replicationRuns(node)
  const run = runs.find(({ id }) => id === payload.replication)
  if (!run) throw new UserError('not-there-after', { what: payload.replication })
  return run
}
