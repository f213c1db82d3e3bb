/**
 * The `ha status` command, which shows the state of HA in one message: quorum, the manager, fencing, the nodes and a
 * table of the guests. A node without quorum returns outdated data, and the message says so.
 *
 * Proxmox's HA has one manager per cluster (the CRM, or "master"), which decides where guests run, and an agent on each
 * node (the LRM), which starts and stops them. Fencing means that a node with HA guests resets itself when it loses
 * quorum, so that its guests can safely start elsewhere.
 *
 * HA's status lags behind: it lists a failed node's guests as started for a minute or more. We therefore only show a
 * started guest as running if its node confirms it.
 */

import { z } from 'zod'
import { describeOutage, findFailoverOutage, readStorageOutage } from '../../src/cluster/ceph/storage-outages.ts'
import { describeCondition, guestStateCell, haTone } from '../../src/cluster/guests/describe-guest.ts'
import {
  disarmedState,
  type HaSnapshot,
  judgeHaSnapshot,
  readHa,
  vmidOfSid,
} from '../../src/cluster/guests/ha-state.ts'
import { withLiveStatus } from '../../src/cluster/guests/troubles.ts'
import { findNodeAffinity, type NodeAffinity, toAffinities } from '../../src/cluster/ha/affinity.ts'
import { type HaFault, listGuestsWithGap, listHaFaults } from '../../src/cluster/ha/describe-protection.ts'
import { describeDrainHolds } from '../../src/cluster/ha/drain/drain-holds.ts'
import { describeNodeEffect, warnOfUnknownKeys } from '../../src/cluster/ha/rule-meaning.ts'
import { readSpareNodes } from '../../src/cluster/hosts/spare-nodes.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { isWorking, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { type HaVerdict, secondsSinceManagerUpdate, silentAfterSeconds } from '../../src/core/evidence/ha-protection.ts'
import { hasLeftCluster, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { hasSecondNode } from '../../src/core/evidence/second-node.ts'
import { readFromNodes } from '../../src/core/guests/find.ts'
import { interpolate, type Language, type Translate } from '../../src/core/language.ts'
import type { Field, State, Table, Tone } from '../../src/core/message.ts'
import { observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Template } from '../../src/core/placeholders.ts'
import type { ProxmoxPort, Strings } from '../../src/core/ports.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import { warnOfLeftIgnored } from '../../src/features/power/left-ignored.ts'
import type { Guest, HaEntry } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './status.text.ts'

/** The tones (status colors) of the guest states that need no attention. */
const harmlessTones: readonly (Tone | undefined)[] = ['good', 'off', 'busy']

/** The HA states that describe activity on the guest's node. We can't trust them while that node is offline. */
const nodeReportedStates = ['started', 'starting', 'stopping', 'request_stop', 'migrate', 'relocate']

const managerTones = {
  active: 'good',
  idle: 'off',
  missing: 'warning',
  offline: 'warning',
  silent: 'bad',
  unknown: 'unknown',
} as const

/** Everything that `readStatus` collects for the message. */
interface HaStatus {
  snapshot: HaSnapshot
  /** The entries of the HA status that represent guests. */
  haGuests: HaEntry[]
  offlineNodes: string[]
  /** Nodes that are deliberately switched off. They aren't included in `offlineNodes`. */
  spares: string[]
  /** The guests that HA lists as started or migrating, by VMID, with the power state that their own node reports. */
  liveGuests: Map<number, Guest>
  quorum: HaEntry | undefined
  master: HaEntry | undefined
  /** Our assessment of the HA manager, of each node's LRM, and of whether HA protects each guest. */
  ha: HaVerdict
  /** Problems to warn about in addition to the guest states in the table. */
  faults: HaFault[]
  /** During a storage outage, a guest that is listed as running may be stuck waiting for its disk. */
  hasStorageOutage: boolean
  /** The nodes that didn't return their list of guests in time. */
  lateNodes: ReadonlySet<string>
}

/** The HA states that don't say whether a guest is running. A disarmed HA lists all as `freeze` or `ignore`. */
const statesHidingPower = ['queued', 'migrate', 'freeze', 'ignore', 'ignored', 'error']

interface Texts {
  strings: Strings
  translate: Translate<typeof text.en.strings>
}

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({}),
  text,
  phrases,
  examples,
  async plan({ proxmox, cluster, translate, strings, services, caller, signal }) {
    const [snapshot, spares, options] = await Promise.all([
      readHa(proxmox, signal),
      readSpareNodes({ proxmox, services, cluster, signal }),
      observe(proxmox.clusterOptions({ signal })),
    ])
    const status = await readStatus(proxmox, snapshot, spares, caller.language, signal)
    // Also warn about guests that `cluster shutdown` set to `ignored` and that haven't been restored.
    status.faults.push(
      ...warnOfLeftIgnored(await services.power.readShutdown(cluster), status.haGuests, caller.language),
    )

    const texts: Texts = { strings, translate }
    const shutdownPolicy = options.isKnown ? (options.value.shutdownPolicy ?? 'conditional') : strings.common.unknown
    const card: Answer = {
      title: translate('title', { cluster, verdict: summarize(status, texts) }),
      state: rateStatus(status, texts),
      fields: [
        describeQuorum(status, texts),
        describeManager(status, texts),
        describeFencing(status, texts),
        describeNodes(status, texts),
        ...status.faults.map(({ text }): Field => ({ name: strings.common.warning, value: text, tone: 'warning' })),
        ...warnOfUnknownKeys(snapshot.rules ?? [], strings),
        ...describeDrainHolds(snapshot, strings),
        asDetail({ name: strings.ha.labels.policy, value: shutdownPolicy }),
      ],
    }

    if (status.haGuests.length > 0) {
      card.table = tabulateGuests(status, texts)
    } else if (!hasSecondNode(snapshot.nodes)) {
      card.text = strings.ha.onlyNode
      // With a single node the fields mean nothing, unless something is wrong.
      if (status.faults.length === 0) card.fields = []
    } else if (snapshot.managed.length === 0) {
      card.text = translate('empty', { nodes: snapshot.nodes.map(({ name }) => name).join(',') })
    }
    return answer(card)
  },
})

async function readStatus(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  spares: string[],
  language: Language,
  signal: AbortSignal,
): Promise<HaStatus> {
  const haGuests = snapshot.entries.filter(({ type }) => type === 'service')
  const offlineNodes = listAbsentNodes(snapshot.nodes).filter((name) => !spares.includes(name))

  // HA keeps listing a guest as started after its node has failed, so ask the nodes themselves.
  const startedVmids = new Set(
    haGuests
      .filter(({ state = '' }) => state === 'started' || statesHidingPower.includes(state))
      .map(({ sid = '' }) => vmidOfSid(sid)),
  )
  const guests = snapshot.guests.filter(({ vmid, node }) => startedVmids.has(vmid) && !offlineNodes.includes(node))
  const lateNodes = new Set<string>()
  const [liveStates, outage] = await Promise.all([
    readFromNodes(proxmox, guests, (node) => lateNodes.add(node)),
    readStorageOutage(proxmox, { ...snapshot, guests }, language, { signal }),
  ])
  const liveGuests = new Map(guests.map((guest) => [guest.vmid, withLiveStatus(guest, liveStates.get(guest.vmid))]))

  const ha = judgeHaSnapshot(snapshot)
  const faults = listHaFaults(ha, language)
  // Report a storage outage that affects guests now, or else one that would affect a failover.
  const storageFault = outage ?? findFailoverOutage({ ...snapshot, guests }, language)
  if (storageFault) faults.push({ summary: storageFault.summary, text: describeOutage(storageFault) })

  const quorum = snapshot.entries.find(({ type }) => type === 'quorum')
  const master = snapshot.entries.find(({ type }) => type === 'master')
  return {
    snapshot,
    haGuests,
    offlineNodes,
    spares,
    liveGuests,
    lateNodes,
    quorum,
    master,
    ha,
    faults,
    hasStorageOutage: outage !== undefined,
  }
}

/**
 * Returns the state of the HA manager. If its node is offline, we only report it as `silent` once its last update is
 * old enough for Proxmox to consider it dead too.
 */
function rateManager({ ha, snapshot }: HaStatus): keyof typeof managerTones {
  const isOverdue = secondsSinceManagerUpdate(snapshot.entries) > silentAfterSeconds
  return ha.manager.verdict === 'offline' && isOverdue ? 'silent' : ha.manager.verdict
}

/** Returns the overall state, which sets the color of the message. */
function rateStatus(status: HaStatus, texts: Texts): State {
  const { snapshot, haGuests, offlineNodes, quorum, ha, faults } = status
  const hasGuestInError = listGuestsWithGap(ha, 'error').length > 0
  if (!quorum?.quorate || rateManager(status) === 'silent' || hasGuestInError) return 'failed'

  // The manager keeps its own view of each node, such as `online`, `maintenance` or `fence`.
  const managerNodeStates = Object.entries(snapshot.manager?.nodes ?? {}).filter(
    ([name]) => !status.spares.includes(name),
  )
  const hasNodeTrouble = offlineNodes.length > 0 || managerNodeStates.some(([, state]) => state !== 'online')
  const hasGuestTrouble = haGuests.some(
    (entry) => !harmlessTones.includes(describeGuestState(status, entry, texts).tone),
  )
  if (hasNodeTrouble || hasGuestTrouble || faults.length > 0 || disarmedState(snapshot) !== undefined) return 'warning'
  if (snapshot.rules?.some(({ unknownKeys }) => unknownKeys.length > 0)) return 'warning'

  return snapshot.managed.length === 0 ? 'info' : 'ok'
}

/** Builds the summary for the title: first what is wrong, then how many guests are running. */
function summarize(status: HaStatus, texts: Texts): string {
  const { snapshot, haGuests, offlineNodes, quorum, ha, faults } = status
  const { translate } = texts
  const parts: string[] = []

  if (!quorum?.quorate) parts.push(translate('noQuorum'))
  if (offlineNodes.length > 0) parts.push(translate('nodesOffline', { nodes: offlineNodes.join(', ') }))
  else if (ha.manager.verdict === 'silent') parts.push(translate('managerSilent'))
  if (disarmedState(snapshot) !== undefined) parts.push(translate('disarmed'))

  const errorCount = listGuestsWithGap(ha, 'error').length
  if (errorCount > 0) parts.push(translate('inError', { count: errorCount }))
  if (faults[0]) parts.push(faults[0].summary)

  const countGuests = (tone: Tone) =>
    haGuests.filter((entry) => describeGuestState(status, entry, texts).tone === tone).length
  // Count the guests that run although HA doesn't say so. A VM is only `busy` during a migration's final switchover.
  const otherRunningGuests = haGuests
    .filter(({ state = '' }) => statesHidingPower.includes(state))
    .flatMap(({ sid = '' }) => status.liveGuests.get(vmidOfSid(sid)) ?? [])
    .filter((guest) => ['works', 'busy'].includes(judgeGuest(guest)))
  const counts = {
    running: countGuests('good') + otherRunningGuests.length,
    unknownCount: countGuests('unknown'),
    count: Math.max(haGuests.length, snapshot.managed.length),
  }
  if (counts.count === 0) parts.push(translate('unused'))
  else if (status.hasStorageOutage) parts.push(translate('countedListed', counts))
  else parts.push(translate(counts.unknownCount > 0 ? 'countedUnknown' : 'counted', counts))

  return parts.join(', ')
}

function describeQuorum({ quorum }: HaStatus, { strings, translate }: Texts): Field {
  const node = quorum?.node ?? strings.common.unknown
  if (quorum?.quorate) return { name: translate('quorum'), value: translate('has', { node }), tone: 'good' }
  return { name: translate('quorum'), value: translate('lost', { node }), tone: 'bad' }
}

function describeManager(status: HaStatus, { translate }: Texts): Field {
  const { snapshot, master } = status
  const managerState = rateManager(status)
  if (!master || managerState === 'missing')
    return { name: translate('manager'), value: translate('noManager'), tone: managerTones[managerState] }

  const value = translate(managerState, { node: master.node, seconds: secondsSinceManagerUpdate(snapshot.entries) })
  return { name: translate('manager'), value, tone: managerTones[managerState] }
}

function describeFencing({ snapshot, haGuests, master }: HaStatus, { strings, translate }: Texts): Field {
  const fencing = snapshot.entries.find(({ type }) => type === 'fencing')
  const armedState = fencing?.armedState ?? 'unsaid'

  // `standby` is normal while HA manages no guests. Otherwise it means that the manager is not working.
  const isManagerDead = armedState === 'standby' && haGuests.length > 0 && master !== undefined
  const armedTexts: Record<string, Template<'mode'>> = strings.ha.armed
  const text = armedTexts[isManagerDead ? 'standbyDead' : armedState] ?? strings.common.unknown

  // Only the texts for a disarmed HA show the mode, and Proxmox always reports a mode in that case.
  const mode = fencing?.resourceMode ?? strings.common.unknown
  return { name: translate('fencing'), value: interpolate(text, { mode }) }
}

function describeNodes(status: HaStatus, texts: Texts): Field {
  const lines = status.snapshot.nodes.map((node) => describeNode(status, node, texts))
  return { name: texts.strings.ha.labels.nodes, value: lines.join('\n') }
}

/** Returns the state of a node's LRM the way the Proxmox web interface shows it. */
function describeLrm({ manager, entries }: HaSnapshot, node: string, { translate }: Texts): string | undefined {
  const { state, mode = 'active' } = manager?.lrms[node] ?? {}
  // An unusual mode, such as `maintenance`, is shown instead of the LRM's state.
  if (mode !== 'active') return `${mode} mode`
  if (state === 'lost_agent_lock') return translate('lrmLostLock')
  if (state !== 'wait_for_agent_lock') return state

  // An LRM only acquires its lock when it has work to do, so it may just be idle. Proxmox's status text says which.
  const entry = entries.find((candidate) => candidate.type === 'lrm' && candidate.node === node)
  return translate(entry?.status.includes('(idle') ? 'lrmIdle' : 'lrmWaiting')
}

/** Formats one node with its LRM's state in parentheses, such as `pve1: online (active)`. */
function describeNode(
  { snapshot, ha, spares }: HaStatus,
  { name, status }: HaSnapshot['nodes'][number],
  texts: Texts,
): string {
  const { strings, translate } = texts
  if (spares.includes(name)) return `${name}: ${strings.nodeStates.offline} (${strings.hosts.spare.state})`

  const haState = snapshot.manager?.nodes[name]
  // Show a node that has dropped out as offline, unless HA is fencing it, which is the more useful thing to know.
  if (hasLeftCluster({ status }) && haState !== 'fence') return `${name}: ${strings.nodeStates.offline}`

  const state = haState === undefined ? strings.nodeStates[status] : translateState(strings.ha.nodes, haState)

  const verdict = ha.lrms.get(name)?.verdict
  if (verdict === 'dead') return `${name}: ${state} (${translate('lrmDead')})`
  if (verdict === 'unknown') return `${name}: ${state} (${strings.common.unknown})`

  const lrmState = describeLrm(snapshot, name, texts)
  return lrmState === undefined ? `${name}: ${state}` : `${name}: ${state} (${lrmState})`
}

function tabulateGuests(status: HaStatus, texts: Texts): Table {
  const { ha, labels } = texts.strings
  const affinities = toAffinities(status.snapshot)

  const rows = status.haGuests.map((entry) => {
    const { sid = '', node, requestState = '' } = entry
    const name = status.snapshot.guests.find(({ vmid }) => vmid === vmidOfSid(sid))?.name
    const state = describeGuestState(status, entry, texts)
    if (status.hasStorageOutage && state.tone === 'good') state.tone = 'unknown'

    return [
      name ? `${name} (${sid})` : sid,
      state,
      node,
      translateState(ha.wanted, requestState),
      describeAffinity(findNodeAffinity(affinities, sid), texts.strings),
    ]
  })

  return tableOf([texts.translate('guest'), labels.status, labels.node, ha.labels.wanted, ha.labels.group], rows)
}

/** Returns the name of a guest's rule. Users assume that a rule prefers its nodes, so point out if it avoids them. */
function describeAffinity(affinity: NodeAffinity | undefined, strings: Strings): string {
  if (!affinity?.avoidsNodes) return affinity?.name ?? ''
  return `${affinity.name} (${describeNodeEffect(affinity, strings)})`
}

/**
 * Builds the cell with a guest's state. This is HA's state, unless the guest's node is offline or doesn't confirm that
 * a `started` guest is running.
 */
function describeGuestState(
  { offlineNodes, liveGuests, lateNodes }: HaStatus,
  entry: HaEntry,
  { strings, translate }: Texts,
): Cell {
  const { sid = '', node, state = '' } = entry
  const vmid = vmidOfSid(sid)

  const unreachable: Cell = { text: translate('unreachable', { node }), tone: 'unknown' }
  if (offlineNodes.includes(node) && nodeReportedStates.includes(state)) return unreachable

  if (state === 'started') {
    const guest = liveGuests.get(vmid)
    if (!guest || guest.status === 'unknown')
      return lateNodes.has(node) ? { ...unreachable, text: translate('late', { node }) } : unreachable

    const { text, tone } = guestStateCell(guest, strings)
    if (tone === 'busy') return { text: describeCondition(guest, strings), tone }
    if (!isWorking(guest)) return { text: translate('differs', { status: text }), tone: 'warning' }
  }

  // This lasts seconds for a move that works, and forever for one that fails.
  const live = liveGuests.get(vmid)
  if (state === 'migrate' && entry.requestState === 'started' && live && judgeGuest(live) === 'stopped')
    return { text: translate('offInMove', { guest: vmid }), tone: 'warning' }

  const stateTexts: Record<string, Template<'guest'>> = strings.ha.states
  const stateText = stateTexts[state]
  return { text: stateText === undefined ? state : interpolate(stateText, { guest: vmid }), tone: haTone(state) }
}

/** Translates a state, or returns Proxmox's own name for it if there is no translation. */
function translateState(translations: Record<string, Template<never>>, state: string): string {
  return translations[state] ?? state
}
