import { z } from 'zod'
import { nodesText } from '../../../src/cluster/ha/affinity.ts'
import { type GroupFacts, nameGuests, readGroupFacts } from '../../../src/cluster/ha/group-plans.ts'
import type { Group } from '../../../src/cluster/ha/groups.ts'
import { answer, defineCommand } from '../../../src/core/command.ts'
import { reads } from '../../../src/core/needs.ts'

/** Lists the HA groups with the columns of Proxmox's own list, on every version. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes],
  args: z.object({}),
  text: {
    en: {
      summary: 'List the HA groups with their nodes and guests',
      args: {},
      words: {
        title: 'HA groups of {cluster}: {count}',
        none: 'To create one: ha group create NAME nodes:{nodes}',
        group: 'Group',
        inactive: 'Proxmox does not apply {group}: its rule is disabled or has a conflict. See: ha rules',
      },
    },
    es: {
      summary: 'Listar los grupos de HA con sus nodos y guests',
      args: {},
      words: {
        title: 'Grupos de HA de {cluster}: {count}',
        none: 'Para crear uno: ha group create NAME nodes:{nodes}',
        group: 'Grupo',
        inactive: 'Proxmox no aplica {group}: su regla está desactivada o tiene un conflicto. Mira: ha rules',
      },
    },
  },
  examples: [{ say: 'ha group list', answers: true }],
  async plan(context) {
    const { say, cluster } = context
    const facts = await readGroupFacts(context)
    const { site, groups, words } = facts

    const title = say('title', { cluster, count: groups.length })
    if (groups.length === 0) {
      return answer({ title, text: say('none', { nodes: site.nodes.map(({ name }) => name).join(',') }) })
    }

    const inactiveRules = (site.rules ?? []).filter(
      ({ type, disabled, errors }) => type === 'node-affinity' && (disabled || Object.keys(errors).length > 0),
    )

    return answer({
      title,
      state: inactiveRules.length > 0 ? 'warning' : 'info',
      fields: inactiveRules.map(({ rule }) => ({ name: words.say.warning, value: say('inactive', { group: rule }) })),
      table: {
        columns: [say('group'), words.ha.labels.nodes, 'restricted', 'nofailback', words.ha.labels.guests],
        rows: groups.map((group) => [
          group.name,
          nodesText(group.nodes, ' '),
          group.strict ? words.say.yes : words.say.no,
          describeNofailback(facts, group),
          nameGuests(site, group.sids) || words.say.none,
        ]),
      },
    })
  },
})

/** On Proxmox VE 9 each guest has its own setting. Where they differ, those without failback are named. */
function describeNofailback({ site, words }: GroupFacts, { sids, nofailback }: Group): string {
  if (!site.rules || sids.length === 0) return nofailback ? words.say.yes : words.say.no

  const withoutFailback = site.managed.filter(({ sid, failback }) => sids.includes(sid) && !failback)
  if (withoutFailback.length === sids.length) return words.say.yes
  return withoutFailback.map(({ sid }) => sid).join(', ') || words.say.no
}
