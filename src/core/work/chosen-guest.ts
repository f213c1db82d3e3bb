/** The steps in which a job that creates a guest stores that guest's VMID, for the code that reads it. */
import { defineStep, type StoredSteps } from '../steps.ts'

export interface ChosenGuest {
  vmid: number
  node: string
  /** One sentence for each backup storage that couldn't be read when the VMID was chosen. */
  unread?: string[]
}

/** The `choose` step. Its key is the number of the attempt to find a free VMID. */
export const chooseGuest = defineStep('choose').returning<ChosenGuest>()

/** The step in which `job retry` stores the guest that the failed job left behind, or `null` if it left none. */
export const findEarlierGuest = defineStep('choose', 'earlier-guest').returning<
  (ChosenGuest & { kind: 'qemu' | 'lxc' }) | null
>()

/**
 * Returns the guest that the job chose in its last attempt or took over from a failed job, or `undefined` if there is
 * none. The VMIDs of earlier attempts are ignored because they belong to someone else.
 */
export function findChosenGuest(results: StoredSteps): ChosenGuest | undefined {
  const lastAttempt = results.listNumbers('choose').at(-1)
  if (lastAttempt !== undefined) return results.get(chooseGuest.withKey(lastAttempt))
  return results.get(findEarlierGuest) ?? undefined
}
