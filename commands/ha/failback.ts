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
import { type HaSnapshot, refuseWithoutQuorum, sidOf, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { type FailbackReason, type LeftGuest, planFailback } from '../../src/cluster/ha/failback-plan.ts'
import { readMigrationFacts } from '../../src/cluster/ha/migration.ts'
import { describeMove, describeStay, kindOfMove, moveLine } from '../../src/cluster/nodes/maintenance/move-guests.ts'
import { type Answer, answer, defineCommand, type PlanContext, planJob } from '../../src/core/command.ts'
import { findAnyNode } from '../../src/core/guests/find.ts'
import { defineTexts, interpolate } from '../../src/core/language.ts'
import { commandButton, type Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { type FailbackFilter, findAwayGuests } from '../../src/features/incidents/failback/find-homes.ts'
import { findIncident, visibleIncidents } from '../../src/features/incidents/incident-commands.ts'
import haFailback from '../../workers/ha/ha-failback.ts'

const text = defineTexts({
  en: {
    summary: 'Move guests back to where they ran before an incident',
    act: 'Move guests back',
    args: {
      incident: 'Default: the latest one whose guests are still on other nodes',
      node: 'Only the guests that ran on this node',
    },
    strings: {
      title: 'Move {count} guests back to {nodes}',
      running: 'Moving {count} guests back to {nodes}',
      awaySince: 'Displaced since',
      restarts: 'Containers cannot migrate live, so these are restarted: {names}.',
      click: 'Select {name} in the tree on the left, click "Migrate", and choose {node}',
      nothing: 'Nothing to move back',
      noneMovable: 'No guest can be moved back',
      noneKnown: 'Quorum knows of no guest that an incident has left on another node.',
      noneOfIncident: 'Incident {incident} has left no guest on another node, or all are back.',
      noneOfNode: 'No incident has left a guest of {node} on another node, or all are back.',
      drained: '{node} is drained. Its guests return with `node undrain {node}`.',
      undrain: 'Undrain {node}',
      moved: 'it was migrated after the failure. To move it anyway: vm migrate {guest} {node}',
      deleted: 'it no longer exists',
      replaced: 'it no longer exists, and another guest has its VMID',
      homeOffline: '{node} is offline',
      homeDrained: '{node} is drained. First: node undrain {node}',
      byItself: 'HA moves it back to {node} by itself',
      bounces: 'HA would move it straight back, because it prefers other nodes to {node}. See: ha rules',
      forbidden: 'a strict affinity rule does not allow {node}. See: ha rules',
      groupBounces:
        'HA would move it straight back, because its HA group prefers other nodes to {node}. See: ha groups',
      groupForbidden: 'its HA group is restricted and does not allow {node}. See: ha groups',
      cpu: 'its CPU type is host, and {node} lacks features of its present CPU',
      apart: 'an affinity rule keeps it apart from {others}, which is on {node}',
      together: 'an affinity rule keeps it together with {others}, which does not return to {node}',
      localDisk: 'it has a disk on local storage. To copy that too: vm migrate {guest} {node} local:true',
    },
    errors: {
      'incident-elsewhere': {
        says: 'Incident {incident} belongs to cluster {other}.',
        hint: 'ha failback {incident} cluster:{other}',
      },
    },
  },
  es: {
    summary: 'Regresar los guests a donde estaban antes de un incidente',
    act: 'Devolver los guests',
    args: {
      incident: 'Por defecto: el último cuyos guests siguen en otros nodos',
      node: 'Solo los guests que estaban en este nodo',
    },
    strings: {
      title: 'Regresar {count} guests a {nodes}',
      running: 'Regresando {count} guests a {nodes}',
      awaySince: 'Desplazados desde',
      restarts: 'Los contenedores no pueden migrar en vivo, así que estos se reinician: {names}.',
      click: 'Selecciona {name} en el árbol de la izquierda, haz clic en «Migrate» y elige {node}',
      nothing: 'No hay nada que regresar',
      noneMovable: 'No se puede regresar ningún guest',
      noneKnown: 'Quorum no sabe de ningún guest que un incidente haya dejado en otro nodo.',
      noneOfIncident: 'El incidente {incident} no dejó ningún guest en otro nodo, o ya volvieron todos.',
      noneOfNode: 'Ningún incidente dejó un guest de {node} en otro nodo, o ya volvieron todos.',
      drained: '{node} está vaciado. Sus guests vuelven con `node undrain {node}`.',
      undrain: 'Reactivar {node}',
      moved: 'se migró después de la falla. Para moverlo igualmente: vm migrate {guest} {node}',
      deleted: 'ya no existe',
      replaced: 'ya no existe, y otro guest tiene su VMID',
      homeOffline: '{node} está fuera de línea',
      homeDrained: '{node} está vaciado. Primero: node undrain {node}',
      byItself: 'HA lo regresa a {node} por su cuenta',
      bounces: 'HA lo devolvería enseguida, porque prefiere otros nodos antes que {node}. Mira: ha rules',
      forbidden: 'una regla de afinidad estricta no permite {node}. Mira: ha rules',
      groupBounces:
        'HA lo devolvería enseguida, porque su grupo de HA prefiere otros nodos antes que {node}. Mira: ha groups',
      groupForbidden: 'su grupo de HA es restringido (restricted) y no permite {node}. Mira: ha groups',
      cpu: 'su tipo de CPU es host, y a {node} le faltan funciones de su CPU actual',
      apart: 'una regla de afinidad lo mantiene separado de {others}, que está en {node}',
      together: 'una regla de afinidad lo mantiene junto a {others}, que no regresa a {node}',
      localDisk: 'tiene un disco en almacenamiento local. Para copiarlo también: vm migrate {guest} {node} local:true',
    },
    errors: {
      'incident-elsewhere': 'El incidente {incident} es del clúster {other}.',
    },
  },
})

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  aliases: { es: ['regresar'] },
  role: 'operator',
  risk: 'endangers',
  subjects: { changes: ['guest:*'], uses: ['node:*', 'ha'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests, readPermissions.storages],
  workers: [haFailback],
  // If it is typed without arguments in an incident's thread, it applies to that incident.
  takesIncidentOfThread: true,
  args: z.object({ incident: arg.incident().optional(), node: arg.node().optional() }),
  positionals: ['incident', 'node'],
  text,
  phrases: {
    en: [
      '(move|put) (everything|the vms|all vms) back',
      '(move|put|return) the vms (|back) to their original (node|nodes)',
      '(move|put) the vms back (where they were|after the incident|after the failover)',
      'move them back (|to {node})',
      '(send|move) the vms (|back) home',
      '(move|bring) the vms back to {node}',
      '{node} is fixed (move|put) its vms back',
      '(failback|fail back|undo the failover) (|the vms|everything)',
    ],
    es: [
      '(regresar|devolver|mover) (las vms|todo) a su (nodo original|lugar)',
      '(regresar|devolver) (las vms|todo)',
      'deshacer el failover',
    ],
  },
  examples: [
    { input: 'ha failback', answers: true },
    { input: 'ha failback pve3', answers: true },
    { input: 'ha failback pve9', refuses: 'unknown-node' },
  ],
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
    const skippedFields = left.map((guest) => describeSkippedGuest(context, guest, facts.snapshot.ha))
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
function describeSkippedGuest({ translate, strings }: Context, guest: LeftGuest, ha: HaSnapshot): Field {
  const { sid, name, home } = guest
  // `stay` is a general obstacle to migrating the guest, such as a passed-through device. It has its own texts.
  if ('stay' in guest) return describeStay(guest.stay, home, strings)

  const values = { node: home, guest: vmidOfSid(sid) }
  const why =
    'others' in guest
      ? translate(guest.reason, { ...values, others: guest.others })
      : translate(chooseText(guest.reason, ha), values)
  const value = reasonsWithoutStay.includes(guest.reason) ? why : interpolate(strings.hosts.moves.stays, { why })
  return { name: `${name} (${sid})`, value }
}

/** Returns the key of the text for `reason`. Before Proxmox VE 9, we use texts that mention groups instead of rules. */
function chooseText<Reason extends FailbackReason>(reason: Reason, { rules }: HaSnapshot) {
  if (rules) return reason
  if (reason === 'bounces') return 'groupBounces'
  return reason === 'forbidden' ? 'groupForbidden' : reason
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
