/**
 * Helpers for querying stored restore tests: which tests belong to a guest, what they show about a backup, and which
 * guest should be tested next. A test in which the restored guest booted is called a proof.
 *
 * A test is only evidence for the specific backup that it restored. Results are stored by VMID, and Proxmox reuses
 * VMIDs, so we have to filter out the results of earlier guests.
 */
import type { Backup } from '../../cluster/backups/backups.ts'
import { matchesFilters } from '../../cluster/guests/selection.ts'
import { isTestCopy } from '../../cluster/guests/test-copy.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import type { Guest, Proxmox, Resources } from '../../proxmox/port.ts'
import type { RestoreTest, TestHistory, TestSchedule } from './restore-tests.ts'

/** Returns whether the test ran to completion. An unfinished test says nothing about its backup. */
export const isFinished = ({ reason }: RestoreTest): boolean => reason !== 'unfinished'

export const isProof = ({ level }: RestoreTest): boolean => level === 'booted'

/** Returns whether the test showed that the backup doesn't work, as opposed to merely failing to prove it. */
export const isFailure = ({ reason }: RestoreTest): boolean =>
  reason === 'restore-failed' || reason === 'start-failed' || reason === 'not-running'

/** Returns the newest proof that is also the latest test of its backup. `tests` must be sorted newest first. */
export const findLastProof = (tests: readonly RestoreTest[]): RestoreTest | undefined =>
  tests.find((test) => isProof(test) && tests.find(({ volid }) => volid === test.volid) === test)

/** Returns the newest finished test of exactly this backup. */
export const findTestOfBackup = (tests: readonly RestoreTest[], { volid, madeAt }: Backup): RestoreTest | undefined =>
  tests.find((test) => isFinished(test) && test.volid === volid && test.backupAtSeconds === madeAt)

/**
 * Returns the finished tests of the current guests by VMID, newest first, leaving out the tests of earlier guests with
 * the same VMID. It makes one request per node.
 *
 * We detect a reused VMID from the task lists. Those only go back so far, so the name must match as well. As a result,
 * a renamed guest counts as untested.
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

/** Returns whether a schedule with this filter tests the guest. Templates and temporary test copies never are. */
export const isCovered = (guest: Guest, { filter }: Pick<TestSchedule, 'filter'>): boolean =>
  !guest.template && !isTestCopy(guest) && matchesFilters(guest, filter)

/**
 * Sorts guests by their last test attempt, oldest first. Failures and skips count as attempts, so that a guest that
 * keeps failing or never fits doesn't stay at the front.
 */
export function sortByLongestUntested(guests: readonly Guest[], histories: readonly TestHistory[]): Guest[] {
  const triedAtByVmid = new Map(
    histories.map(({ vmid, tests, skip }) => [vmid, Math.max(tests[0]?.atSeconds ?? 0, skip?.atSeconds ?? 0)]),
  )
  const getTriedAt = ({ vmid }: Guest): number => triedAtByVmid.get(vmid) ?? 0
  return guests.toSorted((a, b) => getTriedAt(a) - getTriedAt(b) || a.vmid - b.vmid)
}
