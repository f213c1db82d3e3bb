/**
 * The `node shutdown` command, which shuts a node down as its power button would. `node wake` powers it on again. The
 * planning code, `nodePowerCommand`, is shared with `node reboot`.
 */
import { nodePowerCommand } from '../../src/cluster/nodes/node-power-command.ts'
import nodePower from '../../workers/nodes/node-power.ts'
import { examples, phrases, text } from './shutdown.text.ts'

export default nodePowerCommand(nodePower, 'shutdown', {
  text,
  phrases,
  examples,
})
