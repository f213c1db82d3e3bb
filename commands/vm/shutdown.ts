/**
 * The `vm shutdown` command, which asks the operating system of a VM or container to shut down. `powerCommand` holds
 * the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import { arg } from '../../src/core/values/args.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'
import { examples, phrases, text } from './shutdown.text.ts'

export default powerCommand(guestPower, {
  action: 'shutdown',
  bulk: guestBulk,
  risk: 'endangers',
  args: { timeout: arg.seconds({ min: 5, max: 3600 }).prefault('60'), force: arg.boolean().prefault('false') },
  text,
  phrases,
  examples,
})
