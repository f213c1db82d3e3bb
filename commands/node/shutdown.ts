/**
 * The `node shutdown` command, which shuts a node down as its power button would. `node wake` powers it on again. The
 * planning code, `nodePowerCommand`, is shared with `node reboot`.
 */
import { nodePowerCommand } from '../../src/cluster/nodes/node-power-command.ts'
import nodePower from '../../workers/nodes/node-power.ts'

export default nodePowerCommand(nodePower, 'shutdown', {
  aliases: { es: ['apagar'] },
  summary: {
    en: 'Shut down a node; shows first what happens to its guests',
    es: 'Apagar un nodo; muestra antes qué pasará con sus guests',
  },
  act: { en: 'Shut down [a node]', es: 'Apagar [un nodo]' },
  phrases: {
    en: ['(shut down|stop) {node}', '{node} off', '(shut down|stop) a node'],
    es: ['apagar {node}'],
  },
})
