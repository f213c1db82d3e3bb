/**
 * The `ha rules` command, which lists all affinity rules (HA groups before Proxmox VE 9) and warns about conflicts and
 * about rules that Proxmox ignores because it can't satisfy them.
 *
 * A node affinity rule says which nodes a guest prefers, and a resource affinity rule keeps guests together or apart.
 * The list also includes drafts: rules without guests, which Proxmox doesn't accept and only Quorum stores.
 */
import { z } from 'zod'
import { readHa, sidOf } from '../../src/cluster/guests/ha-state.ts'
import { suggestRanking, toAffinities } from '../../src/cluster/ha/affinity.ts'
import { describeConflict, findConflicts } from '../../src/cluster/ha/conflicts.ts'
import { describeNodeEffect, warnOfUnknownKeys } from '../../src/cluster/ha/rule-meaning.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { interpolate } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { tableOf } from '../../src/core/table.ts'
import { examples, phrases, text } from './rules.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, services, signal }) {
    const { ha, labels, common } = strings
    const [snapshot, drafts] = await Promise.all([readHa(proxmox, signal), services.drafts.list(cluster)])

    const affinities = toAffinities(snapshot)
    const nodes = snapshot.nodes.map(({ name }) => name)
    const managed = snapshot.managed.map(({ sid }) => sid)
    const hasNativeGroups = snapshot.groups !== undefined
    // Before Proxmox VE 9 (`hasNativeGroups`), a group without guests is valid, so it doesn't count as a conflict.
    const conflicts = findConflicts(affinities, { nodes, managed, mayBeEmpty: hasNativeGroups, hasNativeGroups })
    const ignoredRules = (snapshot.rules ?? []).filter(({ errors: ruleErrors }) => Object.keys(ruleErrors).length > 0)

    const { nodeAffinities, resourceAffinities } = affinities
    // Build a row for each rule, and for each draft that hasn't become a rule yet.
    const rules = [
      ...nodeAffinities.map((rule) => ({ ...rule, effect: describeNodeEffect(rule, strings) })),
      ...resourceAffinities.map((rule) => ({ ...rule, effect: ha.labels[rule.kind] })),
    ]

    const names = new Map(snapshot.guests.map((guest) => [sidOf(guest), guest.name]))
    const nameGuests = (sids: readonly string[]): string =>
      sids.map((sid) => (names.has(sid) ? `${names.get(sid)} (${sid})` : sid)).join(', ') || common.none

    const describeEffect = ({ effect, disabled, unknownKeys }: (typeof rules)[number]): string => {
      const notes: string[] = []
      if (disabled) notes.push(translate('disabled'))
      if (unknownKeys.length > 0) notes.push(interpolate(ha.effects.unknownKeys, { keys: unknownKeys.join(', ') }))
      return notes.length > 0 ? `${effect} (${notes.join('; ')})` : effect
    }

    const rows = [
      ...rules.map((rule) => [rule.name, describeEffect(rule), nameGuests(rule.sids)]),
      ...drafts
        .filter((draft) => !rules.some(({ name }) => name === draft.name))
        .map((draft) => [draft.name, describeNodeEffect(draft, strings), translate('draft', { rule: draft.name })]),
    ]

    const warnings = [
      ...ignoredRules.map(({ rule, errors: ruleErrors }) =>
        translate('ignored', { rule, raw: Object.values(ruleErrors).flat().join('; ') }),
      ),
      ...conflicts.map((conflict) => describeConflict(conflict, strings)),
    ]

    const fields = [
      ...warnings.map((value) => ({ name: common.warning, value })),
      ...warnOfUnknownKeys(snapshot.rules ?? [], strings),
    ]

    const card: Answer = {
      title: translate('title', { cluster, count: rows.length }),
      state: fields.length > 0 ? 'warning' : 'info',
      fields,
    }

    if (rows.length === 0 && !hasSecondNode(nodes)) return answer({ ...card, text: ha.onlyNode })
    if (rows.length === 0)
      return answer({ ...card, text: translate('none', { order: suggestRanking(snapshot.nodes) }) })

    const nameColumn = hasNativeGroups ? ha.labels.group : ha.labels.rule
    return answer({ ...card, table: tableOf([nameColumn, translate('does'), labels.guests], rows) })
  },
})
