/**
 * The `vm replicate` command, which runs one of a guest's replication jobs now. Without a target, it picks the job with
 * the oldest replica.
 *
 * Proxmox can copy a guest's local ZFS disks to another node on a schedule, so that the guest can start there with the
 * data of the last run. The API only marks such a job as due and doesn't start a task, so
 * workers/guests/guest-replicate.ts watches the job's state.
 */
import { z } from 'zod'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { wordForNodes } from '../../src/cluster/guests/site-advice.ts'
import { defineCommand } from '../../src/core/command.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import guestReplicate from '../../workers/guests/guest-replicate.ts'
import { examples, phrases, text } from './replicate.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  workers: [guestReplicate],
  args: z.object({ guest: arg.guest(), to: arg.node().optional(), enable: arg.boolean().prefault('false') }),
  positionals: ['guest', 'to'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, signal, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { vmid, node } = facts.guest

    const runs = await proxmox.replicationRuns(node, { signal })
    const [oldest] = runs
      .filter((run) => run.vmid === vmid)
      .filter(({ target }) => (args.to ?? target).toLowerCase() === target.toLowerCase())
      .sort((a, b) => a.lastSyncSeconds - b.lastSyncSeconds)
    // On a single node, `wordForNodes` selects a message that doesn't assume there is a node to replicate to.
    if (!oldest) throw userError('no-replication', { vmid, ...wordForNodes(facts.nodes) })
    if (oldest.isDisabled && !args.enable) throw userError('replication-disabled', { vmid, target: oldest.target })

    const shellPrefix = args.enable ? shellLine`pvesr enable ${oldest.id} && ` : ''
    const job = guestReplicate.job({ ...toGuestId(facts.guest), replication: oldest.id, mayEnable: args.enable })
    return planGuestJob(context, facts, job, {
      values: { target: oldest.target },
      defaults: { to: oldest.target },
      shell: shellPrefix + shellLine`pvesr schedule-now ${oldest.id}`,
    })
  },
})
