import { z } from 'zod'
import { describeStatus, haTone } from '../../src/cluster/guests/describe-guest.ts'
import { disarmedState, type HaSite, readHa, vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { withKnownNames } from '../../src/cluster/guests/known-names.ts'
import { findNodeAffinity, toAffinities } from '../../src/cluster/ha/affinity.ts'
import { secondsSinceManagerUpdate, silentAfterSeconds } from '../../src/cluster/ha/why/why-facts.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { hasLeftCluster, listAbsentNodes } from '../../src/core/evidence/node-liveness.ts'
import { readFromNodes } from '../../src/core/guests/find.ts'
import { fill, type Values } from '../../src/core/language.ts'
import type { Field, State, Table, Tone } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import type { ProxmoxPort, Words } from '../../src/core/ports.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'
import type { HaEntry } from '../../src/proxmox/port.ts'

/** HA states of guests that somebody should look at. */
const troubledStates = ['error', 'fence', 'recovery', 'freeze', 'not found', 'clearing error flag']

/** HA states that say what a node is doing, which is unknown while it is offline. */
const nodeReportedStates = ['started', 'starting', 'stopping', 'request_stop', 'migrate', 'relocate']

const managerTones = { works: 'good', idle: 'off', managerOffline: 'warning', silent: 'bad' } as const

interface HaStatus {
  site: HaSite
  /** The entries of the HA status that stand for guests. */
  haGuests: HaEntry[]
  offlineNodes: string[]
  /** The power state of each guest that HA lists as started, as its own node reports it. */
  liveStates: Awaited<ReturnType<typeof readFromNodes>>
  quorum: HaEntry | undefined
  master: HaEntry | undefined
  managerState: keyof typeof managerTones
}

interface Texts {
  words: Words
  say(key: string, values?: Values): string
}

/** The state of HA on one card. A node without quorum answers with outdated data, which the card points out. */
export default defineCommand({
  aliases: { es: ['estado'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.cluster, reads.guests, reads.nodes],
  args: z.object({}),
  text: {
    en: {
      summary: 'The state of HA: quorum, manager, fencing, nodes, guests',
      args: {},
      words: {
        title: 'HA of {cluster}: {verdict}',
        unused: 'not in use',
        counted: '{running} of {count} guests running',
        countedUnknown: '{running} of {count} guests running, {unknownCount} unknown',
        noQuorum: 'no quorum',
        managerSilent: 'the manager does not respond',
        inError: '{count} guests in state "error"',
        nodesOffline: '{nodes} offline',
        disarmed: 'disarmed',
        empty: 'HA manages no guests yet. To begin: ha group create NAME nodes:{nodes}, then: ha add GUEST group:NAME',
        quorum: 'Quorum',
        has: 'quorate, according to {node}',
        lost: 'NO QUORUM on {node}, which answered: what it shows is outdated',
        manager: 'HA manager',
        noManager: 'none yet; it starts within a minute after the first guest is added',
        managerOffline: 'was on {node}, which is offline',
        unreachable: 'unknown: {node} does not answer',
        differs: '{status}; HA still lists it as started',
        works: 'active on {node}',
        idle: 'idle on {node}',
        silent: 'on {node}, NO RESPONSE for {seconds} s; another node takes over after 2 minutes',
        fencing: 'Fencing',
        guest: 'Guest',
      },
    },
    es: {
      summary: 'El estado de HA: quórum, gestor, fencing, nodos, guests',
      args: {},
      words: {
        title: 'HA de {cluster}: {verdict}',
        unused: 'sin usar',
        counted: '{running} de {count} guests en ejecución',
        countedUnknown: '{running} de {count} guests en ejecución, {unknownCount} en estado desconocido',
        noQuorum: 'sin quórum',
        managerSilent: 'el gestor no responde',
        inError: '{count} guests en estado «error»',
        nodesOffline: '{nodes} fuera de línea',
        disarmed: 'desarmado',
        empty:
          'HA todavía no administra guests. Para empezar: ha group create NAME nodes:{nodes}, luego: ha add GUEST group:NAME',
        quorum: 'Quórum',
        has: 'con quórum, según {node}',
        lost: 'SIN QUÓRUM en {node}, que respondió: lo que muestra está desactualizado',
        manager: 'Gestor de HA',
        noManager: 'todavía ninguno; empieza en menos de un minuto desde que se agrega el primer guest',
        managerOffline: 'estaba en {node}, que está fuera de línea',
        unreachable: 'desconocido: {node} no responde',
        differs: '{status}; en HA todavía figura como started',
        works: 'activo en {node}',
        idle: 'inactivo en {node}',
        silent: 'en {node}, SIN RESPUESTA desde hace {seconds} s; a los 2 minutos otro nodo toma su lugar',
        fencing: 'Fencing',
        guest: 'Guest',
      },
    },
  },
  phrases: {
    en: [
      'ha (|ok|health|running|vms|resources|master|services)',
      'which vms are (in ha|protected)',
      '(fencing|watchdog|failover) (|status)',
    ],
    es: ['alta disponibilidad', 'qué máquinas tienen ha'],
  },
  examples: [{ say: 'ha status', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const site = await readHa(proxmox, signal)
    const options = await proxmox.clusterOptions({ signal }).catch(() => undefined)
    const guests = await withKnownNames(site.guests, services, cluster)
    const status = await readStatus(proxmox, { ...site, guests: [...guests] })

    const words = services.words[asker.language]
    const texts: Texts = { words, say }
    const shutdownPolicy = options ? (options.shutdownPolicy ?? 'conditional') : words.say.unknown
    const card: Answer = {
      title: say('title', { cluster, verdict: summarize(status, texts) }),
      state: rateStatus(status),
      fields: [
        describeQuorum(status, texts),
        describeManager(status, texts),
        describeFencing(status, texts),
        { name: words.ha.labels.nodes, value: site.nodes.map((node) => describeNode(site, node, words)).join('\n') },
        asDetail({ name: words.ha.labels.policy, value: shutdownPolicy }),
      ],
    }

    if (status.haGuests.length > 0) {
      card.table = tabulateGuests(status, texts)
    } else if (site.managed.length === 0) {
      card.text = say('empty', { nodes: site.nodes.map(({ name }) => name).join(',') })
    }
    return answer(card)
  },
})

async function readStatus(proxmox: ProxmoxPort, site: HaSite): Promise<HaStatus> {
  const haGuests = site.entries.filter(({ type }) => type === 'service')
  const offlineNodes = listAbsentNodes(site.nodes)

  // HA lists a guest as started for minutes after its node has failed, so the nodes themselves are asked.
  const startedVmids = listStartedVmids(haGuests)
  const guestsToAsk = site.guests.filter(
    ({ vmid, node }) => startedVmids.includes(vmid) && !offlineNodes.includes(node),
  )
  const liveStates = await readFromNodes(proxmox, guestsToAsk)

  const quorum = site.entries.find(({ type }) => type === 'quorum')
  const master = site.entries.find(({ type }) => type === 'master')
  const managerState = rateManager(site, { isOffline: offlineNodes.includes(master?.node ?? '') })
  return { site, haGuests, offlineNodes, liveStates, quorum, master, managerState }
}

function listStartedVmids(haGuests: readonly HaEntry[]): number[] {
  return haGuests.filter(({ state }) => state === 'started').map(({ sid = '' }) => vmidOfSid(sid))
}

function rateManager({ entries, managed }: HaSite, { isOffline }: { isOffline: boolean }): HaStatus['managerState'] {
  const hasRecentUpdate = secondsSinceManagerUpdate(entries) <= silentAfterSeconds
  if (hasRecentUpdate) return isOffline ? 'managerOffline' : 'works'
  return managed.length > 0 ? 'silent' : 'idle'
}

function rateStatus({ site, haGuests, offlineNodes, liveStates, quorum, managerState }: HaStatus): State {
  const hasGuestInError = haGuests.some(({ state }) => state === 'error')
  if (!quorum?.quorate || managerState === 'silent' || hasGuestInError) return 'failed'

  const managerNodeStates = Object.values(site.manager?.nodes ?? {})
  const hasNodeTrouble = offlineNodes.length > 0 || managerNodeStates.some((state) => state !== 'online')
  const hasGuestTrouble =
    listStartedVmids(haGuests).some((vmid) => liveStates.get(vmid)?.status !== 'running') ||
    haGuests.some(({ state = '' }) => troubledStates.includes(state))
  if (hasNodeTrouble || hasGuestTrouble || disarmedState(site) !== undefined) return 'warning'

  return site.managed.length === 0 ? 'info' : 'ok'
}

/** Lists what is wrong, then how many guests are running. */
function summarize(status: HaStatus, texts: Texts): string {
  const { site, haGuests, offlineNodes, quorum, managerState } = status
  const { say } = texts
  const parts: string[] = []

  if (!quorum?.quorate) parts.push(say('noQuorum'))
  if (offlineNodes.length > 0) parts.push(say('nodesOffline', { nodes: offlineNodes.join(', ') }))
  else if (managerState === 'silent') parts.push(say('managerSilent'))
  if (disarmedState(site) !== undefined) parts.push(say('disarmed'))

  const errorCount = haGuests.filter(({ state }) => state === 'error').length
  if (errorCount > 0) parts.push(say('inError', { count: errorCount }))

  const countGuests = (tone: Tone) =>
    haGuests.filter((entry) => describeGuestState(status, entry, texts).tone === tone).length
  const counts = {
    running: countGuests('good'),
    unknownCount: countGuests('unknown'),
    count: Math.max(haGuests.length, site.managed.length),
  }
  if (counts.count === 0) parts.push(say('unused'))
  else parts.push(say(counts.unknownCount > 0 ? 'countedUnknown' : 'counted', counts))

  return parts.join(', ')
}

function describeQuorum({ quorum }: HaStatus, { words, say }: Texts): Field {
  const node = quorum?.node ?? words.say.unknown
  if (quorum?.quorate) return { name: say('quorum'), value: say('has', { node }), tone: 'good' }
  return { name: say('quorum'), value: say('lost', { node }), tone: 'bad' }
}

function describeManager({ site, master, managerState }: HaStatus, { say }: Texts): Field {
  if (!master) return { name: say('manager'), value: say('noManager'), tone: 'off' }

  const value = say(managerState, { node: master.node, seconds: secondsSinceManagerUpdate(site.entries) })
  return { name: say('manager'), value, tone: managerTones[managerState] }
}

function describeFencing({ site, haGuests, master }: HaStatus, { words, say }: Texts): Field {
  const fencing = site.entries.find(({ type }) => type === 'fencing')
  const armedState = fencing?.armedState ?? 'unsaid'

  // `standby` is normal while HA manages no guests. Otherwise it means that the manager is not working.
  const isManagerDead = armedState === 'standby' && haGuests.length > 0 && master !== undefined
  const armedTexts: Record<string, string> = words.ha.armed
  const text = armedTexts[isManagerDead ? 'standbyDead' : armedState] ?? words.say.unknown

  return { name: say('fencing'), value: fill(text, { mode: fencing?.resourceMode }) }
}

function describeNode({ manager }: HaSite, { name, status }: HaSite['nodes'][number], words: Words): string {
  const haState = manager?.nodes[name]
  if (hasLeftCluster({ status }) && haState !== 'fence') return `${name}: ${words.nodeStates.offline}`

  const state = haState === undefined ? words.nodeStates[status] : translateState(words.ha.nodes, haState)

  // The LRM (local resource manager) is the HA service on each node.
  const lrm = manager?.lrms[name]
  const lrmState = lrm?.mode !== undefined && lrm.mode !== 'active' ? `${lrm.mode} mode` : lrm?.state
  return lrmState === undefined ? `${name}: ${state}` : `${name}: ${state} (${lrmState})`
}

function tabulateGuests(status: HaStatus, texts: Texts): Table {
  const { ha, labels } = texts.words
  const affinities = toAffinities(status.site)

  const rows = status.haGuests.map((entry) => {
    const { sid = '', node, requestState = '' } = entry
    const name = status.site.guests.find(({ vmid }) => vmid === vmidOfSid(sid))?.name
    return [
      name ? `${name} (${sid})` : sid,
      node,
      describeGuestState(status, entry, texts),
      translateState(ha.wanted, requestState),
      findNodeAffinity(affinities, sid)?.name ?? '',
    ]
  })

  const guestColumn = texts.say('guest')
  const columns = [guestColumn, labels.node, labels.status, ha.labels.wanted, ha.labels.prefers]
  return tableOf(columns, rows, [guestColumn, labels.status])
}

function describeGuestState({ offlineNodes, liveStates }: HaStatus, entry: HaEntry, { words, say }: Texts): Cell {
  const { sid = '', node, state = '' } = entry
  const vmid = vmidOfSid(sid)

  const unreachable: Cell = { text: say('unreachable', { node }), tone: 'unknown' }
  if (offlineNodes.includes(node) && nodeReportedStates.includes(state)) return unreachable

  if (state === 'started') {
    const liveStatus = liveStates.get(vmid)?.status
    if (liveStatus === undefined) return unreachable
    if (liveStatus !== 'running')
      return { text: say('differs', { status: describeStatus(liveStatus, words) }), tone: 'warning' }
  }

  return { text: fill(translateState(words.ha.states, state), { guest: vmid }), tone: haTone(state) }
}

/** A state without a translation is shown as Proxmox names it. */
function translateState(translations: Record<string, string>, state: string): string {
  return translations[state] ?? state
}
