/**
 * Takes guests out of Proxmox HA for a cluster shutdown and gives them back, by setting their HA resources to `ignored`
 * or `started`.
 *
 * By default HA stops four guests of a node at a time, and cannot force one that it is already stopping. With the state
 * `ignored`, Proxmox stops a guest directly, and the HA manager drops it in its next round.
 *
 * That also protects the node. HA arms a watchdog that resets a node which has lost quorum (the majority of the votes),
 * as the last nodes of a shutdown do. A node without active HA guests closes its watchdog at its shutdown even without
 * quorum.
 */
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import type { ChangeEffect } from '../../../core/worker.ts'
import type { Proxmox } from '../../../proxmox/port.ts'

interface StateChange {
  sid: string
  from: 'started' | 'ignored'
  to: 'started' | 'ignored'
}

/** The requested state of each resource, by its id. `enabled` is an old name of `started`. */
export async function readHaStates(proxmox: Proxmox): Promise<Map<string, string>> {
  const resources = await proxmox.haResources({ wait: 'long' })
  return new Map(resources.map(({ sid, state }) => [sid, state === 'enabled' ? 'started' : state]))
}

/** For a resource that has just been read in the state `from`. Only after a crash or a failure is the list read again. */
export function buildStateChange(
  { proxmox, job }: { proxmox: ProxmoxWriterPort; job: { mayHaveActed: boolean } },
  { sid, from, to }: StateChange,
): ChangeEffect {
  let mayBeSent = job.mayHaveActed
  return {
    call: `PUT /cluster/ha/resources/${sid}`,
    id: sid,
    isDone: async () => mayBeSent && (await readHaStates(proxmox)).get(sid) !== from,
    send: () => {
      mayBeSent = true
      return proxmox.updateHaResource(sid, { state: to }, { wait: 'long' })
    },
  }
}
