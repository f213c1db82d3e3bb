/**
 * The `vm device remove` command, which removes a passed-through PCI, USB or serial device from a guest.
 *
 * Only root@pam may remove a device that is passed through directly. Removing a mapped device needs the `Mapping.Use`
 * privilege, which Quorum's role doesn't have. So workers/guests/guest-unset.ts logs in as root in both cases.
 */
import { z } from 'zod'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../../src/cluster/guests/guest-job.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestUnset from '../../../workers/guests/guest-unset.ts'
import { examples, text } from './remove.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  role: 'admin',
  risk: 'endangers',
  workers: [guestUnset],
  args: z.object({ guest: arg.guest(), device: arg.device() }),
  positionals: ['guest', 'device'],
  text,
  examples,
  async plan(context) {
    const facts = await readUnlockedGuest(context, context.args.guest)
    const { guest, config, tool } = facts
    const key = context.args.device
    if (!parseConfig(config).devices.some((device) => device.key === key))
      throw context.userError('unknown-device', { key, vmid: guest.vmid })
    return planGuestJob(context, facts, guestUnset.job({ ...toGuestId(guest), key, digest: config.digest }), {
      values: { key },
      fields: [{ name: key, value: `${config[key]} → -` }],
      shell: `${tool} set ${guest.vmid} --delete ${key}`,
    })
  },
})
