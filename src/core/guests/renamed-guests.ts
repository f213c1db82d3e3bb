/** Handles guest lookups right after a rename, when Proxmox's list can show the old name for up to 10 seconds. */
import { UserError } from '../errors.ts'
import { listUpNodes } from '../evidence/node-liveness.ts'
import type { ProxmoxPort } from '../ports.ts'
import { readFromNodes } from './find.ts'

const nameLookupErrorCodes = [
  'unknown-guest',
  'unknown-guest-near',
  'ambiguous-guest',
  'guest-names-unknown',
  'guest-names-unknown-near',
]

/**
 * Runs `read`, a callback that looks up guests by name. If a lookup fails, fetches the current names from the nodes and
 * runs `read` once more.
 */
export async function retryWithCurrentNames<T>(
  proxmox: ProxmoxPort,
  read: (proxmox: ProxmoxPort) => Promise<T>,
): Promise<T> {
  try {
    return await read(proxmox)
  } catch (error) {
    if (!(error instanceof UserError) || !nameLookupErrorCodes.includes(error.code)) throw error
    return read(await withCurrentNames(proxmox))
  }
}

/** Wraps a client so that `resources()` returns a snapshot with the guest names that the online nodes report. */
async function withCurrentNames(proxmox: ProxmoxPort): Promise<ProxmoxPort> {
  const resources = await proxmox.resources()
  const online = new Set(listUpNodes(resources.nodes))
  const current = await readFromNodes(
    proxmox,
    resources.guests.filter(({ node }) => online.has(node)),
  )
  const guests = resources.guests.map((guest) => ({ ...guest, name: current.get(guest.vmid)?.name || guest.name }))
  const getRenamedResources: ProxmoxPort['resources'] = async () => ({ ...resources, guests })
  return new Proxy(proxmox, {
    get: (client, name) => (name === 'resources' ? getRenamedResources : Reflect.get(client, name)),
  })
}

/**
 * Throws if the guest was found by a name that it no longer has. We mustn't act on it, because that name may now belong
 * to another guest.
 * @throws UserError `unknown-guest`
 */
export function refuseOldName(given: string, names: { listed: string; current: string }, cluster: string): void {
  const matchesGiven = (name: string): boolean => name.toLowerCase() === given.trim().toLowerCase()
  if (matchesGiven(names.listed) && !matchesGiven(names.current))
    throw new UserError('unknown-guest', { given, cluster })
}
