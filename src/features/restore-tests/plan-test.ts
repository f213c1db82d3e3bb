/**
 * Builds the job payload for a restore test, which restores a backup as a temporary copy of the guest to see whether it
 * boots. The payload extends that of a normal restore with what is being tested and how much space and memory the copy
 * needs. Used by `backup verify` and by scheduled tests.
 */
import { z } from 'zod'
import { backupId } from '../../cluster/backups/backups.ts'
import { RestorePayload } from '../../cluster/backups/restore.ts'
import {
  planRestore,
  type RestoreMethod,
  type RestorePlan,
  restoreByToken,
} from '../../cluster/backups/restore-plan.ts'
import { parseConfig } from '../../cluster/guests/config/parse.ts'
import { nameKey } from '../../cluster/guests/guest.ts'
import { UserError } from '../../core/errors.ts'
import type { Services } from '../../core/services.ts'
import { MiB } from '../../core/values/args.ts'
import type { GuestConfig } from '../../proxmox/port.ts'
import { type JobContext, TestSubject } from './restore-tests.ts'
import { RoomNeeded } from './room.ts'

/** The payload of the `backup-verify` worker. */
export const TestPayload = RestorePayload.extend({
  /** How chat messages refer to the guest that the backup was made of. */
  original: z.string(),
  /** How long we wait for the copy's guest agent to respond. */
  timeoutSeconds: z.int(),
  /** Missing in jobs that an earlier release started. Those finish without storing a result. */
  test: z.object({ subject: TestSubject, needed: RoomNeeded }).optional(),
})
export type TestPayload = z.output<typeof TestPayload>

/**
 * Builds the payload from a planned restore. With `isSpaceIgnored`, the payload claims no disk space, so the job won't
 * check for free space.
 * @param order the parameters of the restore
 * @throws UserError `copy-size-unknown` if the disk sizes can't be determined
 */
export function createTestPayload(
  plan: RestorePlan,
  order: RestoreMethod['order'],
  { timeoutSeconds, isSpaceIgnored = false }: { timeoutSeconds: number; isSpaceIgnored?: boolean | undefined },
): TestPayload & { test: NonNullable<TestPayload['test']> } {
  const { backup, original, archived, current } = plan
  // Prefer the configuration stored in the backup, and fall back to that of the existing guest.
  const config = Object.keys(archived).length > 0 ? archived : current
  const { disks, hostPaths, memoryMiB } = parseConfig(config)

  const subject: TestSubject = {
    vmid: backup.vmid,
    kind: backup.kind,
    name: original?.name ?? archived[nameKey(backup.kind)] ?? '',
    volid: backup.volid,
    backupAtSeconds: backup.madeAt,
    missingDisks: [...disks, ...hostPaths].filter(({ isBackedUp }) => !isBackedUp).map(({ key }) => key),
  }

  // A copy that has to be restored as root@pam is never started, so it needs no memory.
  const memoryBytes = order.rootOnlyKeys ? 0 : memoryMiB * MiB
  const bytesByStorage = isSpaceIgnored ? {} : measureDisks(plan, order, config)
  const test = { subject, needed: { bytesByStorage, memoryBytes } }
  return { ...order, name: plan.nameWith('verify'), original: plan.title, timeoutSeconds, test }
}

/** Returns the total size of the restored disks on each target storage. */
function measureDisks(
  { placement, backup }: RestorePlan,
  order: RestoreMethod['order'],
  config: GuestConfig,
): RoomNeeded['bytesByStorage'] {
  const { disks } = parseConfig(config)
  // Disks that were excluded from the backup are missing from a restored VM, but a container gets them back as empty
  // volumes. If `order.mounts` is set, each volume has its own target storage.
  const restoredDisks = (order.mounts ? placement.disks : disks).filter(
    (disk) => disk.isBackedUp || order.kind === 'lxc',
  )

  const hasUnknownSize = restoredDisks.some(({ kind, bytes }) => kind === 'disk' && !bytes)
  if (hasUnknownSize || Object.keys(config).length === 0) {
    throw UserError.unchecked('copy-size-unknown', { guest: backup.vmid })
  }

  const bytesByStorage: Record<string, number> = {}
  for (const disk of restoredDisks) {
    const storage = order.mounts ? disk.storage : placement.storage
    bytesByStorage[storage] = (bytesByStorage[storage] ?? 0) + (disk.bytes ?? 0)
  }
  return bytesByStorage
}

/**
 * Plans a scheduled test of a guest's newest backup. No user is present to enter root's password, so the restore uses
 * the API token.
 * @throws UserError `restore-needs-root`, or any error from `planRestore` or `createTestPayload`
 */
export async function planScheduledTest(
  services: Services,
  { job, proxmox, signal }: JobContext,
  vmid: number,
  timeoutSeconds: number,
): Promise<TestPayload> {
  const { cluster, requester: identity, target: channel, language, tz } = job
  const caller = { identity, role: undefined, language, tz }
  const args = { guest: String(vmid) }
  const strings = services.strings[language]
  // Plan as if the schedule's owner had run `backup verify VMID`. The `undefined` means that no day is chosen.
  const plan = await planRestore(
    { args, proxmox, cluster, caller, channel, path: 'backup verify', strings, services, signal },
    undefined,
  )

  // The token isn't allowed to restore a mapped device, and that failure would say nothing about the backup.
  const { backup, rootOnlyKeys } = plan
  if (backup.kind === 'qemu' && rootOnlyKeys.length > 0) {
    throw new UserError('restore-needs-root', { keys: rootOnlyKeys.join(', '), vmid, id: backupId(backup) })
  }
  return createTestPayload(plan, restoreByToken(plan, strings).order, { timeoutSeconds })
}
