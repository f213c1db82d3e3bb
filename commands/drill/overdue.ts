import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { overdueCard, readObstacles, readProvenGroups } from '../../src/features/drills/overdue.ts'

/** The HA groups and rules that no drill has tested for longer than configured, or ever. */
export default defineCommand({
  aliases: { es: ['vencidos'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text: {
    en: { summary: 'HA groups and rules that no drill has tested for long', args: {} },
    es: { summary: 'Grupos y reglas de HA que ningún simulacro probó hace tiempo', args: {} },
  },
  phrases: {
    en: ['(overdue|untested) drills'],
    es: ['simulacros vencidos'],
  },
  examples: [{ input: 'drill overdue', answers: true }],
  async plan({ proxmox, cluster, services, caller, signal }) {
    const { drills, strings } = services
    const [groups, obstacles] = await Promise.all([
      readProvenGroups(proxmox, drills, { cluster, signal }),
      readObstacles(proxmox, services.power, { cluster, signal }),
    ])
    return answer(
      overdueCard(groups, drills.proofMaxAgeMs, { ...caller, strings: strings[caller.language] }, obstacles),
    )
  },
})
