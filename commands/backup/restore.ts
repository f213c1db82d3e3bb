/**
 * The `backup restore` command, which restores a backup in one of two ways:
 * - As a copy (the default, see workers/backups/backup-restore.ts). The copy stays stopped and gets new MAC addresses,
 *   so that it doesn't collide with the original. A deleted guest that is restored to its old VMID keeps its addresses.
 * - Over the original (`overwrite:true`, see workers/backups/backup-overwrite.ts). This can't be undone, because
 *   Proxmox deletes the old disks before restoring. It needs a confirmation and an approval, and we first check that
 *   the backup really belongs to this guest.
 *
 * Only root@pam, and no API token, may restore bind mounts, host devices and raw `lxc.*` lines. If the backup has any
 * of these, the job logs in as root, unless the user passes `root:false`.
 */

import { z } from 'zod'
import { backupId } from '../../src/cluster/backups/backups.ts'
import { restoreLine } from '../../src/cluster/backups/restore.ts'
import {
  planRestore,
  type RestoreMethod,
  type RestorePlan,
  restoreArgs,
  restoreByToken,
  restoreCompletely,
  storageField,
} from '../../src/cluster/backups/restore-plan.ts'
import { isOnOneStorage } from '../../src/cluster/backups/restore-storage.ts'
import { ChosenDay } from '../../src/cluster/guests/chosen-day.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { chooseStorage } from '../../src/cluster/guests/create/choose-storage.ts'
import { refuseTakenVmid } from '../../src/cluster/guests/create/choose-vmid.ts'
import { warnOfNamesakes } from '../../src/cluster/guests/create/namesakes.ts'
import { warnOfUnfitCards } from '../../src/cluster/guests/create/node-networks.ts'
import { toStorageLock } from '../../src/cluster/guests/create/placement.ts'
import { listReplacedVolumes, withEraseGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { type GuestFacts, guestTitle, refuseRunning } from '../../src/cluster/guests/guest.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { storageLabel } from '../../src/cluster/storage/volumes.ts'
import { defineCommand, type JobPlan, type Plan, type PlanContext, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { newGuest } from '../../src/core/work/subjects.ts'
import backupOverwrite from '../../workers/backups/backup-overwrite.ts'
import backupRestore from '../../workers/backups/backup-restore.ts'
import { examples, phrases, text } from './restore.text.ts'

const Args = z.object({
  ...restoreArgs,
  name: arg.name().optional(),
  vmid: arg.vmid().optional(),
  overwrite: arg.boolean().prefault('false'),
  root: arg.boolean().prefault('true'),
  day: arg.day().optional(),
})

type Context = PlanContext<z.output<typeof Args>, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // For the help text: `overwrite:true` needs an approval. `planOverwrite` enforces that by raising the risk.
  alsoNeeds: ['approval-for-some-plans'],
  subjects: newGuest,
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [backupRestore, backupOverwrite],
  args: Args,
  positionals: ['guest', 'backup'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, strings } = context
    // `planRestore` picks the backup, node and storages. `plan.archived` is the guest configuration in the backup, and
    // `method.order` is the payload for the job.
    const plan = await planRestore(context, ChosenDay.read(context))
    const method = args.root ? restoreCompletely(plan, strings) : restoreByToken(plan, strings)
    return args.overwrite ? planOverwrite(context, plan, method) : planCopy(context, plan, method)
  },
})

/** Plans a restore as a new guest. */
async function planCopy(context: Context, plan: RestorePlan, method: RestoreMethod): Promise<Plan> {
  const { args, proxmox, translate, strings, signal } = context
  const { order } = method
  await refuseTakenVmid(proxmox, args.vmid, signal)

  const name = args.name ?? plan.nameWith('restored')
  // Restoring to the backup's own VMID brings a deleted guest back. Keep its MAC addresses and UUID, because DHCP
  // servers and licenses depend on them.
  const keepsMacs = args.vmid === plan.backup.vmid
  const payload = { ...order, name, vmid: args.vmid, keepsMacs }

  const warnings = [...plan.warnings, ...method.warnings]
  if (plan.original && order.rootOnlyKeys) {
    warnings.push(interpolate(strings.backups.sharesDevices, { keys: order.rootOnlyKeys.join(', ') }))
  }

  const { guests, storages } = plan.resources
  const targetStorageNames = [order.storage, ...plan.placement.disks.map(({ storage }) => storage)]
  const targetStorages = storages.filter(
    ({ node, storage }) => node === order.node && targetStorageNames.includes(storage),
  )
  // Warn about network interfaces that can't connect on the target node.
  const nicWarningFields = await warnOfUnfitCards(context, order.node, parseConfig(plan.archived).nics)

  const details: Omit<JobPlan, 'kind' | 'job' | 'state'> = {
    title: translate('copyTitle', { guest: plan.title, name }),
    running: translate('copyRunning', { guest: plan.title, name }),
    node: order.node,
    defaults: plan.defaults,
    placement: { ...plan.nodeChoice, name, storages: targetStorages.map(toStorageLock) },
    fields: [...plan.fields, ...storageField(order, plan, strings), ...nicWarningFields],
    warnings: [...warnings, ...warnOfEmptyMounts(plan, strings)],
    risk: warnings.length > 0 ? 'endangers' : 'changes',
    explain: { shell: [restoreLine(payload, args.vmid, { unique: !keepsMacs })], clicks: [translate('copyClick')] },
  }
  // Ask for a confirmation if another guest already has this name.
  return planJob(backupRestore.job(payload), warnOfNamesakes(details, { name, guests }, strings))
}

/** Plans a restore over the original guest, which must be stopped, unlocked and unprotected. */
async function planOverwrite(context: Context, plan: RestorePlan, method: RestoreMethod): Promise<Plan> {
  const { args, translate, strings, caller } = context

  const facts = await readUnlockedGuest(context, String(plan.backup.vmid))
  refuseOtherGuest(context, plan, facts)
  refuseRunning(facts)
  const { vmid, kind, name } = facts.guest
  if (parseConfig(facts.config).isProtected) throw new UserError('guest-protected', { vmid })

  const payload = { ...method.order, name, vmid }
  // If we omit the storage, Proxmox puts each of a VM's disks back where it was when the backup was made.
  if (kind === 'qemu' && args.storage === undefined && usesOriginalStorages(plan)) payload.storage = undefined
  if (payload.storage !== undefined && isOnOneStorage(plan.placement)) refuseTooSmallStorage(facts, payload.storage)

  const warnings = [translate('lost', { time: timestampMarkup(plan.backup.madeAt * 1000, caller) })]
  const hasMountPoints = parseConfig(facts.config).disks.some(({ key }) => key.startsWith('mp'))
  if (hasMountPoints) warnings.push(translate('mounts'))

  const overwrite = planGuestJob(context, facts, backupOverwrite.job(payload), {
    fields: [...plan.fields, ...storageField(payload, plan, strings)],
    warnings: [...warnings, ...warnOfEmptyMounts(plan, strings), ...plan.warnings, ...method.warnings],
    risk: 'destroys',
    defaults: plan.defaults,
    shell: restoreLine(payload, vmid, { force: true }),
  })
  return withEraseGuard(context, facts, listReplacedVolumes(facts.guest, facts.config, plan.archived), overwrite)
}

/** Throws unless the backup belongs to this guest and would be restored with the same VMID, name and node. */
function refuseOtherGuest({ args, userError }: Context, plan: RestorePlan, { guest }: GuestFacts): void {
  const { backup } = plan
  const { vmid, kind, name, node } = guest
  const id = backupId(backup)

  const changesNameOrVmid = (args.name ?? name) !== name || (args.vmid ?? vmid) !== vmid
  const changesNode = args.node !== undefined && plan.node !== node
  if (changesNameOrVmid || changesNode || kind !== backup.kind) throw userError('not-the-original', { vmid, id })

  // `plan.original` is unset if the backed-up guest has been deleted, so this one has merely reused its VMID.
  if (!plan.original) throw new UserError('overwrite-with-other-guest', { vmid, guest: guestTitle(guest), id })
  if (node !== plan.node) throw new UserError('backup-elsewhere', { storage: storageLabel(backup.storage), node, vmid })
}

/**
 * Returns whether a VM's disks should go back to the storages they were on when the backup was made. The only
 * alternative that Proxmox offers is to put them all on one storage.
 */
function usesOriginalStorages({ placement, archived }: RestorePlan): boolean {
  const hasMovedDisk = parseConfig(archived).disks.some(({ storage }, i) => storage !== placement.disks[i]?.storage)
  return !hasMovedDisk || !isOnOneStorage(placement)
}

/** Throws if `storage` has no room for the guest's disks that are currently on other storages. */
function refuseTooSmallStorage({ config, guest, storages }: GuestFacts, storage: string): void {
  const movedDisks = parseConfig(config).disks.filter((disk) => disk.storage !== storage)
  const bytes = movedDisks.reduce((sum, disk) => sum + (disk.bytes ?? 0), 0)
  // We only call this for its checks, since the storage is already chosen.
  chooseStorage(storages, guest.node, { kind: guest.kind, storage, disk: { bytes } })
}

/** Warns about container mount points that were excluded from the backup, and so will be empty after the restore. */
function warnOfEmptyMounts({ archived }: RestorePlan, strings: Strings): string[] {
  const keys = parseConfig(archived)
    .disks.filter(({ key, isBackedUp }) => key.startsWith('mp') && !isBackedUp)
    .map(({ key }) => key)
  return keys.length === 0 ? [] : [interpolate(strings.backups.emptyMounts, { keys: keys.join(', ') })]
}
