/** The step in which a job that creates a guest stores the VMID that it has chosen, for the code that reads it. */
import { defineStep, type StoredSteps } from '../steps.ts'

export interface ChosenGuest {
  vmid: number
  node: string
  /** One sentence for each backup storage that couldn't be read when the VMID was chosen. */
  unread?: string[]
}

/** The `choose` step. Each attempt is stored as its own iteration. */
export const chooseGuest = defineStep('choose').returning<ChosenGuest>()

/**
 * Returns the guest chosen in the job's last attempt, or `undefined` if there is none. The VMIDs of earlier attempts
 * are ignored because they belong to someone else.
 */
export function findChosenGuest(results: StoredSteps): ChosenGuest | undefined {
  const attempts = results.listNumbers('choose')
  return attempts.flatMap((attempt) => results.get(chooseGuest.withKey(attempt)) ?? []).at(-1)
}
