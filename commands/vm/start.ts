/**
 * The `vm start` command, which starts a VM or container. If the guest is under HA, then HA starts it and chooses its
 * node. `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './start.text.ts'

export default powerCommand(guestPower, {
  action: 'start',
  bulk: guestBulk,
  risk: 'changes',
  text,
  phrases,
  examples,
})
