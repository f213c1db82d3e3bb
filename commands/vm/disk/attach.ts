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

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['conectar'] },
  workers: [limitToKeys(guestConfig, [...dataDiskKeys, 'boot'])],
  args: z.object({
    guest: arg.guest(),
    disk: arg.device().optional(),
    bus: arg.choice(diskBuses).optional(),
    path: arg.text({ longest: 255 }).optional(),
  }),
  positionals: ['guest', 'disk'],
  text: {
    en: {
      summary: 'Attach an unused disk',
      act: 'Attach a disk',
      args: {
        guest: 'Name or VMID',
        disk: 'Such as unused0',
        bus: 'Default: that of its boot disk',
        path: 'Mount point in a container',
      },
      strings: {
        title: 'Attach disk {disk} to {guest}',
        running: 'Attaching disk {disk} to {guest}',
        click: 'Under "Hardware" or "Resources" select the unused disk, then "Edit" and "Add"',
        boot: 'Boot order',
        options: 'Options that the disk had before, such as discard, are not restored.',
      },
    },
    es: {
      summary: 'Conectar un disco sin usar',
      act: 'Conectar un disco',
      args: {
        guest: 'Nombre o VMID',
        disk: 'Como unused0',
        bus: 'Por defecto: el de su disco de arranque',
        path: 'Punto de montaje en un contenedor',
      },
      strings: {
        title: 'Conectar el disco {disk} a {guest}',
        running: 'Conectando el disco {disk} a {guest}',
        click: 'En «Hardware» o «Resources» selecciona el disco sin usar, luego «Edit» y «Add»',
        boot: 'Orden de arranque',
        options: 'No se restauran las opciones que el disco tenía antes, como discard.',
      },
    },
  },
  examples: [
    { input: 'vm disk attach db1 unused0', plans: 'guest-config' },
    { input: 'vm disk attach web1', refuses: 'no-unused-disk' },
  ],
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
