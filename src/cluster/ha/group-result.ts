/**
 * Describes the result of a job that changed an HA group or its members: which group the guests are in, and where each
 * of them runs now. For example: "web1 is in HA group prod and runs on pve2 (migrated from pve1)".
 *
 * The text is the same on all versions, although Proxmox VE 9 stores a group as a rule and earlier versions as a native
 * group.
 */
import { joinFirstNames, shortenList } from '../../core/cards/name-list.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { defineTexts, getLanguage, interpolate } from '../../core/language.ts'
import { type Field, proposalButton } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Outcome } from '../../core/worker.ts'
import { type HaSnapshot, sidOf, vmidOfSid } from '../guests/ha-state.ts'
import { receivingNodes } from '../guests/receiving-nodes.ts'
import { type NodeAffinity, preferredNodes, selectsNode, toAffinities } from './affinity.ts'
import { isStuck, type Migration } from './applying/pending-migrations.ts'
import { areEqual, type HaChange } from './changes.ts'
import { describeChanges } from './describe-changes.ts'
import { listDrainHolds } from './drain/drain-holds.ts'
import { listChangedMembers } from './failover/changed-model.ts'
import { findStoredName } from './groups.ts'
import { describeNodeEffect } from './rule-meaning.ts'

const texts = defineTexts({
  en: {
    joined: '{name} is in HA group {group} and {place}',
    left: '{name} is in no HA group and {place}',
    saved: 'HA group {group} saved',
    runs: 'runs on {node}',
    moved: 'runs on {node} (migrated from {from})',
    stuck: 'is still on {node}',
    offline: 'is still on {node}, which is offline',
    stopped: 'is stopped on {node}',
    ignored: 'is ignored by HA on {node}',
    stays: 'Failback is off, so HA does not move {names} to {targets}.',
    outside: 'The group does not include {nodes}.',
    migrate: 'Migrate to {node}',
    lines: {
      runs: 'Running on {node}: {names}',
      moved: 'Migrated from {from} to {node}: {names}',
      stuck: 'Still on {node}: {names}',
      offline: 'Still on {node}, which is offline: {names}',
      stopped: 'Stopped on {node}: {names}',
      ignored: 'Ignored by HA on {node}: {names}',
    },
  },
  es: {
    joined: '{name} está en el grupo de HA {group} y {place}',
    left: '{name} no está en ningún grupo de HA y {place}',
    saved: 'Grupo de HA {group} guardado',
    runs: 'se ejecuta en {node}',
    moved: 'se ejecuta en {node} (migró desde {from})',
    stuck: 'sigue en {node}',
    offline: 'sigue en {node}, que está fuera de línea',
    stopped: 'está sin ejecutar en {node}',
    ignored: 'está en {node}, sin que HA intervenga',
    stays: 'El failback está desactivado, así que HA no mueve {names} a {targets}.',
    outside: 'El grupo no incluye {nodes}.',
    migrate: 'Migrar a {node}',
    lines: {
      runs: 'En ejecución en {node}: {names}',
      moved: 'HA migró de {from} a {node}: {names}',
      stuck: 'Todavía en {node}: {names}',
      offline: 'Todavía en {node}, que está fuera de línea: {names}',
      stopped: 'Sin ejecutar en {node}: {names}',
      ignored: 'En {node}, sin que HA intervenga: {names}',
    },
  },
})

const maxLines = 10

/** Where a guest is after the job. `from` is its previous node if `kind` is `moved`, and empty otherwise. */
interface GuestLocation {
  sid: string
  name: string
  kind: keyof typeof texts.en.lines
  node: string
  from: string
}

/**
 * Returns the title and summary for the job's chat message, or `{}` if the changes aren't about a group.
 * @param snapshot the HA state, read after HA has applied the changes
 * @param moves the migrations that the changes caused
 */
export function describeGroupResult(
  snapshot: HaSnapshot,
  { changes, savedDrafts = [] }: { changes: readonly HaChange[]; savedDrafts?: { name: string }[] | undefined },
  moves: readonly Migration[],
  strings: Strings,
): Pick<Outcome, 'title' | 'summary' | 'actions'> {
  const removesGuest = changes.some(({ what, to }) => what === 'resource' && !to)
  if (removesGuest) return {}

  const localized = texts[getLanguage(strings)]
  // Find the group that was saved. On Proxmox VE 9 its failback is stored on its guests, so if only that changed, the
  // name appears only in the saved draft (Quorum's own record of the group).
  const changesOnlyGuests = changes.every(({ what }) => what === 'resource')
  const draftName = changesOnlyGuests ? savedDrafts.at(-1)?.name : undefined
  const savedName = changes.flatMap(findSavedGroup).at(-1) ?? draftName
  // An upgrade to Proxmox VE 9 may have renamed the group to `ha-group-NAME`.
  const storedName = savedName && findStoredName(snapshot, savedName)
  const group = toAffinities(snapshot).nodeAffinities.find(({ name }) => name === storedName)

  // Report on the guests that joined or left, or on all members if the group's own settings changed.
  const changesSettings = changes.some((change) => change.id === savedName && changesGroupSettings(change))
  const concernsAll = changesSettings || draftName !== undefined
  const affectedMembers = concernsAll && group ? group.sids : []
  const sids = new Set([...changes.flatMap(listMovedMembers), ...affectedMembers])
  const locations = listLocations(snapshot, sids, moves)
  const fields: Field[] = group ? [{ name: strings.ha.labels.group, value: describeNodeEffect(group, strings) }] : []
  const stay = group && explainStay(snapshot, group, locations, strings)
  if (!stay) fields.push(...describeFailback(changes, strings))
  const summary = stay ? { text: stay.text, fields } : { fields }
  const details = { summary, actions: stay?.actions ?? [] }

  // If exactly one guest is affected, make the title about that guest rather than the group.
  const [firstGuest] = locations
  if (firstGuest && locations.length === 1) {
    const values = { name: firstGuest.name, place: interpolate(localized[firstGuest.kind], { ...firstGuest }) }
    fields.push(...describeGuestSettings(firstGuest.sid, changes, strings))
    if (group) return { title: interpolate(localized.joined, { ...values, group: group.name }), ...details }
    return { title: interpolate(localized.left, values), ...details }
  }
  if (!group) return {}

  if (locations.length > 0)
    fields.unshift({ name: strings.ha.labels.guests, value: describeLocations(locations, strings) })
  return { title: interpolate(localized.saved, { group: group.name }), ...details }
}

/**
 * Explains why running guests aren't on a node that their group prefers, if the reason is that their failback is off.
 * A single guest gets a button that migrates it. `describeDrainEffects` covers failback that a drain has turned off.
 */
function explainStay(snapshot: HaSnapshot, group: NodeAffinity, locations: readonly GuestLocation[], strings: Strings) {
  const affinities = toAffinities(snapshot)
  const heldIds = listDrainHolds(snapshot).map(({ id }) => id)
  const nativeGroup = snapshot.groups?.find((candidate) => candidate.group === group.name)
  const hasFailbackOff = (sid: string): boolean =>
    nativeGroup?.nofailback ?? snapshot.managed.some((resource) => resource.sid === sid && !resource.failback)

  const staying = locations
    .filter(({ sid, kind }) => kind === 'runs' && group.sids.includes(sid) && hasFailbackOff(sid))
    .filter(({ sid }) => !heldIds.includes(sid) && !heldIds.includes(group.name))
    .map((location) => ({ ...location, targets: preferredNodes(affinities, location.sid, receivingNodes(snapshot)) }))
    .filter(({ node, targets }) => targets.length > 0 && !targets.includes(node))
  const [first] = staying
  if (!first) return undefined

  const language = getLanguage(strings)
  const localized = texts[language]
  const names = joinFirstNames(
    staying.map(({ name }) => name),
    language,
  )
  const sentences = [
    interpolate(localized.stays, { names, targets: first.targets.join(` ${strings.ha.warnings.or} `) }),
  ]
  const outsideNodes = new Set(staying.map(({ node }) => node).filter((node) => !selectsNode(group, node)))
  if (outsideNodes.size > 0) sentences.unshift(interpolate(localized.outside, { nodes: [...outsideNodes].join(', ') }))

  const node = first.targets[0]!
  const button = proposalButton(`ha migrate ${vmidOfSid(first.sid)} ${node}`, interpolate(localized.migrate, { node }))
  return { text: sentences.join(' '), actions: staying.length === 1 ? [button] : [] }
}

/**
 * Returns the name of the group that a change saves or adds a guest to, if any. A group that only loses guests doesn't
 * count.
 */
function findSavedGroup(change: HaChange): string[] {
  if (change.what === 'group') return change.to ? [change.id] : []
  if (change.what === 'resource') {
    const group = change.to?.group
    return group !== undefined && group !== change.was?.group ? [group] : []
  }

  const { id, was, to } = change
  if (to?.kind !== 'prefer') return []
  const members = new Set(was?.sids)
  return changesGroupSettings(change) || to.sids.some((sid) => !members.has(sid)) ? [id] : []
}

/** Returns whether the change affects anything about a group or rule other than its list of guests. */
function changesGroupSettings({ what, was, to }: HaChange): boolean {
  if (what === 'resource') return false
  // Blank out the guests on both sides, so that only the other settings are compared.
  return !areEqual(was && { ...was, sids: [] }, to && { ...to, sids: [] })
}

/** Lists the guests that join or leave a group. */
function listMovedMembers(change: HaChange): string[] {
  if (change.what === 'resource') return change.was?.group === change.to?.group ? [] : [change.id]
  if (change.what === 'group') return []
  return (change.to ?? change.was)?.kind === 'prefer' ? listChangedMembers(change) : []
}

function listLocations(snapshot: HaSnapshot, sids: ReadonlySet<string>, moves: readonly Migration[]): GuestLocation[] {
  const { guests, managed, entries } = snapshot
  const haStates = new Map(entries.map(({ sid, state }) => [sid, state]))
  const ignoredSids = new Set(managed.filter(({ state }) => state === 'ignored').map(({ sid }) => sid))
  const offlineNodes = listAbsentNodes(snapshot.nodes)
  const movesBySid = new Map(moves.map((move) => [move.sid, move]))

  return guests
    .filter((guest) => sids.has(sidOf(guest)))
    .sort((a, b) => a.vmid - b.vmid)
    .map((guest): GuestLocation => {
      const sid = sidOf(guest)
      const move = movesBySid.get(sid)
      const location = { sid, name: guest.name || sid, node: move?.node ?? guest.node, from: '' }

      if (offlineNodes.includes(location.node)) return { ...location, kind: 'offline' }
      if (ignoredSids.has(sid)) return { ...location, kind: 'ignored' }
      // The guest should have moved, but hadn't when the job stopped waiting.
      if (move && isStuck(move)) return { ...location, kind: 'stuck' }
      if (move && move.from !== move.node) return { ...location, kind: 'moved', from: move.from }

      // Prefer HA's state, because the cluster's guest list lags a few seconds behind a start or stop.
      const haState = haStates.get(sid)
      const isStopped = haState === 'stopped' || (haState !== 'started' && isSwitchedOff(guest))
      return { ...location, kind: isStopped ? 'stopped' : 'runs' }
    })
}

/** Returns one line per situation, such as `Running on pve1: web1, db1`. */
function describeLocations(locations: readonly GuestLocation[], strings: Strings): string {
  const language = getLanguage(strings)
  const lines = [...Map.groupBy(locations, ({ kind, from, node }) => `${kind} ${from} ${node}`).values()].map(
    (similar) => {
      const names = similar.map(({ name }) => name)
      return interpolate(texts[language].lines[similar[0]!.kind], {
        ...similar[0]!,
        names: joinFirstNames(names, language),
      })
    },
  )
  return shortenList(lines, language, maxLines).join('\n')
}

/** Returns a failback field if the job changed that setting, and changed it to the same value everywhere. */
function describeFailback(changes: readonly HaChange[], { ha, common }: Strings): Field[] {
  const newValues = new Set<boolean>()
  for (const { what, was, to } of changes) {
    if (what === 'group' && to && to.nofailback !== (was?.nofailback ?? false)) newValues.add(!to.nofailback)
    if (what === 'resource' && to?.failback !== undefined && to.failback !== (was?.failback ?? true))
      newValues.add(to.failback)
  }

  if (newValues.size !== 1) return []
  return [{ name: ha.labels.failback, value: newValues.has(true) ? common.yes : common.no }]
}

/** Returns the other settings that changed for one guest. Its group and failback are already shown. */
function describeGuestSettings(sid: string, changes: readonly HaChange[], strings: Strings): Field[] {
  const guestChanges = changes.filter(({ what, id }) => what === 'resource' && id === sid)
  const { group, failback } = strings.ha.labels
  return describeChanges(guestChanges, strings).filter(
    ({ name, weight }) => weight !== 'detail' && name !== group && name !== failback,
  )
}
