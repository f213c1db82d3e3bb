/**
 * Takes guests out of Proxmox HA for a cluster shutdown and hands them back afterwards, by setting their HA resources
 * to `ignored` or `started`.
 *
 * By default, HA only stops four guests per node at a time, and can't force off a guest that it is already stopping.
 * With the state `ignored`, Proxmox stops the guest directly, and the HA manager drops it in its next round.
 *
 * This also protects the node. HA arms a watchdog that resets a node when it loses quorum, as the last nodes of a
 * shutdown do. A node without active HA guests closes its watchdog when it shuts down, even without quorum.
 */
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import type { ChangeRequest } from '../../../core/step-runner.ts'
import type { Proxmox } from '../../../proxmox/port.ts'

interface StateChange {
  sid: string
  from: 'started' | 'ignored'
  to: 'started' | 'ignored'
}

/** Returns the requested state of each HA resource by its ID. Converts the legacy name `enabled` to `started`. */
export async function readHaStates(proxmox: Proxmox): Promise<Map<string, string>> {
  const resources = await proxmox.haResources({ wait: 'long' })
  return new Map(resources.map(({ sid, state }) => [sid, state === 'enabled' ? 'started' : state]))
}

/**
 * Builds the change for the job's `step.change`, which sends it unless `isDone` finds that it was already made. The
 * caller must have just seen the resource in the state `from`, so we only read it again if an earlier attempt may have
 * sent the change.
 */
export function buildStateChange(
  { proxmox, job }: { proxmox: ProxmoxWriterPort; job: { mayHaveSentWrite: boolean } },
  { sid, from, to }: StateChange,
): ChangeRequest {
  let mayBeSent = job.mayHaveSentWrite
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
