/**
 * Health check: finds stopped services of a node whose absence nobody notices until they are needed.
 *
 * Without `pvescheduler` no backup job or replication starts, and nothing fails either. The two services of HA count
 * only while HA manages a guest. All others are left alone, since many are rightly off on a sound node.
 */
import { bootLimitMs } from '../../../core/evidence/node-boot.ts'
import { quote } from '../../../core/observed.ts'
import { type Check, defineFindingKind, finding, type Result } from '../check.ts'
import { unknown } from '../unknown.ts'
import { deadLrm } from './ha.ts'

const en = { advice: 'On the node: `systemctl start {service}`' } as const
const es = { advice: 'En el nodo: `systemctl start {service}`' } as const
const scheduler = defineFindingKind({
  id: 'scheduler-stopped',
  severity: 'warning',
  en: { ...en, says: '{service} is not running on {node}, so no backup job or replication starts there.' },
  es: {
    ...es,
    says: '{service} no está en ejecución en {node}, así que allí no inicia ningún respaldo programado ni replicación.',
  },
})
const lrm = defineFindingKind({
  id: 'ha-lrm-stopped',
  severity: 'warning',
  isCoveredBy: [deadLrm],
  en: { ...en, says: '{service} is not running on {node}, so HA starts no guest there.' },
  es: { ...es, says: '{service} no está en ejecución en {node}, así que HA no inicia ningún guest allí.' },
})
const crm = defineFindingKind({
  id: 'ha-crm-stopped',
  severity: 'warning',
  en: { ...en, says: '{service} is not running on {node}, so that node cannot become the HA manager.' },
  es: { ...es, says: '{service} no está en ejecución en {node}, así que ese nodo no puede ser el gestor de HA.' },
})

const kindByService = { pvescheduler: scheduler, 'pve-ha-lrm': lrm, 'pve-ha-crm': crm }
type Service = keyof typeof kindByService

/** After a boot, systemd starts pvescheduler only when all guests with `onboot` have started. */
const bootSeconds = bootLimitMs / 1000

export const services: Check = {
  id: 'services',
  title: { en: 'Services', es: 'Servicios' },
  kinds: Object.values(kindByService),
  isSlow: true,
  async checkNode({ proxmox, resources }, node) {
    const usesHa = resources.guests.some(({ haState }) => haState !== undefined && haState !== 'ignored')
    const needed: Service[] = usesHa ? ['pvescheduler', 'pve-ha-lrm', 'pve-ha-crm'] : ['pvescheduler']
    const isBooting = resources.nodes.some(({ name, uptime }) => name === node && uptime < bootSeconds)
    const states = await proxmox.serviceStates(node)

    return needed.flatMap((service): Result[] => {
      const state = states.find(({ name }) => name === service)?.state ?? 'unknown'
      if (state === 'running' || state.startsWith('reload')) return []
      if (isBooting && state !== 'failed') return [unknown('booting', node, service)]

      const isStopped = state === 'dead' || state === 'failed'
      if (!isStopped) return [unknown('unfamiliar', node, quote(`${service}: ${state}`))]
      return [finding(kindByService[service], node, { node, service })]
    })
  },
}
