/**
 * Builds the message fields with which `vm show` and `backup list` answer "when did we last prove that this guest's
 * backup works?". A proof is a restore test in which the restored guest booted.
 */
import type { OwnedBackups } from '../../cluster/backups/ownership.ts'
import { cellToField } from '../../core/cards/marks.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import type { Field } from '../../core/message.ts'
import type { Resources } from '../../proxmox/port.ts'
import { findTestOfBackup, isFinished, isProof, readOwnTests } from './history.ts'
import { datedResultCell, describeLastProof, restoreTestTexts } from './texts.ts'

/**
 * Returns a field with the test result of the guest's newest undamaged backup. If that isn't a proof but the VMID's
 * history has one, a second field shows the guest's last proof.
 */
export async function readTestFields(
  { proxmox, services, cluster, caller }: Pick<CommonPlanContext, 'proxmox' | 'services' | 'cluster' | 'caller'>,
  resources: Resources,
  { backups, ofEarlierGuests }: OwnedBackups,
): Promise<Field[]> {
  const newest = backups.find(({ isDamaged }) => !isDamaged)
  if (!newest) return []

  const texts = restoreTestTexts[caller.language]
  const history = await services.restoreTests.store.history(cluster, newest.vmid)
  const test = findTestOfBackup(history.tests, newest)
  const fields = [cellToField(texts.test, datedResultCell(test, caller))]
  if ((test && isProof(test)) || !history.tests.some(isProof)) return fields

  // VMIDs get reused, so keep only this guest's tests. The backup list is the better source for who owns a backup, but
  // it only has backups that still exist. For the rest, rely on the test history.
  const ownTestsByHistory = (await readOwnTests(proxmox, resources, [history])).get(newest.vmid) ?? []
  const ownTests = history.tests.filter(isFinished).filter((candidate) => {
    const isTestedBackup = ({ volid }: { volid: string }): boolean => volid === candidate.volid
    return (
      backups.some(isTestedBackup) || (ownTestsByHistory.includes(candidate) && !ofEarlierGuests.some(isTestedBackup))
    )
  })
  return [...fields, { name: texts.lastProof, value: describeLastProof(ownTests, caller) }]
}
