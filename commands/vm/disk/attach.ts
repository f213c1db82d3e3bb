/**
 * The `vm disk attach` command, which reattaches an unused disk, as a drive for a VM or as a mount point for a
 * container. workers/guests/guest-config.ts sends the change.
 *
 * Proxmox keeps a detached volume in the guest's configuration under a key such as `unused0`, and removes that key when
 * the volume is assigned to a drive. The drive's previous options aren't stored anywhere, so they are lost.
 */
import { z } from 'zod'
import { printOptions } from '../../../src/cluster/guests/config/grammar.ts'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { type ConfigChange, planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { dataDiskKeys, limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { chooseDiskSlot, diskBuses } from '../../../src/cluster/guests/disks/disk-slot.ts'
import { findUnusedDisk } from '../../../src/cluster/guests/disks/disks.ts'
import type { GuestFacts } from '../../../src/cluster/guests/guest.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { readFailoverRisk } from '../../../src/cluster/ha/failover/config-risk.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, text } from './attach.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  workers: [limitToKeys(guestConfig, [...dataDiskKeys, 'boot'])],
  args: z.object({
    guest: arg.guest(),
    disk: arg.device().optional(),
    bus: arg.choice(diskBuses).optional(),
    path: arg.text({ longest: 255 }).optional(),
  }),
  positionals: ['guest', 'disk'],
  text,
  examples,
  async plan(context) {
    const { args, translate } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const disk = findUnusedDisk(facts, args.disk)
    const { key, options } = chooseDiskSlot(facts, args)
    // The empty key is the leading value without a name, such as `local-lvm:vm-100-disk-1`.
    const value = printOptions({ '': disk.volid, ...options })
    const after = [disk.volid, options.mp].filter(Boolean).join(', ')
    // Ask for a confirmation if the disk would stop HA from starting the guest on other nodes.
    const { warnings = [], risk } = await readFailoverRisk(context, facts, { [key]: value })
    return planConfigChanges(context, facts, guestConfig, {
      values: { disk: disk.key },
      defaults: { disk: disk.key },
      changes: [
        { key, value, isNewDevice: true, label: key, before: '-', after },
        ...bootChanges(facts, key, translate('boot')),
      ],
      warnings: [...warnings, translate('options')],
      risk,
    })
  },
})

/**
 * Returns the change that puts this disk first in the boot order, if the VM has no other disk to boot from. This is
 * needed because detaching a disk also removes it from the boot order.
 */
function bootChanges({ guest, config }: GuestFacts, key: string, label: string): ConfigChange[] {
  const { bootOrder, disks, hostPaths } = parseConfig(config)
  const attached = [...disks.filter(({ kind }) => kind === 'disk'), ...hostPaths]
  // If no boot order is set, Proxmox tries the disks automatically.
  const hasBootDisk = attached.some((disk) => bootOrder.length === 0 || bootOrder.includes(disk.key))
  if (guest.kind === 'lxc' || hasBootDisk) return []
  const order = [key, ...bootOrder]
  return [
    {
      key: 'boot',
      value: `order=${order.join(';')}`,
      label,
      before: bootOrder.join(', ') || '-',
      after: order.join(', '),
    },
  ]
}
