/**
 * The `vm reset` command, which resets a VM immediately, without asking its operating system to shut down.
 * `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './reset.text.ts'

export default powerCommand(guestPower, {
  action: 'reset',
  risk: 'endangers',
  text,
  phrases,
  examples,
})
