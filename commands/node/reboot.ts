/**
 * Reboots a node, and waits until it is back in the cluster.
 *
 * Proxmox starts no task for a reboot, so workers/nodes/node-power.ts asks another member, if there is one, until the
 * node is back with a later boot time.
 */
import { nodePowerCommand } from '../../src/cluster/nodes/node-power-command.ts'
import nodePower from '../../workers/nodes/node-power.ts'

export default nodePowerCommand(nodePower, 'reboot', {
  aliases: { es: ['reiniciar'] },
  summary: {
    en: 'Reboot a node; shows first what happens to its guests',
    es: 'Reiniciar un nodo; muestra antes qué pasará con sus guests',
  },
  phrases: {
    en: ['reboot {node}', 'reboot a node'],
    es: ['reiniciar {node}'],
  },
})
