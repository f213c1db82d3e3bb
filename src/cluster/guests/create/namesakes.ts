/**
 * Warns when a guest is about to get a name that another guest already has. Proxmox allows duplicate names, but they
 * are rarely intended.
 *
 * A job that assigns a name holds a lock on that name. If two users create `web1` at the same time, the second job
 * therefore waits, is planned again once the first `web1` exists, and then asks for confirmation.
 */
import type { JobPlan } from '../../../core/command.ts'
import { findVmidsByName } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { listGuestLocks } from '../guest-job.ts'

/** Returns the locks for a job that names a guest: one on the name, and one on the VMID if that is known. */
export const listNamingLocks = (guest: { vmid?: number | undefined; name: string }): string[] => [
  ...listGuestLocks(guest),
  `guest:${guest.name.toLowerCase()}`,
]

type NamingPlan = Pick<JobPlan, 'fields' | 'warnings' | 'risk'> & Partial<Pick<JobPlan, 'state' | 'essentialState'>>

/**
 * Returns the plan with a warning and a required confirmation if another guest has this name, and unchanged otherwise.
 * Adding `hasNamesake` to the plan's state invalidates any confirmation that the user gave before the duplicate
 * existed.
 */
export function warnOfNamesakes<T extends NamingPlan>(
  plan: T,
  { name, guests }: { name: string; guests: readonly Guest[] },
  { common, newGuest }: Strings,
): T {
  const vmids = findVmidsByName(guests, name).join(', ')
  if (vmids === '') return plan

  return {
    ...plan,
    // Add a field as well as the warning, because the result of a confirmed job keeps only the fields.
    fields: [...plan.fields, { name: newGuest.sameName, value: `VMID ${vmids}` }],
    warnings: [interpolate(common.nameInUse, { name, vmids }), ...plan.warnings],
    // This risk level is what makes the user confirm.
    risk: 'endangers',
    state: { state: plan.state ?? null, hasNamesake: true },
    essentialState: plan.essentialState && { ...plan.essentialState, hasNamesake: true },
  }
}
