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

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['quitar'] },
  role: 'admin',
  risk: 'endangers',
  args: z.object({ guest: arg.guest(), device: arg.device() }),
  positionals: ['guest', 'device'],
  text: {
    en: {
      summary: 'Remove a passed-through device',
      act: 'Remove a device',
      args: { guest: 'Name or VMID', device: 'Such as hostpci0 or usb0' },
      strings: {
        title: 'Remove {key} from {guest}',
        running: 'Removing {key} from {guest}',
        click: 'As root@pam, under "Hardware" select {key}, then "Remove"',
      },
      errors: { 'unknown-device': { says: 'The guest has no passed-through device {key}.', hint: 'vm show {vmid}' } },
    },
    es: {
      summary: 'Quitar un dispositivo con passthrough',
      act: 'Quitar un dispositivo',
      args: { guest: 'Nombre o VMID', device: 'Como hostpci0 o usb0' },
      strings: {
        title: 'Quitar {key} de {guest}',
        running: 'Quitando {key} de {guest}',
        click: 'Como root@pam, en «Hardware» selecciona {key}, luego «Remove»',
      },
      errors: {
        'unknown-device': 'El guest no tiene un dispositivo {key} con passthrough.',
      },
    },
  },
  examples: [
    { input: 'vm device remove app1 serial0', plans: 'guest-unset' },
    { input: 'vm device remove web1 scsi0', refuses: 'unknown-device' },
  ],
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
