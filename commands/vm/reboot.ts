/**
 * The `vm reboot` command, which shuts down a VM or container and starts it again on the same node. This also applies
 * its pending configuration changes. `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import { arg } from '../../src/core/values/args.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './reboot.text.ts'

export default powerCommand(guestPower, {
  action: 'reboot',
  bulk: guestBulk,
  risk: 'endangers',
  args: { timeout: arg.seconds({ min: 5, max: 3600 }).prefault('60') },
  text,
  phrases,
  examples,
})
