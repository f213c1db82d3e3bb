import { Refused } from '../../core/errors.ts'
import { findGuest, readResources } from '../../core/guests/find.ts'
import type { HaEntry, HaGroup, HaResource, HaRule, ManagerStatus, Proxmox, Resources } from '../../proxmox/port.ts'
import { guestTitle } from './guest.ts'

/** The HA state and configuration of a cluster, with its nodes, guests and storages. */
export interface HaSite extends Resources {
  entries: HaEntry[]
  /** Absent if it cannot be read. */
  manager?: ManagerStatus
  managed: HaResource[]
  /** Affinity rules, from Proxmox VE 9. */
  rules?: HaRule[]
  /** HA groups, before Proxmox VE 9. */
  groups?: HaGroup[]
}

/** Sends five requests at once, and one more for each guest that was created seconds ago. */
export async function readHa(proxmox: Proxmox, signal: AbortSignal): Promise<HaSite> {
  const { haRules } = await proxmox.capabilities({ signal })
  const [resources, entries, manager, managed, affinities] = await Promise.all([
    readResources(proxmox, signal),
    proxmox.haStatus({ signal }),
    proxmox.managerStatus({ signal }).catch(() => undefined),
    proxmox.haResources({ signal }),
    haRules
      ? proxmox.haRules({ signal }).then((rules) => ({ rules }))
      : proxmox.haGroups({ signal }).then((groups) => ({ groups })),
  ])
  return { ...resources, entries, managed, ...affinities, ...(manager ? { manager } : {}) }
}

/** The id of a guest in HA: `vm:100`, `ct:101`. */
export const sidOf = ({ kind, vmid }: { kind: 'qemu' | 'lxc'; vmid: number }): string =>
  `${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}`

export const kindOfSid = (sid: string): 'qemu' | 'lxc' => (sid.startsWith('ct:') ? 'lxc' : 'qemu')

/** The VMID in an HA id. */
export const numberOf = (sid: string): number => Number(sid.slice(sid.indexOf(':') + 1))

/**
 * The guest managed by HA that a person named. HA may still manage a guest that no longer exists; `guest` is then absent.
 * @throws Refused `ha-not-under`, and as `findGuest`
 */
export function findManaged(site: HaSite, given: string, cluster: string) {
  const typed = given.trim().toLowerCase()
  const byId = site.managed.find(({ sid }) => sid === typed || String(numberOf(sid)) === typed)
  const guest = byId
    ? site.guests.find(({ vmid }) => vmid === numberOf(byId.sid))
    : findGuest(site.guests, given, cluster)
  const sid = byId?.sid ?? sidOf(guest!)
  const resource = byId ?? site.managed.find((one) => one.sid === sid)
  const name = guest?.name || String(numberOf(sid))
  if (!resource && guest?.template) throw new Refused('ha-template', { name, guest: guest.vmid })
  if (!resource) throw new Refused('ha-not-under', { name, guest: numberOf(sid) })
  const vmid = numberOf(sid)
  return { sid, name, vmid, title: titleOfSid(sid, name), resource, ...(guest ? { guest } : {}) }
}

/** `VM 100 (web1)` for `vm:100`. */
export const titleOfSid = (sid: string, name: string): string =>
  guestTitle({ kind: kindOfSid(sid), vmid: numberOf(sid), name })

/** @throws Refused `no-quorum`: a cluster without quorum accepts no changes */
export function refuseWithoutQuorum({ entries }: Pick<HaSite, 'entries'>, cluster: string): void {
  const quorum = entries.find(({ type }) => type === 'quorum')
  if (quorum && !quorum.quorate) throw new Refused('no-quorum', { cluster })
}

/** Any online node: its clock dates a job that runs on no node in particular. */
export const someNode = ({ nodes }: Pick<HaSite, 'nodes'>): string =>
  nodes.find(({ status }) => status === 'online')?.name ?? nodes[0]?.name ?? ''

/** The name of an affinity rule, if Proxmox accepts it. @throws Refused `ha-bad-name` */
export function ruleName(given: string): string {
  const name = given.trim()
  if (!/^[a-z][\w-]{1,63}$/i.test(name)) throw new Refused('ha-bad-name', { given: name })
  return name
}

/** @throws Refused with the first conflict, if there is one */
export function refuseFirst(conflicts: readonly { code: string; values: Record<string, string | number> }[]): void {
  const [first] = conflicts
  if (first) throw new Refused(first.code, first.values)
}

/** The guests in a list of names and VMIDs, each once. HA need not manage them. @throws Refused as `findGuest` */
export const guestsNamed = (site: Pick<HaSite, 'guests'>, text: string, cluster: string) => [
  ...new Map(
    text
      .split(/[\s,;]+/)
      .filter(Boolean)
      .map((given) => findGuest(site.guests, given, cluster))
      .map((guest) => [guest.vmid, guest]),
  ).values(),
]

/** What a person confirms with a plan about HA: if any of it has changed since, they are asked again. */
export const haDecidedOn = ({ managed, rules, groups }: HaSite) => ({
  managed: managed.map(({ digest, ...one }) => one),
  rules: (rules ?? []).map(({ digest, ...one }) => one),
  groups: (groups ?? []).map(({ digest, ...one }) => one),
})

/** Whether HA is disarmed, and therefore carries out no request. Undefined: it is armed. */
export function disarmedState({ entries }: Pick<HaSite, 'entries'>): 'disarmed' | 'disarming' | undefined {
  const state = entries.find(({ type }) => type === 'fencing')?.armedState
  return state === 'disarmed' || state === 'disarming' ? state : undefined
}
