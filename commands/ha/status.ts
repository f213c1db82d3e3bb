import { z } from 'zod'
import { haTone } from '../../src/cluster/guests/describe-guest.ts'
import { disarmedState, numberOf, readHa } from '../../src/cluster/guests/ha-state.ts'
import { withKnownNames } from '../../src/cluster/guests/known-names.ts'
import { affinitiesOf, nodeAffinityOf } from '../../src/cluster/ha/affinity.ts'
import { masterSilence, silentAfterSeconds } from '../../src/cluster/ha/why/why-facts.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { readFromNodes } from '../../src/core/guests/find.ts'
import { fill } from '../../src/core/language.ts'
import type { Tone } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { type Cell, tableOf } from '../../src/core/table.ts'

/** States of guests that somebody should look at. */
const troubled = ['error', 'fence', 'recovery', 'freeze', 'not found', 'clearing error flag']

/** States that say what a node is doing, which is unknown while it is offline. */
const needsNode = ['started', 'starting', 'stopping', 'request_stop', 'migrate', 'relocate']

const managerTones = { works: 'good', idle: 'off', managerOffline: 'warning', silent: 'bad' } as const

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
      '(move|put) (the vms|everything) back',
      'failback',
    ],
    es: ['alta disponibilidad', 'regresar las máquinas a su nodo original', 'qué máquinas tienen ha'],
  },
  examples: [{ say: 'ha status', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const { ha, labels, nodeStates, guestStates, say: shared } = services.words[asker.language]
    const site = await readHa(proxmox, signal)
    const options = await proxmox.clusterOptions({ signal }).catch(() => undefined)
    const { entries, manager, managed } = site
    const guests = await withKnownNames(site.guests, services, cluster)
    const entryOf = (type: (typeof entries)[number]['type']) => entries.find((entry) => entry.type === type)
    const [quorum, master, fencing] = [entryOf('quorum'), entryOf('master'), entryOf('fencing')]
    const haGuests = entries.filter(({ type }) => type === 'service')
    // HA lists a guest as started for minutes after its node has failed, so the nodes themselves are asked.
    const offline = site.nodes.filter(({ status }) => status === 'offline').map(({ name }) => name)
    const startedVmids = new Set(
      haGuests.filter(({ state }) => state === 'started').map(({ sid = '' }) => numberOf(sid)),
    )
    const current = await readFromNodes(
      proxmox,
      guests.filter(({ vmid, node }) => startedVmids.has(vmid) && !offline.includes(node)),
    )
    const describeState = ({ sid = '', node, state = '' }: (typeof entries)[number]): Cell => {
      const guest = numberOf(sid)
      const status = current.get(guest)?.status
      const unreachable: Cell = { text: say('unreachable', { node }), tone: 'unknown' }
      if (offline.includes(node) && needsNode.includes(state)) return unreachable
      if (state !== 'started' || status === 'running')
        return { text: fill((ha.states as Record<string, string>)[state] ?? state, { guest }), tone: haTone(state) }
      if (status === undefined) return unreachable
      return { text: say('differs', { status: guestStates[status] }), tone: 'warning' }
    }
    const seconds = masterSilence(entries)
    // `standby` is normal while HA manages no guests. Otherwise it means that the manager is not working.
    const isDead = fencing?.armedState === 'standby' && haGuests.length > 0 && master !== undefined
    const armed = (ha.armed as Record<string, string>)[isDead ? 'standbyDead' : (fencing?.armedState ?? 'unsaid')]
    const recentState = offline.includes(master?.node ?? '') ? 'managerOffline' : 'works'
    const managerState = seconds <= silentAfterSeconds ? recentState : managed.length > 0 ? 'silent' : 'idle'
    const states = haGuests.map(({ state = '' }) => state)
    const isBad = !quorum?.quorate || managerState === 'silent' || states.includes('error')
    const isOdd =
      offline.length > 0 ||
      [...startedVmids].some((vmid) => current.get(vmid)?.status !== 'running') ||
      Object.values(manager?.nodes ?? {}).some((state) => state !== 'online') ||
      states.some((state) => troubled.includes(state)) ||
      disarmedState(site) !== undefined
    const describeNode = ({ name, status }: (typeof site.nodes)[number]) => {
      const raw = manager?.nodes[name]
      if (status === 'offline' && raw !== 'fence') return `${name}: ${nodeStates.offline}`
      const state = raw === undefined ? nodeStates[status] : ((ha.nodes as Record<string, string>)[raw] ?? raw)
      const lrm = manager?.lrms[name]
      const mode = lrm?.mode !== undefined && lrm.mode !== 'active' ? `${lrm.mode} mode` : lrm?.state
      return `${name}: ${state}${mode === undefined ? '' : ` (${mode})`}`
    }
    const affinities = affinitiesOf(site)
    const describeGuest = (entry: (typeof entries)[number]) => {
      const { sid = '', node, requestState = '' } = entry
      const guest = numberOf(sid)
      const name = guests.find(({ vmid }) => vmid === guest)?.name
      return [
        name ? `${name} (${sid})` : sid,
        node,
        describeState(entry),
        (ha.wanted as Record<string, string>)[requestState] ?? requestState,
        nodeAffinityOf(affinities, sid)?.name ?? '',
      ]
    }
    const columns = [say('guest'), labels.node, labels.status, ha.labels.wanted, ha.labels.prefers]
    const table = tableOf(columns, haGuests.map(describeGuest), [say('guest'), labels.status])

    const countOf = (tone: Tone): number => haGuests.filter((entry) => describeState(entry).tone === tone).length
    const counts = {
      running: countOf('good'),
      unknownCount: countOf('unknown'),
      count: Math.max(haGuests.length, managed.length),
    }
    const errorCount = states.filter((state) => state === 'error').length
    const verdicts: string[] = []
    if (!quorum?.quorate) verdicts.push(say('noQuorum'))
    if (offline.length > 0) verdicts.push(say('nodesOffline', { nodes: offline.join(', ') }))
    else if (managerState === 'silent') verdicts.push(say('managerSilent'))
    if (disarmedState(site) !== undefined) verdicts.push(say('disarmed'))
    if (errorCount > 0) verdicts.push(say('inError', { count: errorCount }))
    if (haGuests.length === 0 && managed.length === 0) verdicts.push(say('unused'))
    else verdicts.push(say(counts.unknownCount > 0 ? 'countedUnknown' : 'counted', counts))

    const card: Answer = {
      title: say('title', { cluster, verdict: verdicts.join(', ') }),
      state: isBad ? 'failed' : isOdd ? 'warning' : managed.length === 0 ? 'info' : 'ok',
      fields: [
        {
          name: say('quorum'),
          value: say(quorum?.quorate ? 'has' : 'lost', { node: quorum?.node ?? shared.unknown }),
          tone: quorum?.quorate ? 'good' : 'bad',
        },
        {
          name: say('manager'),
          value: master ? say(managerState, { node: master.node, seconds }) : say('noManager'),
          tone: master ? managerTones[managerState] : 'off',
        },
        { name: say('fencing'), value: fill(armed ?? shared.unknown, { mode: fencing?.resourceMode }) },
        { name: ha.labels.nodes, value: site.nodes.map(describeNode).join('\n') },
        asDetail({
          name: ha.labels.policy,
          value: options ? (options.shutdownPolicy ?? 'conditional') : shared.unknown,
        }),
      ],
    }

    if (haGuests.length > 0) card.table = table
    else if (managed.length === 0) card.text = say('empty', { nodes: site.nodes.map(({ name }) => name).join(',') })
    return answer(card)
  },
})
