/**
 * Follows the maintenance windows that last until their node is back.
 *
 * Such a window loses its end when the node is seen offline, and ends when the node is online again. The cluster is
 * asked, because the watcher has no event for the return of a node that it has never seen online. Any number of workers
 * may do this at once.
 */
import { hasQuorum, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { isActive } from './incidents.ts'
import { listOpenWindows } from './maintenance.ts'
import { isOpenEnded, watcherIdentity } from './oncall/oncall.ts'

export const followWindowsIntervalMs = 5000
const maxIncidents = 1000

/** It sends no request unless the cluster has such a window. */
export async function followWindows(
  proxmox: Proxmox,
  { oncall, incidents }: Pick<Services, 'oncall' | 'incidents'>,
  cluster: string,
): Promise<void> {
  const windows = listOpenWindows(await oncall.windows(), cluster, oncall.now()).filter(
    ({ endsOnReturn }) => endsOnReturn,
  )
  if (windows.length === 0) return

  // A node without quorum calls all others offline.
  const status = await observe(proxmox.clusterStatus())
  if (!status.isKnown || !hasQuorum(status.value)) return

  // Until its incident has learned of the return, the end of the window would page somebody.
  const isStillReported = async (node: string | undefined): Promise<boolean> => {
    const open = await incidents.list({ cluster, live: true, limit: maxIncidents })
    return open.some(({ problems }) => problems.some((problem) => isActive(problem) && problem.key === `node ${node}`))
  }

  const absentNodes = listAbsentNodes(status.value.members)
  for (const window of windows) {
    const isOff = absentNodes.some((name) => name === window.node)
    if (isOff && !isOpenEnded(window)) await oncall.keepWindowOpen(window.id, watcherIdentity)
    else if (!isOff && isOpenEnded(window) && !(await isStillReported(window.node)))
      await oncall.endWindow(window.id, watcherIdentity)
  }
}
