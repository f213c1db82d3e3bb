/**
 * Health check that finds stopped services on a node that nobody would miss until they are needed.
 *
 * For example, without `pvescheduler` no backup job or replication starts, so none fails either. We also check the two
 * HA services, but only if HA manages a guest. We ignore all other services, since many are normally off on a healthy
 * node.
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

/**
 * How long after a boot a service may still be waiting to start. systemd only starts `pvescheduler` once all guests
 * with `onboot` have started.
 */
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
      // These are systemd's states. `dead` means stopped, and any that we don't handle is reported as unknown.
      if (state === 'running' || state.startsWith('reload')) return []
      if (isBooting && state !== 'failed') return [unknown('booting', node, service)]

      const isStopped = state === 'dead' || state === 'failed'
      if (!isStopped) return [unknown('unfamiliar', node, quote(`${service}: ${state}`))]
      return [finding(kindByService[service], node, { node, service })]
    })
  },
}
