/**
 * Tells apart and names the guests that have had the same VMID, because Proxmox reuses the number after a deletion.
 *
 * If web1 was VM 100 until Monday and db1 has been since, a recap must not attribute web1's reboot to db1. So a guest
 * is identified by its VMID and the number of earlier deletions of it. Proxmox's tasks have no names, so these are
 * collected from incidents, the titles of Quorum's jobs, and the current list.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { UserError } from '../../core/errors.ts'
import { findGuest } from '../../core/guests/find.ts'
import type { Guest } from '../../proxmox/port.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { Change, RecapSubject } from './recap.ts'

/** Plans name a guest as `VM 100 (web1)`, or without its name as `CT 101`. */
export function listGuestsInTitle(title = ''): { vmid: number; name: string | undefined }[] {
  const matches = [...title.matchAll(/\b(?:VM|CT|[Cc]ontainer|[Cc]ontenedor) (\d{3,9})\b(?: \(([\w.-]+)\))?/g)]
  return matches.map(([, vmid, name]) => ({ vmid: Number(vmid), name }))
}

interface KnownName {
  vmid: number
  name: string
  atMs: number
}

/** Knows only the deletions that are among the given changes. */
export class GuestHistory {
  readonly #guests: readonly Guest[]
  readonly #deletionsMsByVmid = new Map<number, number[]>()
  readonly #namesByKey = new Map<string, KnownName>()

  /** @param changes oldest first */
  constructor(guests: readonly Guest[], changes: readonly Change[], incidents: readonly Incident[]) {
    this.#guests = guests

    for (const { deed, outcome, vmids, atMs } of changes) {
      if (deed.kind !== 'guests' || deed.verb !== 'delete' || outcome !== 'done') continue
      for (const vmid of vmids) this.#deletionsMsByVmid.set(vmid, [...this.#listDeletions(vmid), atMs])
    }

    // Of the names of a renamed guest, the last one counts.
    for (const { affected, openedAt } of incidents) {
      for (const { guest, name } of affected) this.#learnName(vmidOfSid(guest), name, Date.parse(openedAt))
    }
    for (const { order, atMs } of changes) {
      for (const { vmid, name } of listGuestsInTitle(order?.title)) this.#learnName(vmid, name, atMs)
    }
    for (const { vmid, name } of guests) this.#learnName(vmid, name, Number.POSITIVE_INFINITY)
  }

  /** The same for two times if the same guest had the VMID at both. */
  keyOf(vmid: number, atMs: number): string {
    return `${vmid}/${this.#listDeletions(vmid).filter((deletedMs) => deletedMs < atMs).length}`
  }

  nameOf(vmid: number, atMs: number): string | undefined {
    return this.#namesByKey.get(this.keyOf(vmid, atMs))?.name
  }

  /**
   * The guest that has this name or VMID, or else the last one that had it. Any VMID is accepted, since a deleted guest may
   * have left no name.
   * @throws UserError as `findGuest`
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
    const vmid = Number(/^(?:(?:vm|ct):)?([1-9]\d{2,8})$/i.exec(typedGuest)?.[1])
    if (vmid) return this.#toSubject(vmid, this.#listDeletions(vmid).at(-1) ?? Number.POSITIVE_INFINITY)

    const namesakes = [...this.#namesByKey.values()].filter(
      ({ name }) => name.toLowerCase() === typedGuest.toLowerCase(),
    )
    const last = namesakes.sort((a, b) => a.atMs - b.atMs).at(-1)
    return last && this.#toSubject(last.vmid, last.atMs)
  }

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

  #learnName(vmid: number, name: string | undefined, atMs: number): void {
    if (name) this.#namesByKey.set(this.keyOf(vmid, atMs), { vmid, name, atMs })
  }
}
