/**
 * The `vm disk detach` command, which detaches a disk and keeps its data. workers/guests/guest-config.ts sends the
 * change.
 *
 * If the guest owns the volume, Proxmox keeps it as an unused disk. For example, `scsi1` becomes `unused0`, which
 * `vm disk attach` can attach again. Anything else is just removed from the configuration. An API token can remove a
 * path on the node, such as a bind mount, but only root@pam can add it back, so we show the shell command for that.
 */
import { z } from 'zod'
import { sourceOf } from '../../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { planConfigChanges } from '../../../src/cluster/guests/config-change.ts'
import { dataDiskKeys, limitToKeys } from '../../../src/cluster/guests/config-permissions.ts'
import { readOwnership } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findDisk } from '../../../src/cluster/guests/disks/disks.ts'
import { guestCommandDefaults, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { shellOptions } from '../../../src/core/shell.ts'
import { arg } from '../../../src/core/values/args.ts'
import guestConfig from '../../../workers/guests/guest-config.ts'
import { examples, phrases, text } from './detach.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  risk: 'endangers',
  workers: [limitToKeys(guestConfig, [...dataDiskKeys, 'efidisk', 'tpmstate'])],
  args: z.object({ guest: arg.guest(), disk: arg.device() }),
  positionals: ['guest', 'disk'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, state, tool } = facts
    const { vmid } = guest
    const { isProtected, bootOrder } = parseConfig(config)

    const drive = findDisk(facts, args.disk)
    const { key, kind } = drive
    if (key === 'rootfs') throw userError('is-root-disk', { vmid })
    if (kind === 'unused' || kind === 'cloud-init') throw userError('not-detachable', { vmid, disk: key })
    if (isProtected) throw new UserError('guest-protected', { vmid })

    // A drive has either a `volid` (a volume on a storage) or a `path` on the node.
    const becomesUnused = 'volid' in drive && (await readOwnership(context, guest, drive)) === 'own'
    const warnings: string[] = []
    if (kind === 'efi' || kind === 'tpm') warnings.push(translate('firmware'))
    else if (state.status !== 'stopped') warnings.push(translate('inUse'))
    if (bootOrder.includes(key)) warnings.push(translate('boots'))
    if ('path' in drive) {
      const attachAgainLine = `${tool} set ${vmid} ${shellOptions({ [key]: config[key] })}`
      warnings.push(translate('rootOnly', { line: attachAgainLine }))
    }

    return planConfigChanges(context, facts, guestConfig, {
      values: { disk: key },
      changes: [{ key, label: key, before: sourceOf(drive), after: translate(becomesUnused ? 'unused' : 'removed') }],
      warnings,
    })
  },
})
