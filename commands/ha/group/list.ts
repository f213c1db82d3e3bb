import { z } from 'zod'
import { formatRankedNodes } from '../../../src/cluster/ha/affinity.ts'
import { type GroupFacts, nameGuests, readGroupFacts } from '../../../src/cluster/ha/group-plans.ts'
import type { NodeGroup } from '../../../src/cluster/ha/groups.ts'
import { rowButtons } from '../../../src/core/cards/row-buttons.ts'
import { type Answer, answer, defineCommand } from '../../../src/core/command.ts'
import { hasSecondNode } from '../../../src/core/evidence/second-node.ts'
import { formButton } from '../../../src/core/message.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { isRoleAtLeast } from '../../../src/core/roles.ts'

/** Slack and Discord show ten buttons. A form can show a group's nodes only if its button names the group. */
const maxGroupButtons = 8

/** Lists the HA groups with the columns of Proxmox's own list, on every version. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text: {
    en: {
      summary: 'List the HA groups with their nodes and guests',
      args: {},
      strings: {
        title: 'HA groups of {cluster}: {count}',
        none: 'To create one: ha group create NAME nodes:{nodes}',
        change: 'Change {name}',
        addTo: 'Add a guest to {name}',
        add: 'Add a guest to HA',
        create: 'New group',
        group: 'Group',
        inactive: 'Proxmox does not apply {group}: its rule is disabled or has a conflict. See: ha rules',
      },
    },
    es: {
      summary: 'Listar los grupos de HA con sus nodos y guests',
      args: {},
      strings: {
        title: 'Grupos de HA de {cluster}: {count}',
        none: 'Para crear uno: ha group create NAME nodes:{nodes}',
        change: 'Cambiar {name}',
        addTo: 'Agregar un guest a {name}',
        add: 'Agregar un guest a HA',
        create: 'Nuevo grupo',
        group: 'Grupo',
        inactive: 'Proxmox no aplica {group}: su regla está desactivada o tiene un conflicto. Mira: ha rules',
      },
    },
  },
  examples: [{ input: 'ha group list', answers: true }],
  async plan(context) {
    const { translate, cluster, caller } = context
    const facts = await readGroupFacts(context)
    const { snapshot, groups, strings } = facts

    const title = translate('title', { cluster, count: groups.length })
    if (groups.length === 0 && !hasSecondNode(snapshot.nodes)) return answer({ title, text: strings.ha.onlyNode })

    const card: Answer = { title }
    if (isRoleAtLeast(caller.role, 'operator')) {
      const changes = groups
        .slice(0, maxGroupButtons)
        .map(({ name }) => formButton(`ha group set name:${name}`, translate('change', { name })))
      const additions = rowButtons(
        groups.map(({ name }) => ({ line: `ha add group:${name}`, label: translate('addTo', { name }) })),
        { line: 'ha add', label: translate('add') },
      )
      card.actions = [...changes, ...additions, formButton('ha group create', translate('create'))]
    }
    if (groups.length === 0) {
      return answer({ ...card, text: translate('none', { nodes: snapshot.nodes.map(({ name }) => name).join(',') }) })
    }

    const inactiveRules = (snapshot.rules ?? []).filter(
      ({ type, disabled, errors }) => type === 'node-affinity' && (disabled || Object.keys(errors).length > 0),
    )

    return answer({
      ...card,
      state: inactiveRules.length > 0 ? 'warning' : 'info',
      fields: inactiveRules.map(({ rule }) => ({
        name: strings.common.warning,
        value: translate('inactive', { group: rule }),
      })),
      table: {
        columns: [translate('group'), strings.ha.labels.nodes, 'restricted', 'nofailback', strings.ha.labels.guests],
        rows: groups.map((group) => [
          group.name,
          formatRankedNodes(group.nodes, ' '),
          group.strict ? strings.common.yes : strings.common.no,
          describeNofailback(facts, group),
          nameGuests(snapshot, group.sids) || strings.common.none,
        ]),
      },
    })
  },
})

/** On Proxmox VE 9 each guest has its own setting. Where they differ, those without failback are named. */
function describeNofailback({ snapshot, strings }: GroupFacts, { sids, nofailback }: NodeGroup): string {
  if (!snapshot.rules || sids.length === 0) return nofailback ? strings.common.yes : strings.common.no

  const withoutFailback = snapshot.managed.filter(({ sid, failback }) => sids.includes(sid) && !failback)
  if (withoutFailback.length === sids.length) return strings.common.yes
  return withoutFailback.map(({ sid }) => sid).join(', ') || strings.common.no
}
