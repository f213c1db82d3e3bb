/**
 * The `node reboot` command, which reboots a node and waits until it is back in the cluster. It shares its planning
 * code, `nodePowerCommand`, with `node shutdown`.
 *
 * Proxmox doesn't start a task for a reboot. So workers/nodes/node-power.ts polls another member, if there is one,
 * until the node is back with a later boot time.
 */
import { nodePowerCommand } from '../../src/cluster/nodes/node-power-command.ts'
import nodePower from '../../workers/nodes/node-power.ts'
import { examples, phrases, text } from './reboot.text.ts'

export default nodePowerCommand(nodePower, 'reboot', {
  text,
  phrases,
  examples,
})
