import { bestEffort } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { Guest } from '../../proxmox/port.ts'
import { isUnnamed } from './guest.ts'
import { sidOf } from './ha-state.ts'

const maxIncidents = 50

const lacksName = (guest: Guest): boolean => guest.status === 'unknown' && isUnnamed(guest)

/**
 * Five minutes after a node has failed, Proxmox calls its guests `VM 101`. This gives back the names that an open
 * incident has recorded; other guests stay as they are.
 */
export async function withKnownNames(
  guests: readonly Guest[],
  services: Services,
  cluster: string,
): Promise<readonly Guest[]> {
  if (!guests.some(lacksName)) return guests

  const reading = services.incidents.list({ cluster, live: true, limit: maxIncidents })
  const incidents = (await bestEffort(reading, 'The guests are then shown by their VMIDs.')) ?? []
  const names = new Map<string, string>()
  for (const { guest, name } of incidents.flatMap(({ affected }) => affected)) {
    if (name !== undefined && !isUnnamed({ name })) names.set(guest, name)
  }
  return guests.map((guest) => (lacksName(guest) ? { ...guest, name: names.get(sidOf(guest)) ?? guest.name } : guest))
}
