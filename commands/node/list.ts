/**
 * The `node list` command, which lists the nodes with their load and number of guests. Proxmox's values for an offline
 * node are outdated, so we show them as unknown.
 */
import { z } from 'zod'
import { readSpareNodes, withoutSpares } from '../../src/cluster/hosts/spare-nodes.ts'
import { nodeRow } from '../../src/cluster/nodes/describe-node.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { hasStatistics, isUp, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { tableOf } from '../../src/core/table.ts'
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.nodes, readPermissions.guests],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, services, signal }) {
    const { labels } = strings
    const [{ nodes, guests }, drains, spares] = await Promise.all([
      readResources(proxmox, signal),
      services.drains.list(cluster),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])

    // Find out which offline nodes are powered on but cut off from the cluster. Spare nodes are deliberately switched
    // off, so they are neither probed nor a reason for a warning.
    const cutOffNodes = await proxmox.cutOffNodes(listAbsentNodes(withoutSpares(nodes, spares)), { signal })

    const onlineCount = nodes.filter(isUp).length
    const rows = nodes.map((node) => {
      const nodeGuests = guests.filter((guest) => guest.node === node.name && !guest.template)
      const runningCount = nodeGuests.filter(isWorking).length
      const guestCount = hasStatistics(node) ? `${runningCount} / ${nodeGuests.length}` : String(nodeGuests.length)
      return [...nodeRow(node, { drains, spares, cutOffNodes }, strings), guestCount]
    })

    return answer({
      title: translate('title', { cluster, online: onlineCount, count: nodes.length }),
      state: onlineCount + spares.length === nodes.length ? 'info' : 'warning',
      table: tableOf([labels.node, labels.status, labels.cpu, labels.memory, labels.uptime, labels.guests], rows),
    })
  },
})
