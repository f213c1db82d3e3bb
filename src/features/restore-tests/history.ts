/**
 * Reads the stored restore tests: which belong to a guest, what they say of a backup, and whose turn is next.
 *
 * A test is evidence for the one backup that it restored. Results are stored by VMID, which Proxmox gives to a new guest
 * once it is free, so those of an earlier guest are left out.
 */
import type { Backup } from '../../cluster/backups/backups.ts'
import { isTestCopy } from '../../cluster/backups/test-copy.ts'
import { matchesFilters } from '../../cluster/guests/selection.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import type { Guest, Proxmox, Resources } from '../../proxmox/port.ts'
import type { RestoreTest, TestHistory, TestSchedule } from './restore-tests.ts'

/** A test that did not finish says nothing about its backup. */
export const isFinished = ({ reason }: RestoreTest): boolean => reason !== 'unfinished'

export const isProof = ({ level }: RestoreTest): boolean => level === 'booted'

/** Whether the backup is shown not to work, as opposed to not being proved. */
export const isFailure = ({ reason }: RestoreTest): boolean =>
  reason === 'restore-failed' || reason === 'start-failed' || reason === 'not-running'

/** The newest proof of a backup that no later test has put in doubt. */
export const findLastProof = (tests: readonly RestoreTest[]): RestoreTest | undefined =>
  tests.find((test) => isProof(test) && tests.find(({ volid }) => volid === test.volid) === test)

/** The newest finished test of this very backup. */
export const findTestOfBackup = (tests: readonly RestoreTest[], { volid, madeAt }: Backup): RestoreTest | undefined =>
  tests.find((test) => isFinished(test) && test.volid === volid && test.backupAtSeconds === madeAt)

/**
 * The finished tests of each guest that has any, newest first, with one request for each node. Task lists reach back only
 * so far, so the name must be the same too. A guest that was renamed therefore counts as untested.
 */
export async function readOwnTests(
  proxmox: Proxmox,
  resources: Resources,
  histories: readonly TestHistory[],
): Promise<Map<number, RestoreTest[]>> {
  const testsByVmid = new Map(histories.map(({ vmid, tests }) => [vmid, tests.filter(isFinished)]))
  const guests = resources.guests.filter(({ vmid }) => testsByVmid.get(vmid)?.length)
  const eventsByVmid = await readVmidEvents(
    proxmox,
    resources,
    guests.map(({ vmid }) => vmid),
  )

  return new Map(
    guests.map(({ vmid, kind, name }) => {
      const isOwn = (test: RestoreTest): boolean =>
        test.kind === kind && test.name === name && isSameGuestSince(eventsByVmid.get(vmid)!, test.backupAtSeconds)
      return [vmid, testsByVmid.get(vmid)!.filter(isOwn)]
    }),
  )
}

export const isCovered = (guest: Guest, { filter }: Pick<TestSchedule, 'filter'>): boolean =>
  !guest.template && !isTestCopy(guest) && matchesFilters(guest, filter)

/** Every attempt counts, so that a guest that keeps failing or never fits does not stay at the front. */
export function sortByLongestUntested(guests: readonly Guest[], histories: readonly TestHistory[]): Guest[] {
  const triedAtByVmid = new Map(
    histories.map(({ vmid, tests, skip }) => [vmid, Math.max(tests[0]?.atSeconds ?? 0, skip?.atSeconds ?? 0)]),
  )
  const getTriedAt = ({ vmid }: Guest): number => triedAtByVmid.get(vmid) ?? 0
  return guests.toSorted((a, b) => getTriedAt(a) - getTriedAt(b) || a.vmid - b.vmid)
}
