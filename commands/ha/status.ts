import { z } from 'zod'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readFromNodes } from '../../src/core/find.ts'
import { fill } from '../../src/core/language.ts'
import { reads } from '../../src/core/needs.ts'
import { disarmedState, numberOf, readHa } from '../../src/guests/ha-state.ts'
import { affinitiesOf, nodeAffinityOf } from '../../src/ha/affinity.ts'
import { masterSilence, silentAfterSeconds } from '../../src/ha/why-facts.ts'

/** States of guests that somebody should look at. */
const troubled = ['error', 'fence', 'recovery', 'freeze', 'not found', 'clearing error flag']

/** States that say what a node is doing, which is unknown while it is offline. */
const needsNode = ['started', 'starting', 'stopping', 'request_stop', 'migrate', 'relocate']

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
        title: 'HA of {cluster}',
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
        title: 'HA de {cluster}',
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
  examples: [{ say: 'ha status', answers: true }],
  async plan({ proxmox, cluster, say, services, asker, signal }) {
    const { ha, labels, nodeStates, guestStates, say: shared } = services.words[asker.language]
    const site = await readHa(proxmox, signal)
    const options = await proxmox.clusterOptions({ signal }).catch(() => undefined)
    const { entries, manager, managed, guests } = site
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
    const describeState = (guest: number, node: string, state: string): string => {
      const status = current.get(guest)?.status
      if (offline.includes(node) && needsNode.includes(state)) return say('unreachable', { node })
      if (state !== 'started' || status === 'running')
        return fill((ha.states as Record<string, string>)[state] ?? state, { guest })
      return status === undefined ? say('unreachable', { node }) : say('differs', { status: guestStates[status] })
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
    const describeGuest = ({ sid = '', node, state = '', requestState = '' }: (typeof entries)[number]) => {
      const guest = numberOf(sid)
      const name = guests.find(({ vmid }) => vmid === guest)?.name
      return [
        name ? `${name} (${sid})` : sid,
        node,
        describeState(guest, node, state),
        (ha.wanted as Record<string, string>)[requestState] ?? requestState,
        nodeAffinityOf(affinities, sid)?.name ?? '',
      ]
    }
    const columns = [say('guest'), labels.node, labels.status, ha.labels.wanted, ha.labels.prefers]
    return answer({
      title: say('title', { cluster }),
      state: isBad ? 'failed' : isOdd ? 'warning' : managed.length === 0 ? 'info' : 'ok',
      fields: [
        {
          name: say('quorum'),
          value: say(quorum?.quorate ? 'has' : 'lost', { node: quorum?.node ?? shared.unknown }),
        },
        { name: say('manager'), value: master ? say(managerState, { node: master.node, seconds }) : say('noManager') },
        { name: say('fencing'), value: fill(armed ?? shared.unknown, { mode: fencing?.resourceMode }) },
        { name: ha.labels.nodes, value: site.nodes.map(describeNode).join('\n') },
        { name: ha.labels.policy, value: options ? (options.shutdownPolicy ?? 'conditional') : shared.unknown },
      ],
      ...(haGuests.length > 0 ? { table: { columns, rows: haGuests.map(describeGuest) } } : {}),
      ...(haGuests.length === 0 && managed.length === 0
        ? { text: say('empty', { nodes: site.nodes.map(({ name }) => name).join(',') }) }
        : {}),
    })
  },
})
