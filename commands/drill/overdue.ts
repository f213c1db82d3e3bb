/**
 * The `drill overdue` command, which lists the HA groups and rules that no drill (a deliberate node failure) has tested
 * within the configured time, or ever.
 */
import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { overdueCard, readObstacles, readProvenGroups } from '../../src/features/drills/overdue.ts'
import { examples, phrases, text } from './overdue.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, strings, services, caller, signal }) {
    const { drills } = services
    const [groups, obstacles] = await Promise.all([
      readProvenGroups(proxmox, drills, { cluster, signal }),
      // Find the nodes on which we shouldn't suggest a drill, for example because the cluster would lose quorum.
      readObstacles(proxmox, services.power, { cluster, signal }),
    ])
    return answer(overdueCard(groups, drills.proofMaxAgeMs, { ...caller, strings }, obstacles))
  },
})
