/** Turns the plan of a restore into the order of a restore test, for `backup verify` and for scheduled runs. */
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

/** The payload of the worker `backup-verify`. */
export const TestPayload = RestorePayload.extend({
  /** The title of the guest that the backup is of. */
  original: z.string(),
  /** How long the guest agent may take to answer. */
  timeoutSeconds: z.int(),
  /** A job that an earlier release has begun lacks this. It finishes without a stored result. */
  test: z.object({ subject: TestSubject, needed: RoomNeeded }).optional(),
})
export type TestPayload = z.output<typeof TestPayload>

/** @throws UserError `copy-size-unknown` */
export function createTestPayload(
  plan: RestorePlan,
  order: RestoreMethod['order'],
  { timeoutSeconds, isSpaceIgnored = false }: { timeoutSeconds: number; isSpaceIgnored?: boolean | undefined },
): TestPayload & { test: NonNullable<TestPayload['test']> } {
  const { backup, original, archived, current } = plan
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

  // A copy that root@pam restores is not started, so it needs no memory.
  const memoryBytes = order.rootOnlyKeys ? 0 : memoryMiB * MiB
  const bytesByStorage = isSpaceIgnored ? {} : measureDisks(plan, order, config)
  const test = { subject, needed: { bytesByStorage, memoryBytes } }
  return { ...order, name: plan.nameWith('verify'), original: plan.title, timeoutSeconds, test }
}

function measureDisks(
  { placement, backup }: RestorePlan,
  order: RestoreMethod['order'],
  config: GuestConfig,
): RoomNeeded['bytesByStorage'] {
  const { disks } = parseConfig(config)
  // A VM comes back without the disks that were left out. A container gets them as empty volumes.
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
 * Plans the test of a guest's newest backup. Nobody is there to give root's password, so the token restores it.
 * @throws UserError `restore-needs-root`, and as `planRestore` and `createTestPayload`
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
  const plan = await planRestore(
    { args, proxmox, cluster, caller, channel, path: 'backup verify', services, signal },
    undefined,
  )

  // The restore of a mapped device would fail for the token's rights, which says nothing about the backup.
  const { backup, rootOnlyKeys } = plan
  if (backup.kind === 'qemu' && rootOnlyKeys.length > 0) {
    throw new UserError('restore-needs-root', { keys: rootOnlyKeys.join(', '), vmid, id: backupId(backup) })
  }
  return createTestPayload(plan, restoreByToken(plan, services.strings[language]).order, { timeoutSeconds })
}
