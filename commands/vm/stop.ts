/**
 * The `vm stop` command, which stops a VM or container immediately, without asking its operating system to shut down.
 * `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './stop.text.ts'

export default powerCommand(guestPower, {
  action: 'stop',
  bulk: guestBulk,
  risk: 'endangers',
  // Don't wait for a shutdown or reboot, because stopping is how a user ends one that hangs.
  waitsForCommands: { allBut: ['vm shutdown', 'ct shutdown', 'vm reboot', 'ct reboot'] },
  text,
  phrases,
  examples,
})
