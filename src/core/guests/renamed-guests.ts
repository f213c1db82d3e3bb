/** Finds guests by name although Proxmox's list keeps the old name of a renamed guest for up to 10 s. */
import { UserError } from '../errors.ts'
import { listUpNodes } from '../evidence/node-liveness.ts'
import type { ProxmoxPort } from '../ports.ts'
import { readFromNodes } from './find.ts'

const nameRefusals = [
  'unknown-guest',
  'unknown-guest-near',
  'ambiguous-guest',
  'guest-names-unknown',
  'guest-names-unknown-near',
]

/**
 * Runs `read`, which looks for guests by name. If it refuses a name, the nodes are asked for their current names and
 * `read` runs again.
 */
export async function retryWithCurrentNames<T>(
  proxmox: ProxmoxPort,
  read: (proxmox: ProxmoxPort) => Promise<T>,
): Promise<T> {
  try {
    return await read(proxmox)
  } catch (error) {
    if (!(error instanceof UserError) || !nameRefusals.includes(error.code)) throw error
    return read(await withCurrentNames(proxmox))
  }
}

async function withCurrentNames(proxmox: ProxmoxPort): Promise<ProxmoxPort> {
  const resources = await proxmox.resources()
  const online = new Set(listUpNodes(resources.nodes))
  const current = await readFromNodes(
    proxmox,
    resources.guests.filter(({ node }) => online.has(node)),
  )
  const guests = resources.guests.map((guest) => ({ ...guest, name: current.get(guest.vmid)?.name || guest.name }))
  const readRenamed: ProxmoxPort['resources'] = async () => ({ ...resources, guests })
  return new Proxy(proxmox, { get: (client, name) => (name === 'resources' ? readRenamed : Reflect.get(client, name)) })
}

/**
 * Prevents acting on a guest that was found by a name which it no longer has: another guest may have that name now.
 * @throws UserError `unknown-guest`
 */
export function refuseOldName(given: string, names: { listed: string; current: string }, cluster: string): void {
  const isGiven = (name: string): boolean => name.toLowerCase() === given.trim().toLowerCase()
  if (isGiven(names.listed) && !isGiven(names.current)) throw new UserError('unknown-guest', { given, cluster })
}
