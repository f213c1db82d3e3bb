/**
 * The `vm unlock` command, which removes the lock that an interrupted task has left on a VM.
 *
 * During a backup, snapshot or migration, Proxmox writes a `lock` into the guest's configuration and rejects other
 * changes. If the task dies, the lock remains. Removing it while the task is still running is unsafe, so we first look
 * for such a task on the guest's node and in the cluster's task list.
 *
 * Only root@pam may remove a lock, so workers/guests/guest-unset.ts logs in as root. Proxmox has no API to unlock a
 * container.
 */
import { z } from 'zod'
import { guestTitle, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, planGuestJob } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import { readLockTask } from '../../src/cluster/guests/lock-task.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import guestUnset from '../../workers/guests/guest-unset.ts'
import { examples, phrases, text } from './unlock.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  role: 'admin',
  risk: 'endangers',
  // Don't queue behind other jobs. It is more useful to fail immediately and say which task holds the lock.
  waitsForCommands: { only: ['vm unlock'] },
  workers: [guestUnset],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, signal, userError } = context
    const facts = await readGuest(proxmox, args.guest, cluster, signal)
    const { guest, config } = facts
    const { vmid, node } = guest
    const { lock, digest } = config

    if (lock === undefined) return answer({ title: translate('notLocked', { guest: guestTitle(guest) }), state: 'ok' })
    if (lock === 'suspended') throw userError('is-hibernated', { vmid })

    const taskLists = await Promise.all([
      proxmox.tasks(node, { source: 'active' }, { signal }),
      proxmox.clusterTasks({ signal }),
    ])
    const task = await readLockTask(proxmox, guest, lock, taskLists.flat())
    if (task) throw userError('lock-in-use', { type: task.type, node: task.node, vmid })
    if (guest.kind === 'lxc') throw userError('container-lock', { vmid, node })

    return planGuestJob(context, facts, guestUnset.job({ ...toGuestId(guest), key: 'lock', digest }), {
      warnings: [translate('unfinished', { lock })],
      shell: `qm unlock ${vmid}`,
    })
  },
})
