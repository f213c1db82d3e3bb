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
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import type { ReplicationRun } from '../../src/proxmox/replies/health.ts'
import { text } from './guest-replicate.text.ts'

const waitMinutes = 30

export default defineWorker({
  /** `replication` is the replication job's ID, such as `100-0`. With `mayEnable`, a disabled job is enabled first. */
  payload: GuestId.extend({ replication: z.string(), mayEnable: z.boolean() }),
  permissions: replicationPermissions,
  locks: ({ replication }) => [`replication:${replication}`],
  text,
  steps: ['find', 'enable', 'schedule', 'wait'],
  async run(context) {
    const { payload, proxmox, job, step, pollUntil, userError } = context
    const { replication: id } = payload
    const { node } = await locateGuest(context)
    const readRun = async (): Promise<ReplicationRun> => {
      const runs = await proxmox.replicationRuns(node)
      const run = runs.find((candidate) => candidate.id === id)
      if (!run) throw new UserError('not-there-after', { what: id })
      return run
    }

    if (payload.mayEnable) {
      await step.change('enable', {
        call: `PUT /cluster/replication/${id}`,
        isDone: async () => !(await readRun()).isDisabled,
        send: () => proxmox.enableReplication(id),
      })
    }

    // Whether the latest attempt began after the user entered the command.
    const hasBegun = ({ lastTrySeconds }: ReplicationRun): boolean => lastTrySeconds >= job.ordered.at
    await step.change('schedule', buildReplicationRequest(proxmox, { node, id, sinceSeconds: job.ordered.at }))

    return step.run('wait', async () => {
      const findFinishedRun = async (): Promise<ReplicationRun | undefined> => {
        const run = await readRun()
        return hasBegun(run) && !run.isRunning ? run : undefined
      }
      const finishedRun = await pollUntil(findFinishedRun, { intervalMs: 2000, timeoutMs: waitMinutes * 60_000 })
      if (!finishedRun) throw userError('replication-slow', { minutes: waitMinutes })
      if (finishedRun.hasFailed) throw userError('replication-failed', { node, id }, { raw: finishedRun.error })

      return {
        verified: known(finishedRun.lastTrySeconds),
        values: { guest: guestTitle(payload), target: finishedRun.target },
      }
    })
  },
})
