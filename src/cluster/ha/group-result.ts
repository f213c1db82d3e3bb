/**
 * Words the result of a job that has changed an HA group or its members: which group the guests are in, and where each
 * of them runs now. It reads the same on all versions, although Proxmox stores groups in two ways.
 */
import { joinFirstNames, shortenList } from '../../core/cards/name-list.ts'
import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { defineTexts, getLanguage, interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { groupBy } from '../../core/values/group-by.ts'
import type { Outcome } from '../../core/worker.ts'
import { type HaSnapshot, sidOf } from '../guests/ha-state.ts'
import { toAffinities } from './affinity.ts'
import { areEqual, type HaChange } from './changes.ts'
import { describeChanges } from './describe-changes.ts'
import { listChangedMembers } from './failover/changed-model.ts'
import type { FollowedMove } from './follow-moves.ts'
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

interface Place {
  sid: string
  name: string
  kind: keyof typeof texts.en.lines
  node: string
  from: string
}

/**
 * Returns the title and the summary of the card, or nothing if the changes are not about a group.
 * @param snapshot read after HA has applied the changes
 */
export function describeGroupResult(
  snapshot: HaSnapshot,
  { changes, savedDrafts = [] }: { changes: readonly HaChange[]; savedDrafts?: { name: string }[] | undefined },
  moves: readonly FollowedMove[],
  strings: Strings,
): Pick<Outcome, 'title' | 'summary'> {
  const removesGuest = changes.some(({ what, to }) => what === 'resource' && !to)
  if (removesGuest) return {}

  const words = texts[getLanguage(strings)]
  // On Proxmox VE 9 the failback of a group is stored with its guests, so only the draft names the group.
  const changesOnlyGuests = changes.every(({ what }) => what === 'resource')
  const draftName = changesOnlyGuests ? savedDrafts.at(-1)?.name : undefined
  const savedName = changes.flatMap(findSavedGroup).at(-1) ?? draftName
  const storedName = savedName && findStoredName(snapshot, savedName)
  const group = toAffinities(snapshot).nodeAffinities.find(({ name }) => name === storedName)

  const changesSettings = changes.some((change) => change.id === savedName && changesGroupSettings(change))
  const concernsAll = changesSettings || draftName !== undefined
  const sids = new Set([...changes.flatMap(listMovedMembers), ...(concernsAll ? (group?.sids ?? []) : [])])
  const places = listPlaces(snapshot, sids, moves)
  const fields: Field[] = group ? [{ name: strings.ha.labels.group, value: describeNodeEffect(group, strings) }] : []
  fields.push(...describeFailback(changes, strings))

  const [only] = places
  if (only && places.length === 1) {
    const values = { name: only.name, place: interpolate(words[only.kind], { ...only }) }
    fields.push(...describeOwnSettings(only.sid, changes, strings))
    if (group) return { title: interpolate(words.joined, { ...values, group: group.name }), summary: { fields } }
    return { title: interpolate(words.left, values), summary: { fields } }
  }
  if (!group) return {}

  if (places.length > 0) fields.unshift({ name: strings.ha.labels.guests, value: describePlaces(places, strings) })
  return { title: interpolate(words.saved, { group: group.name }), summary: { fields } }
}

/**
 * Returns the name of the group that a change saves or lets a guest join. A group that only loses guests is left out.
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

function changesGroupSettings({ what, was, to }: HaChange): boolean {
  if (what === 'resource') return false
  return !areEqual(was && { ...was, sids: [] }, to && { ...to, sids: [] })
}

/** Lists the guests that join or leave a group. */
function listMovedMembers(change: HaChange): string[] {
  if (change.what === 'resource') return change.was?.group === change.to?.group ? [] : [change.id]
  if (change.what === 'group') return []
  return (change.to ?? change.was)?.kind === 'prefer' ? listChangedMembers(change) : []
}

function listPlaces(snapshot: HaSnapshot, sids: ReadonlySet<string>, moves: readonly FollowedMove[]): Place[] {
  const { guests, managed, entries } = snapshot
  const haStates = new Map(entries.map(({ sid, state }) => [sid, state]))
  const ignoredSids = new Set(managed.filter(({ state }) => state === 'ignored').map(({ sid }) => sid))
  const offlineNodes = listAbsentNodes(snapshot.nodes)
  const movesBySid = new Map(moves.map((move) => [move.sid, move]))

  return guests
    .filter((guest) => sids.has(sidOf(guest)))
    .sort((a, b) => a.vmid - b.vmid)
    .map((guest): Place => {
      const sid = sidOf(guest)
      const move = movesBySid.get(sid)
      const place = { sid, name: guest.name || sid, node: move?.node ?? guest.node, from: '' }

      if (offlineNodes.includes(place.node)) return { ...place, kind: 'offline' }
      if (ignoredSids.has(sid)) return { ...place, kind: 'ignored' }
      if (move?.isDue) return { ...place, kind: 'stuck' }
      if (move && move.from !== move.node) return { ...place, kind: 'moved', from: move.from }

      // The cluster's list of guests lags some seconds behind a start or a stop that HA reports.
      const haState = haStates.get(sid)
      const isStopped = haState === 'stopped' || (haState !== 'started' && isSwitchedOff(guest))
      return { ...place, kind: isStopped ? 'stopped' : 'runs' }
    })
}

function describePlaces(places: readonly Place[], strings: Strings): string {
  const language = getLanguage(strings)
  const lines = [...groupBy(places, ({ kind, from, node }) => `${kind} ${from} ${node}`).values()].map((same) => {
    const names = same.map(({ name }) => name)
    return interpolate(texts[language].lines[same[0]!.kind], { ...same[0]!, names: joinFirstNames(names, language) })
  })
  return shortenList(lines, language, maxLines).join('\n')
}

/** Says whether the guests fail back, if the job has changed that in the same way for all of them. */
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

/** Lists what else has changed for one guest. Its group and its failback are shown already. */
function describeOwnSettings(sid: string, changes: readonly HaChange[], strings: Strings): Field[] {
  const ownChanges = changes.filter(({ what, id }) => what === 'resource' && id === sid)
  const { prefers, group, failback } = strings.ha.labels
  return describeChanges(ownChanges, strings).filter(
    ({ name, weight }) => weight !== 'detail' && ![prefers, group, failback].some((label) => label === name),
  )
}
