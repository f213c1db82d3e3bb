/**
 * Takes guests away from HA and gives them back, by the state of their resources.
 *
 * HA stops four guests of a node at a time, and cannot force one that it is already stopping. With the state `ignored`, Proxmox
 * stops a guest directly, and the manager drops its service in the next round. A node without active services closes its watchdog
 * at its shutdown also without quorum, in every release and under every shutdown policy.
 */
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import type { ChangeEffect } from '../../../core/worker.ts'
import type { Proxmox } from '../../../proxmox/port.ts'

const timeoutMs = 15_000

interface StateChange {
  sid: string
  from: 'started' | 'ignored'
  to: 'started' | 'ignored'
}

/** The requested state of each resource, by its id. `enabled` is an old name of `started`. */
export async function readHaStates(proxmox: Proxmox): Promise<Map<string, string>> {
  const resources = await proxmox.haResources({ timeoutMs })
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
      return proxmox.updateHaResource(sid, { state: to }, { timeoutMs })
    },
  }
}
