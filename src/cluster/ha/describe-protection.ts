/**
 * Describes faults in high availability (HA) that Proxmox's list of guest states doesn't reveal. Used in the status
 * messages for a cluster or node.
 *
 * HA needs one manager in the cluster (pve-ha-crm) to decide on a recovery, and a service on each node (pve-ha-lrm) to
 * carry it out. If either is dead, Proxmox still lists the guests as `started`, even though nothing would restart them.
 */
import { type HaGap, type HaVerdict, hasGap, listDeadLrmNodes } from '../../core/evidence/ha-protection.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { describeReason, type Reason } from '../../core/observed.ts'

export interface HaFault {
  /** A short phrase for use in a title, such as "HA has no manager". */
  summary: string
  text: string
}

const texts = defineTexts({
  en: {
    'no-manager': {
      summary: 'HA has no manager',
      text: 'Without a manager, HA recovers nothing. If that lasts over a minute, check the services pve-ha-crm and watchdog-mux on the nodes.',
    },
    'dead-lrm': {
      summary: 'HA starts nothing on {nodes}',
      text: 'The service pve-ha-lrm does not work on {nodes}, so HA starts nothing there.',
    },
    frozen: { summary: '{count} guests in HA state "freeze"', text: 'HA recovers no guest in the state "freeze".' },
    'not-found': { summary: '{count} guests of HA not found', text: 'HA manages a guest that no longer exists.' },
    clock: {
      summary: 'wrong clock on {node}',
      ahead: 'The clock of {node} is {seconds} s ahead. HA works all the same. To correct it: `node sync-time {node}`',
      behind:
        'The clock of {node} is {seconds} s behind. HA works all the same. To correct it: `node sync-time {node}`',
    },
    unknown: { summary: 'state of HA unknown', text: 'Whether HA protects its guests is unknown: {reason}' },
  },
  es: {
    'no-manager': {
      summary: 'HA no tiene gestor',
      text: 'Sin gestor, HA no recupera nada. Si dura más de un minuto, revisa los servicios pve-ha-crm y watchdog-mux en los nodos.',
    },
    'dead-lrm': {
      summary: 'HA no inicia nada en {nodes}',
      text: 'El servicio pve-ha-lrm no funciona en {nodes}, así que HA no inicia nada ahí.',
    },
    frozen: {
      summary: '{count} guests en el estado de HA «freeze»',
      text: 'HA no recupera ningún guest en el estado «freeze».',
    },
    'not-found': { summary: 'HA no encuentra {count} guests', text: 'HA administra un guest que ya no existe.' },
    clock: {
      summary: 'reloj incorrecto en {node}',
      ahead:
        'El reloj de {node} está {seconds} s adelantado. HA funciona igual. Para corregirlo: `node sync-time {node}`',
      behind:
        'El reloj de {node} está {seconds} s atrasado. HA funciona igual. Para corregirlo: `node sync-time {node}`',
    },
    unknown: { summary: 'estado de HA desconocido', text: 'No se sabe si HA protege a sus guests: {reason}' },
  },
})

/** Returns the HA IDs of the guests that HA can't start or recover for this reason (`gap`), such as `no-quorum`. */
export const listGuestsWithGap = ({ guests }: HaVerdict, gap: HaGap): string[] =>
  [...guests].filter(([, protection]) => hasGap(protection, gap)).map(([sid]) => sid)

/** Returns why the state of a guest, the manager or a node's service is unknown, or `undefined` if all are known. */
export const findUnknownReason = ({ guests, manager, lrms }: HaVerdict): Reason | undefined =>
  [...guests.values(), manager, ...lrms.values()].find((part) => part.verdict === 'unknown')?.reason

export function listHaFaults(ha: HaVerdict, language: Language): HaFault[] {
  // Without quorum, the node that we asked only has stale timestamps, so we can't tell which services are dead.
  if (listGuestsWithGap(ha, 'no-quorum').length > 0) return []

  const faults: HaFault[] = []
  const faultTexts = texts[language]

  if (ha.manager.verdict === 'missing') faults.push({ ...faultTexts['no-manager'] })

  const deadNodes = listDeadLrmNodes(ha)
  if (deadNodes.length > 0) {
    const { summary, text } = faultTexts['dead-lrm']
    const values = { nodes: deadNodes.join(', ') }
    faults.push({ summary: interpolate(summary, values), text: interpolate(text, values) })
  }

  const reason = findUnknownReason(ha)
  if (reason) {
    const { summary, text } = faultTexts.unknown
    faults.push({ summary, text: interpolate(text, { reason: describeReason(reason, language) }) })
  }

  for (const gap of ['frozen', 'not-found'] as const) {
    const { summary, text } = faultTexts[gap]
    const count = listGuestsWithGap(ha, gap).length
    if (count > 0) faults.push({ summary: interpolate(summary, { count }), text })
  }
  return [...faults, ...listWrongClocks(ha, language)]
}

/** Names the clocks that make Proxmox's own interface show a working HA service as dead or drifting. */
export function listWrongClocks({ clockOffsets }: HaVerdict, language: Language): HaFault[] {
  const { summary, ahead, behind } = texts[language].clock
  return [...clockOffsets].map(([node, offset]) => ({
    summary: interpolate(summary, { node }),
    text: interpolate(offset > 0 ? ahead : behind, { node, seconds: Math.abs(offset) }),
  }))
}
