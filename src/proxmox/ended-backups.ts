/**
 * Corrects the status that `/cluster/resources` shows for a stopped VM right after its backup.
 *
 * To read such a VM's disks, a backup starts a QEMU process that stays in `prelaunch`. The list reports the VM's lock
 * as it is now, but its status as it was up to 10 s ago. Once the backup has ended, the VM therefore seems to be
 * starting, and a command that waited for the backup would count it as running.
 */
import { listUpNodes } from '../core/evidence/node-liveness.ts'
import { bestEffort } from '../core/observed.ts'
import { requestEach } from '../core/parallel.ts'
import type { Client } from './calls/api.ts'
import type { CallOptions } from './http/call-options.ts'
import { type Guest, GuestStatisticsReply, type Resources } from './replies/resources.ts'

const mayBeLeftByBackup = ({ status, lock }: Guest): boolean => status === 'prelaunch' && lock === undefined

/**
 * Returns `resources` with the status `stopped` for each such VM that has no process any more. Sends one request to
 * each node that has such a VM, and so usually none.
 */
export async function correctEndedBackups(
  { api, read }: Client,
  resources: Resources,
  callOptions?: CallOptions,
): Promise<Resources> {
  const doubtfulNodes = new Set(resources.guests.filter(mayBeLeftByBackup).map(({ node }) => node))
  if (doubtfulNodes.size === 0) return resources

  const nodes = listUpNodes(resources.nodes).filter((node) => doubtfulNodes.has(node))
  const lists = await requestEach(nodes, (node) => {
    const nodeApi = api({ ...callOptions, wait: 'probe' }).nodes.$(node)
    return bestEffort(read(GuestStatisticsReply, nodeApi.qemu.$get()), 'the listed status then stands', [])
  })
  const stoppedVmids = new Set(lists.flat().flatMap(({ vmid, status }) => (status === 'stopped' ? vmid : [])))

  const guests = resources.guests.map((guest): Guest => {
    const isStopped = mayBeLeftByBackup(guest) && stoppedVmids.has(guest.vmid)
    return isStopped ? { ...guest, status: 'stopped', uptime: 0 } : guest
  })
  return { ...resources, guests }
}
