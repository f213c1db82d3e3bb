/**
 * The `ha failback` command, which moves guests back to the nodes where they ran before a failure. For example, after
 * pve1 has failed and returned, it moves web1 from pve2 back to pve1. (`node undrain` does the same after planned
 * maintenance.)
 *
 * Proxmox only moves a recovered guest back if a rule prefers its old node. So we take each guest's previous node, its
 * `home`, from the incidents that Quorum has recorded.
 *
 * We skip a guest and show the reason if, for example, it has been migrated since the failure or an HA rule would undo
 * or forbid the move. workers/ha/ha-failback.ts migrates the others one at a time.
 */
import { z } from 'zod'
import { withMigrationGuard } from '../../src/cluster/guests/guards/erase-guard.ts'
import { refuseWithoutQuorum, sidOf, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { type FailbackReason, type LeftGuest, planFailback } from '../../src/cluster/ha/failback-plan.ts'
import { readMigrationFacts } from '../../src/cluster/ha/migration.ts'
import { describeMove, describeStay, kindOfMove, moveLine } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { type Answer, answer, defineCommand, type PlanContext, planJob } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { interpolate } from '../../src/core/language.ts'
import { commandButton, type Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { type FailbackFilter, findAwayGuests } from '../../src/features/incidents/failback/find-homes.ts'
import { findIncident, visibleIncidents } from '../../src/features/incidents/incident-commands.ts'
import haFailback from '../../workers/ha/ha-failback.ts'
import { examples, phrases, text } from './failback.text.ts'

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  subjects: { changes: ['guest:*'], uses: ['node:*', 'ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [haFailback],
  args: z.object({ incident: arg.incident().optional(), node: arg.node().optional() }),
  positionals: ['incident', 'node'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, cluster, translate, strings, services, caller, signal, userError } = context

    const namedIncident = args.incident === undefined ? undefined : await findIncident(context, args.incident)
    if (namedIncident && namedIncident.cluster !== cluster) {
      throw userError('incident-elsewhere', { incident: namedIncident.id, other: namedIncident.cluster })
    }
    const { nodes } = await proxmox.resources({ signal })
    // Find the guests that are away from their previous node, limited to the incident or node that the user specified.
    const filter = { incident: namedIncident?.id, node: args.node && findAnyNode(nodes, args.node, cluster).name }

    const incidents = await visibleIncidents(context)
    if (namedIncident && !incidents.some(({ id }) => id === namedIncident.id)) incidents.push(namedIncident)
    const awayGuests = await findAwayGuests(proxmox, incidents, filter, signal)
    const drainedNodes = (await services.drains.list(cluster)).map(({ node }) => node)
    // Keep all drained nodes, or only the specified node if there is one.
    const relevantDrains = drainedNodes.filter((node) => node === (filter.node ?? node))
    if (awayGuests.length === 0) {
      const card = { title: translate('nothing'), text: explainNothing(context, filter) }
      return answer(addUndrainHints(context, card, relevantDrains))
    }

    // Decide which guests can move back. Those that were migrated, deleted or replaced since the failure need no
    // migration checks.
    const sids = new Set(awayGuests.filter(({ since }) => since === 'unchanged').map(({ sid }) => sid))
    const facts = await readMigrationFacts(proxmox, (guest) => sids.has(sidOf(guest)), signal)
    refuseWithoutQuorum(facts.snapshot.ha, cluster)

    // `left` lists the guests that we won't move, each with the reason.
    const { moves, left } = planFailback(facts, awayGuests, drainedNodes)
    const skippedFields = left.map((guest) => describeSkippedGuest(context, guest))
    if (moves.length === 0) {
      const card = { title: translate('noneMovable'), fields: mergeIfMany(skippedFields) }
      return answer(addUndrainHints(context, card, relevantDrains))
    }

    // Show since when the guests have been away. The incident may be months old, and not the one the user has in mind.
    const earliestMs = Math.min(...awayGuests.map(({ awaySinceMs }) => awaySinceMs))
    const awaySince = { name: translate('awaySince'), value: timestampMarkup(earliestMs, caller, 'minute') }

    const restartedNames = moves.filter((move) => kindOfMove(move) === 'restarts').map(({ name }) => name)
    const values = { count: moves.length, nodes: [...new Set(moves.map(({ target }) => target))].join(', ') }
    const plan = planJob(haFailback.job({ moves }), {
      title: translate('title', values),
      running: translate('running', values),
      node: moves[0]!.target,
      fields: [awaySince, ...mergeIfMany([...moves.map((move) => describeMove(move, strings)), ...skippedFields])],
      warnings: restartedNames.length > 0 ? [translate('restarts', { names: restartedNames.join(', ') })] : [],
      explain: {
        shell: moves.map(moveLine),
        clicks: moves.map(({ name, target }) => translate('click', { name, node: target })),
      },
    })
    return withMigrationGuard(context, facts.snapshot, moves, plan)
  },
})

/** Returns the sentence that says there is nothing to move back, mentioning the node or incident that was specified. */
function explainNothing({ translate }: Context, filter: FailbackFilter): string {
  if (filter.node !== undefined) return translate('noneOfNode', { node: filter.node })
  if (filter.incident !== undefined) return translate('noneOfIncident', { incident: filter.incident })
  return translate('noneKnown')
}

const maxUndrainButtons = 3

/**
 * Adds a hint and a `node undrain` button for the first few drained nodes. A user who finds nothing to move back may
 * have meant the guests of a drained node.
 */
function addUndrainHints({ translate }: Context, card: Answer, drainedNodes: readonly string[]): Answer {
  const nodes = drainedNodes.slice(0, maxUndrainButtons)
  if (nodes.length === 0) return card

  const lines = [card.text, ...nodes.map((node) => translate('drained', { node }))]
  const actions = nodes.map((node) => commandButton(`node undrain ${node}`, translate('undrain', { node })))
  return { ...card, text: lines.filter(Boolean).join('\n'), actions }
}

/** The reasons for which we don't say that the guest "stays", because it no longer exists or HA is about to move it. */
const reasonsWithoutStay: readonly FailbackReason[] = ['deleted', 'replaced', 'byItself']

/** Builds the field that explains why a guest isn't moved back. */
function describeSkippedGuest({ translate, strings }: Context, guest: LeftGuest): Field {
  const { sid, name, home } = guest
  // `stay` is a general obstacle to migrating the guest, such as a passed-through device. It has its own texts.
  if ('stay' in guest) return describeStay(guest.stay, home, strings)

  const values = { node: home, guest: vmidOfSid(sid) }
  const why =
    'others' in guest ? translate(guest.reason, { ...values, others: guest.others }) : translate(guest.reason, values)
  const value = reasonsWithoutStay.includes(guest.reason) ? why : interpolate(strings.hosts.moves.stays, { why })
  return { name: `${name} (${sid})`, value }
}

const maxSingleFields = 12

/**
 * Shortens a long list of per-guest fields by merging those with the same move or reason. A merged field has the move
 * or reason as its name, and the guests as its value.
 */
function mergeIfMany(fields: Field[]): Field[] {
  if (fields.length <= maxSingleFields) return fields

  const namesByValue = new Map<string, string[]>()
  for (const { name, value } of fields) namesByValue.set(value, [...(namesByValue.get(value) ?? []), name])
  return [...namesByValue].map(([value, names]) => ({ name: value, value: names.join(', ') }))
}
