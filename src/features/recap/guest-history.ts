/**
 * Distinguishes and names the guests that have had the same VMID, since Proxmox reuses the ID after a deletion.
 *
 * If web1 was VM 100 until Monday and db1 has been VM 100 since, a recap of the week must not attribute web1's reboot
 * to db1. So we identify a guest by its VMID plus the number of times that VMID was deleted before. Proxmox tasks don't
 * include guest names, so we collect them from incidents, the titles of Quorum's jobs and the current guest list.
 */

import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { AuditedGuest } from '../../core/audit.ts'
import { UserError } from '../../core/errors.ts'
import { findGuest } from '../../core/guests/find.ts'
import type { Guest } from '../../proxmox/port.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { Change, RecapSubject, RecordedOrder } from './recap.ts'

/**
 * Returns the guests that a job was about. Audit entries of earlier releases don't store them, so for those we parse
 * the plan's title, which has a guest as `VM 100 (web1)` or `CT 101`.
 */
export function listOrderedGuests({
  guests,
  title = '',
}: Pick<RecordedOrder, 'guests' | 'title'>): readonly AuditedGuest[] {
  if (guests) return guests

  const matches = [...title.matchAll(/\b(?:VM|CT|[Cc]ontainer|[Cc]ontenedor) (\d{3,9})\b(?: \(([\w.-]+)\))?/g)]
  return matches.map(([, vmid, name]) => ({ vmid: Number(vmid), name }))
}

interface KnownName {
  vmid: number
  name: string
  atMs: number
}

/** Looks up which guest had a VMID at a given time. It only knows about the deletions in `changes`. */
export class GuestHistory {
  readonly #guests: readonly Guest[]
  readonly #deletionsMsByVmid = new Map<number, number[]>()
  readonly #namesByKey = new Map<string, KnownName>()

  /** @param changes sorted oldest first */
  constructor(guests: readonly Guest[], changes: readonly Change[], incidents: readonly Incident[]) {
    this.#guests = guests

    for (const { deed, outcome, vmids, atMs } of changes) {
      if (deed.kind !== 'guests' || deed.verb !== 'delete' || outcome !== 'done') continue
      for (const vmid of vmids) this.#deletionsMsByVmid.set(vmid, [...this.#listDeletions(vmid), atMs])
    }

    // Later calls overwrite earlier ones, so a renamed guest that still exists ends up with its current name.
    for (const { affected, openedAt } of incidents) {
      for (const { guest, name } of affected) this.#recordName(vmidOfSid(guest), name, Date.parse(openedAt))
    }
    for (const { order, atMs } of changes) {
      for (const { vmid, name } of listOrderedGuests(order ?? {})) this.#recordName(vmid, name, atMs)
    }
    for (const { vmid, name } of guests) this.#recordName(vmid, name, Number.POSITIVE_INFINITY)
  }

  /** Returns a key for the guest that had the VMID at that time, such as `100/1` after one deletion of VM 100. */
  keyOf(vmid: number, atMs: number): string {
    return `${vmid}/${this.#listDeletions(vmid).filter((deletedMs) => deletedMs < atMs).length}`
  }

  nameOf(vmid: number, atMs: number): string | undefined {
    return this.#namesByKey.get(this.keyOf(vmid, atMs))?.name
  }

  /**
   * Finds the current guest with this name or VMID, or else the last guest that had it. Any valid VMID is accepted,
   * because a deleted guest may have left no trace of its name.
   * @throws UserError from `findGuest` if the name is unknown or ambiguous
   */
  findSubject(typedGuest: string, cluster: string): RecapSubject {
    try {
      return this.#toSubject(findGuest(this.#guests, typedGuest, cluster).vmid, Number.POSITIVE_INFINITY)
    } catch (error) {
      const isUnknown = error instanceof UserError && error.code !== 'ambiguous-guest'
      const former = isUnknown ? this.#findFormerGuest(typedGuest) : undefined
      if (!former) throw error
      return former
    }
  }

  #findFormerGuest(typedGuest: string): RecapSubject | undefined {
    // Matches `100`, `vm:100` or `ct:100`.
    const vmid = Number(/^(?:(?:vm|ct):)?([1-9]\d{2,8})$/i.exec(typedGuest)?.[1])
    // No guest has this VMID now, so use the last one that was deleted with it.
    if (vmid) return this.#toSubject(vmid, this.#listDeletions(vmid).at(-1) ?? Number.POSITIVE_INFINITY)

    const nameMatches = [...this.#namesByKey.values()].filter(
      ({ name }) => name.toLowerCase() === typedGuest.toLowerCase(),
    )
    const last = nameMatches.sort((a, b) => a.atMs - b.atMs).at(-1)
    return last && this.#toSubject(last.vmid, last.atMs)
  }

  /** Describes the guest that had the VMID at `atMs`, including the period during which it had it. */
  #toSubject(vmid: number, atMs: number): RecapSubject {
    const deletionsMs = this.#listDeletions(vmid)
    return {
      kind: 'guest',
      vmid,
      name: this.nameOf(vmid, atMs) ?? `guest ${vmid}`,
      fromMs: deletionsMs.findLast((deletedMs) => deletedMs < atMs) ?? Number.NEGATIVE_INFINITY,
      untilMs: deletionsMs.find((deletedMs) => deletedMs >= atMs) ?? Number.POSITIVE_INFINITY,
    }
  }

  #listDeletions(vmid: number): number[] {
    return this.#deletionsMsByVmid.get(vmid) ?? []
  }

  #recordName(vmid: number, name: string | undefined, atMs: number): void {
    if (name) this.#namesByKey.set(this.keyOf(vmid, atMs), { vmid, name, atMs })
  }
}
