/**
 * The `vm suspend` command, which pauses a VM. Its memory stays allocated on the node. `powerCommand` holds the logic
 * shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './suspend.text.ts'

export default powerCommand(guestPower, {
  action: 'suspend',
  risk: 'endangers',
  text,
  phrases,
  examples,
})
