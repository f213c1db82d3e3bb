/**
 * The `vm disk add` command, which adds an empty disk to a VM, on the same bus as its boot disk, or a mount point to a
 * container. workers/guests/guest-config.ts sends the change.
 *
 * Proxmox creates the volume when a drive is set to `STORAGE:SIZE`, such as `scsi1: local-lvm:50`. On a file storage it
 * would default to the raw format, which doesn't support snapshots, so we request qcow2. If the disk would stop HA from
 * starting the guest on other nodes, we ask for a confirmation.
 */
import { z } from 'zod'
import { printOptions } from '../../../src/cluster/guests/config/grammar.ts'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { dataDiskKeys, limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { chooseStorage } from '../../../src/cluster/guests/create/choose-storage.ts'
import { roundDiskSize } from '../../../src/cluster/guests/create/rounded-size.ts'
import { chooseDiskSlot } from '../../../src/cluster/guests/disks/disk-slot.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { readFailoverRisk } from '../../../src/cluster/ha/failover/config-risk.ts'
import { prefersQcow2 } from '../../../src/cluster/storage/storage-features.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { arg, formatSize, GiB } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './add.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  // `guest-config` can change any configuration key, but this command only needs the privileges for data disks.
  workers: [limitToKeys(guestConfig, dataDiskKeys)],
  args: z.object({
    guest: arg.guest(),
    size: arg.disk(),
    storage: arg.storage('images', 'rootdir').optional(),
    path: arg.text({ longest: 255 }).optional(),
  }),
  positionals: ['guest', 'size'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, signal } = context
    const facts = await readUnlockedGuest(context, args.guest)

    const { kind, node } = facts.guest
    const { systemDisk } = parseConfig(facts.config)
    const storage = chooseStorage(facts.storages, node, {
      kind,
      storage: args.storage ?? args.size.storage ?? systemDisk?.storage,
      disk: args.size,
    })

    // Find a free key such as `scsi1`. For a container it is `mp0` or similar, and `options.mp` is the mount path.
    const { key, options } = chooseDiskSlot(facts, args)
    const { sizeGiB, warnings: roundingWarnings } = roundDiskSize(args.size.bytes, context.strings)
    const { version } = await proxmox.capabilities({ signal })
    if (kind === 'qemu' && prefersQcow2(key, storage.type, version)) options.format = 'qcow2'

    // The empty key is the leading value without a name, such as `local-lvm:50`.
    const value = printOptions({ '': `${storage.storage}:${sizeGiB}`, ...options })
    const after = [storage.storage, formatSize(sizeGiB * GiB), options.mp].filter(Boolean).join(', ')
    const { warnings = [], risk } = await readFailoverRisk(context, facts, { [key]: value })
    return planConfigChanges(context, facts, guestConfig, {
      changes: [{ key, value, isNewDevice: true, label: key, before: '-', after }],
      defaults: { storage: storage.storage },
      warnings: [...roundingWarnings, ...warnings],
      risk,
    })
  },
})
