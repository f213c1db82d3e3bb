/** Answers "when did we last prove this backup?" on the cards about one guest. */
import type { OwnedBackups } from '../../cluster/backups/ownership.ts'
import { cellToField } from '../../core/cards/marks.ts'
import type { CommonPlanContext } from '../../core/command.ts'
import type { Field } from '../../core/message.ts'
import type { Resources } from '../../proxmox/port.ts'
import { findTestOfBackup, isFinished, isProof, readOwnTests } from './history.ts'
import { datedResultCell, describeLastProof, restoreTestTexts } from './texts.ts'

/** The test of the guest's newest backup. Unless that is a proof, also the last proof of an older one. */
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

  // The list of backups knows better whose a backup is, but has only those that still exist.
  const byHistory = (await readOwnTests(proxmox, resources, [history])).get(newest.vmid) ?? []
  const ownTests = history.tests.filter(isFinished).filter((candidate) => {
    const isOfIt = ({ volid }: { volid: string }): boolean => volid === candidate.volid
    return backups.some(isOfIt) || (byHistory.includes(candidate) && !ofEarlierGuests.some(isOfIt))
  })
  return [...fields, { name: texts.lastProof, value: describeLastProof(ownTests, caller) }]
}
