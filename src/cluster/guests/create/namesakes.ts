/**
 * Keeps a name from being given twice unnoticed. Proxmox allows two guests with one name, but it is rarely intended.
 *
 * A job that gives a name holds a lock on it. So of two at once, the second is planned again when the first guest exists,
 * and then asks.
 */
import type { RunPlan } from '../../../core/command.ts'
import { findVmidsByName } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { listGuestLocks } from '../guest-job.ts'

export const listNamingLocks = (guest: { vmid?: number | undefined; name: string }): string[] => [
  ...listGuestLocks(guest),
  `guest:${guest.name.toLowerCase()}`,
]

type NamingPlan = Pick<RunPlan, 'fields' | 'warnings' | 'risk'> & Partial<Pick<RunPlan, 'state' | 'essentials'>>

/** If one of the guests has the name, the plan needs a confirmation, and one that was given without knowing that does not count. */
export function warnOfNamesakes<T extends NamingPlan>(
  plan: T,
  { name, guests }: { name: string; guests: readonly Guest[] },
  { common, newGuest }: Strings,
): T {
  const vmids = findVmidsByName(guests, name).join(', ')
  if (vmids === '') return plan

  return {
    ...plan,
    // The card of the result drops the warnings, and keeps the fields.
    fields: [...plan.fields, { name: newGuest.sameName, value: `VMID ${vmids}` }],
    warnings: [interpolate(common.nameInUse, { name, vmids }), ...plan.warnings],
    risk: 'endangers',
    state: { state: plan.state ?? null, hasNamesake: true },
    essentials: plan.essentials && { ...plan.essentials, hasNamesake: true },
  }
}
