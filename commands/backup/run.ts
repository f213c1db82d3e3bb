/**
 * The `backup run` command, which immediately backs up one or more guests. It never deletes older backups.
 *
 * The worker, workers/backups/backup-run.ts, runs Proxmox's vzdump tool. For a selection such as `tag:lab`,
 * workers/guests/guest-bulk.ts runs that worker once per guest.
 *
 * In `snapshot` mode a VM keeps running, and a container may be paused briefly. The other modes interrupt the guest, so
 * they need a confirmation. vzdump skips bind mounts and disks that are excluded from backups, so for a single guest we
 * list what won't be included.
 */
import { z } from 'zod'
import { chooseBackupStorage } from '../../src/cluster/backups/backups.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { type GuestPlan, planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import {
  bulkCommandDefaults,
  planBulkJob,
  selectGuests,
  selectionArgs,
  singleGuest,
} from '../../src/cluster/guests/selection.ts'
import { defineCommand, transientWarning } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { shellOptions } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import backupRun from '../../workers/backups/backup-run.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import { examples, phrases, text } from './run.text.ts'

export default defineCommand({
  ...bulkCommandDefaults,
  subjects: { uses: ['storage:{storage}'] },
  workers: [backupRun, guestBulk],
  args: z.object({
    ...selectionArgs,
    storage: arg.storage('backup').optional(),
    mode: arg.choice(['snapshot', 'suspend', 'stop']).prefault('snapshot'),
  }),
  positionals: ['guest'],
  mainArguments: ['guest', 'storage', 'mode'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, strings } = context
    const { mode } = args

    const typedGuest = singleGuest(args)
    // `facts` is only set for a single guest, and is undefined for a selection.
    const facts = typedGuest === undefined ? undefined : await readUnlockedGuest(context, typedGuest)
    const selected = facts ? { ...facts, guests: [facts.guest] } : await selectGuests(context)

    const namedNode = args.node && findAnyNode(selected.nodes, args.node, context.cluster).name
    // The node on which to look for a backup storage.
    const node = facts?.guest.node ?? namedNode ?? pickClockNode(selected)
    const { storage, shared } = chooseBackupStorage(selected.storages, node, args.storage)

    const { labels } = strings
    const fields = [{ name: labels.storage, value: shared ? storage : translate('local', { storage }) }]
    const plan: Omit<GuestPlan<'storage'>, 'shell'> = { values: { storage }, defaults: { storage } }
    if (mode !== 'snapshot') {
      plan.risk = 'endangers'
      plan.warnings = [translate('interrupts', { mode })]
    } else if (selected.guests.some(({ kind }) => kind === 'lxc')) {
      plan.warnings = [transientWarning(translate('containerPauses'))]
    }

    const options = { storage, mode }
    const shell = ({ vmid }: Guest) => `vzdump ${vmid} ${shellOptions({ ...options, compress: 'zstd', remove: false })}`
    if (!facts)
      return planBulkJob(context, selected, guestBulk, { ...plan, worker: 'backup-run', options, fields, shell })

    const { guest, config } = facts
    const { disks, hostPaths } = parseConfig(config)
    const excludedKeys = [...disks, ...hostPaths].filter(({ isBackedUp }) => !isBackedUp).map(({ key }) => key)
    if (excludedKeys.length > 0) fields.push({ name: translate('excluded'), value: excludedKeys.join(', ') })

    return planGuestJob(context, facts, backupRun.job({ ...toGuestId(guest), ...options }), {
      ...plan,
      fields,
      shell: shell(guest),
    })
  },
})
