/**
 * The `backup schedule` command, which lists Proxmox's scheduled backup jobs or creates one, as in
 * `backup schedule all 02:30`. A job that deletes old backups (`keep:`) needs an approval. Proxmox runs the job itself,
 * even while Quorum is down, and workers/backups/backup-schedule.ts only creates it.
 *
 * We warn the user about two pitfalls:
 * - Schedules are systemd-style calendar events, in which a bare number is a minute. `2` means two minutes past every
 *   hour, not 02:00.
 * - Jobs refer to guests by VMID, and Proxmox reuses the VMID of a deleted guest. So a job may list VMIDs that have no
 *   guest, and pruning may delete the backups of an earlier guest.
 */

import { z } from 'zod'
import { chooseBackupStorage } from '../../src/cluster/backups/backups.ts'
import { findLoneMinute, looksLikeCalendarEvent } from '../../src/cluster/backups/calendar-event.ts'
import { readAllBackups } from '../../src/cluster/backups/ownership.ts'
import type { PlanDetails } from '../../src/cluster/guests/guest-command.ts'
import { findNamedGuests } from '../../src/cluster/guests/ha-state.ts'
import { filterText, joinGuestNames, refuseHiddenPool } from '../../src/cluster/guests/selection.ts'
import { storageLabel } from '../../src/cluster/storage/volumes.ts'
import { type Answer, answer, defineCommand, type Plan, type PlanContext, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellOptions } from '../../src/core/shell.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg, onlyReadsWithout } from '../../src/core/values/args.ts'
import { normalizeCalendarEvent } from '../../src/core/values/times.ts'
import type { Guest, Resources } from '../../src/proxmox/port.ts'
import backupSchedule from '../../workers/backups/backup-schedule.ts'
import { examples, phrases, text } from './schedule.text.ts'

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  alsoNeeds: ['approval-for-some-plans'],
  subjects: { changes: ['backup-jobs'], uses: ['storage:{storage}'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [backupSchedule],
  args: z.object({
    guests: arg.tags().optional(),
    // Without `at`, the command only lists the jobs, so it doesn't wait for other work.
    at: onlyReadsWithout(arg.text({ longest: 128 }).optional()),
    pool: arg.pool().optional(),
    storage: arg.storage('backup').optional(),
    keep: arg.integer({ min: 1, max: 1000 }).optional(),
  }),
  positionals: ['guests', 'at'],
  dependentArguments(values) {
    // No arguments are required if none are given, because the command then lists the jobs.
    if (Object.keys(values).length === 0) return { required: [], hidden: [] }
    return { required: 'pool' in values ? ['at'] : ['guests', 'at'], hidden: [] }
  },
  text,
  phrases,
  examples,
  checkValues({ args, userError }) {
    const at = args.at && normalizeCalendarEvent(args.at)
    if (at !== undefined && !looksLikeCalendarEvent(at)) throw userError('bad-schedule', { arg: 'at', at })
  },
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, signal, userError } = context
    const { pool, keep } = args
    const at = args.at && normalizeCalendarEvent(args.at)
    const resources = await readResources(proxmox, signal)
    if (at === undefined) return listJobs(context, resources)

    if (!looksLikeCalendarEvent(at)) throw userError('bad-schedule', { arg: 'at', at })
    if (pool !== undefined && args.guests !== undefined) {
      throw new UserError('guest-and-filter', { guest: args.guests, filter: filterText({ pool }) })
    }

    const node = pickClockNode(resources)
    const coversAll = ['all', 'todos'].includes(args.guests?.toLowerCase() ?? '')
    const namedGuests = coversAll ? [] : findNamedGuests(resources, args.guests ?? '', cluster)
    const { storage } = chooseBackupStorage(resources.storages, namedGuests[0]?.node ?? node, args.storage)

    const params = {
      all: coversAll || undefined,
      pool,
      vmid: namedGuests.map(({ vmid }) => vmid).join(',') || undefined,
      schedule: at,
      storage,
      mode: 'snapshot',
      compress: 'zstd',
      // Always set this. Otherwise the storage's retention settings would delete backups without anyone's approval.
      'prune-backups': keep === undefined ? 'keep-all=1' : `keep-last=${keep}`,
    }
    const job = backupSchedule.job(params)

    const guestsText = coversAll ? translate('all') : filterText({ pool }) || joinGuestNames(namedGuests, strings)
    const minute = findLoneMinute(at)
    const plan: PlanDetails = {
      title: translate('title', { storage, at }),
      node,
      defaults: { storage },
      // Planning this again would add a second backup job, so a failed job can't be retried.
      isCumulative: true,
      fields: [
        { name: strings.labels.guests, value: guestsText },
        { name: translate('schedule'), value: minute === undefined ? at : translate('everyHour', { at, minute }) },
        { name: strings.labels.storage, value: storage },
        {
          name: translate('retention'),
          value: keep === undefined ? translate('keepsAll') : translate('last', { keep }),
        },
      ],
      explain: { shell: [`pvesh create /cluster/backup ${shellOptions(params)}`], clicks: [translate('click')] },
    }

    // With `keep:`, each run deletes older backups, so the plan needs an approval.
    if (keep !== undefined) {
      await refuseHiddenPool(context, resources.guests, pool)
      const isCovered = (guest: Guest) => coversAll || namedGuests.includes(guest) || (pool && guest.pool === pool)
      plan.risk = 'destroys'
      plan.warnings = await warnOfPruning(
        context,
        { ...resources, guests: resources.guests.filter(isCovered) },
        storage,
      )
    }
    return planJob(job, plan)
  },
})

async function listJobs(context: Context, resources: Resources): Promise<Plan> {
  const { proxmox, translate, strings, caller, signal } = context
  const jobs = await proxmox.backupJobs({ signal })

  const rows = jobs.map((job) => {
    const selection = [
      job.all && translate('all'),
      job.vmid.join(', '),
      filterText(job),
      job.exclude.length > 0 && translate('except', { vmids: job.exclude.join(', ') }),
    ]
    const nextRun = job['next-run'] ? timestampMarkup(job['next-run'] * 1000, caller) : strings.common.unknown
    return [
      job.id,
      selection.filter(Boolean).join(' '),
      job.schedule,
      job.storage,
      job.enabled ? nextRun : translate('disabled'),
    ]
  })
  const columns = ['ID', strings.labels.guests, translate('schedule'), strings.labels.storage, strings.guests.nextRun]

  const vmidsWithoutGuest = new Set(jobs.flatMap(({ vmid, exclude }) => [...vmid, ...exclude]))
  for (const { vmid } of resources.guests) vmidsWithoutGuest.delete(String(vmid))
  const warning = vmidsWithoutGuest.size > 0 && translate('unused', { vmids: [...vmidsWithoutGuest].join(', ') })

  const card: Answer = {
    title: translate('list', { count: rows.length }),
    text: translate('add'),
    fields: optionalField(strings.common.warning, warning),
  }
  if (rows.length > 0) card.table = { columns, rows }
  return answer(card)
}

/**
 * Returns the warnings for a job that deletes old backups. Pruning works by VMID, so it also deletes the backups of a
 * deleted guest whose VMID now belongs to one of the `covered` guests.
 */
async function warnOfPruning(context: Context, covered: Resources, storage: string): Promise<string[]> {
  const { translate } = context
  const storages = covered.storages.filter((entry) => entry.storage === storage)
  const { ofEarlierGuests, unread, unchecked } = await readAllBackups(context, { ...covered, storages })

  // Proxmox prunes the backups of a VM and of a container with the same VMID separately.
  const affectedVmids = covered.guests
    .filter((guest) => ofEarlierGuests.some(({ vmid, kind }) => vmid === guest.vmid && kind === guest.kind))
    .map(({ vmid }) => vmid)

  const warnings = [translate('prunes', { storage })]
  if (affectedVmids.length > 0) warnings.push(translate('prunesEarlier', { vmids: affectedVmids.join(', ') }))

  const isUnread = storages.some((entry) => unread.includes(storageLabel(entry)))
  if (isUnread || unchecked.length > 0) warnings.push(translate('prunesUnchecked', { storage }))
  return warnings
}
