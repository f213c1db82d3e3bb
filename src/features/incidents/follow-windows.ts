/**
 * Ends the maintenance windows that last "until the node is back" (`oncall maintenance pve1 for:until-back`).
 *
 * When the node is seen offline, we remove the window's end time. When the node is online again, we end the window. We
 * query the cluster directly, because the watcher emits no event for the return of a node that it has never seen
 * online. Any number of worker processes may do this at the same time.
 */
import { hasQuorum, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import type { Services } from '../../core/services.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { isActive } from './incidents.ts'
import { listOpenWindows } from './maintenance.ts'
import { isOpenEnded, watcherIdentity } from './oncall/oncall.ts'

export const followWindowsIntervalMs = 5000

/** Updates these windows for one cluster. Sends no request to Proxmox unless the cluster has such a window. */
export async function followWindows(
  proxmox: Proxmox,
  { oncall, incidents }: Pick<Services, 'oncall' | 'incidents'>,
  cluster: string,
): Promise<void> {
  const windows = listOpenWindows(await oncall.windows(), cluster, oncall.now()).filter(
    ({ endsOnReturn }) => endsOnReturn,
  )
  if (windows.length === 0) return

  // Only trust a node that has quorum. One without it reports all other nodes as offline.
  const status = await observe(proxmox.clusterStatus())
  if (!status.isKnown || !hasQuorum(status.value)) return

  // Wait until the node's incident has seen it return. Ending the window earlier would page someone.
  const isStillReported = async (node: string | undefined): Promise<boolean> => {
    const open = await incidents.list({ cluster, live: true })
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
