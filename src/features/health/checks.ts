/**
 * The registry of all health checks, which look for problems such as missing backups or worn disks. To add a check,
 * implement `Check` (see `check.ts`) and list it here.
 */
import type { Check, FindingKind } from './check.ts'
import { backupDisks } from './checks/backup-disks.ts'
import { backups } from './checks/backups.ts'
import { bridges } from './checks/bridges.ts'
import { ceph } from './checks/ceph.ts'
import { certificates } from './checks/certificates.ts'
import { clocks } from './checks/clocks.ts'
import { disks } from './checks/disks.ts'
import { fileSystems } from './checks/file-systems.ts'
import { ha } from './checks/ha.ts'
import { locks } from './checks/locks.ts'
import { reboots } from './checks/reboots.ts'
import { replication } from './checks/replication.ts'
import { repositories } from './checks/repositories.ts'
import { restoreTests } from './checks/restore-tests.ts'
import { secureBoot } from './checks/secure-boot.ts'
import { services } from './checks/services.ts'
import { silentGuests } from './checks/silent-guests.ts'
import { snapshots } from './checks/snapshots.ts'
import { storage } from './checks/storage.ts'
import { tokens } from './checks/tokens.ts'
import { unusedDisks } from './checks/unused-disks.ts'
import { versions } from './checks/versions.ts'
import { visibility } from './checks/visibility.ts'
import { votes } from './checks/votes.ts'
import { zfs } from './checks/zfs.ts'

/** All checks. Findings of the same severity are shown in this order. */
export const checks: readonly Check[] = [
  visibility,
  tokens,
  ceph,
  zfs,
  disks,
  storage,
  fileSystems,
  silentGuests,
  bridges,
  backups,
  backupDisks,
  restoreTests,
  replication,
  ha,
  services,
  votes,
  clocks,
  locks,
  certificates,
  repositories,
  versions,
  reboots,
  secureBoot,
  snapshots,
  unusedDisks,
]

/** The IDs that users can type in a command. Omits checks that never report findings. */
export const checkIds = checks.filter(({ kinds }) => kinds.length > 0).map(({ id }) => id) as [string, ...string[]]

export const kindsById: ReadonlyMap<string, { kind: FindingKind; check: Check }> = new Map(
  checks.flatMap((check) => check.kinds.map((kind) => [kind.id, { kind, check }] as const)),
)
