/**
 * The worker for `ha policy`. It sets the shutdown policy, which decides what HA does with a node's guests when the
 * node shuts down or reboots.
 *
 * The policy is a datacenter option that defaults to `conditional`. The job fails if the current policy is no longer
 * the one that the user was shown (`was`). After a crash, it reads the option again and skips the write if the value is
 * already correct.
 */
import { z } from 'zod'
import { UserError } from '../../src/core/errors.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './ha-policy.text.ts'

const policy = z.enum(['conditional', 'freeze', 'failover', 'migrate'])

export default defineWorker({
  payload: z.object({ was: policy, to: policy }),
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Modify'] }],
  locks: () => ['ha'],
  text,
  steps: ['set'],
  async run({ payload, proxmox, step, pollUntil, userError }) {
    const { was, to } = payload
    const readPolicy = async () => (await proxmox.clusterOptions()).shutdownPolicy ?? 'conditional'
    const isDone = async () => (await readPolicy()) === to

    await step.change('set', {
      call: 'PUT /cluster/options',
      isDone,
      send: async () => {
        if ((await readPolicy()) !== was) throw new UserError('ha-changed-meanwhile', { what: 'shutdown_policy' })
        await proxmox.updateClusterOptions({ ha: `shutdown_policy=${to}` })
      },
    })

    // Read the option back, and throw the given error if it doesn't show the new policy.
    const readBack = await confirmChange({ step, pollUntil }, 'set', isDone, userError('policy-not-saved', { to }))
    return step.finish(readBack, { values: { to } })
  },
})
