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

export default defineCommand({
  ...guestCommandDefaults,
  aliases: { es: ['desconectar'] },
  risk: 'endangers',
  workers: [limitToKeys(guestConfig, [...dataDiskKeys, 'efidisk', 'tpmstate'])],
  args: z.object({ guest: arg.guest(), disk: arg.device() }),
  positionals: ['guest', 'disk'],
  text: {
    en: {
      summary: 'Detach a disk and keep its data',
      act: 'Detach a disk',
      args: { guest: 'Name or VMID', disk: 'Such as scsi1' },
      strings: {
        title: 'Detach disk {disk} of {guest}',
        running: 'Detaching disk {disk} of {guest}',
        click: 'Under "Hardware" or "Resources" select {disk}, then "Detach"',
        unused: 'unused disk, its data is kept',
        removed: 'removed from the configuration, its data is kept',
        rootOnly: 'Only root@pam can add it again, in a shell of the node: `{line}`',
        firmware: 'Without its UEFI variables or its TPM, the system may not boot or may ask for a recovery key.',
        inUse: 'Unmount it in the guest first, or its files can be damaged.',
        boots: 'The VM boots from this disk.',
      },
      errors: {
        'not-detachable': {
          says: '{disk} is an unused disk or a cloud-init drive, so there is no disk to detach.',
          hint: 'vm show {vmid}',
        },
        'is-root-disk': { says: 'A container cannot be without its root disk.', hint: 'ct show {vmid}' },
      },
    },
    es: {
      summary: 'Desconectar un disco y conservar sus datos',
      act: 'Desconectar un disco',
      args: { guest: 'Nombre o VMID', disk: 'Como scsi1' },
      strings: {
        title: 'Desconectar el disco {disk} de {guest}',
        running: 'Desconectando el disco {disk} de {guest}',
        click: 'En «Hardware» o «Resources» selecciona {disk}, luego «Detach»',
        unused: 'disco sin usar, sus datos se conservan',
        removed: 'se quita de la configuración, sus datos se conservan',
        rootOnly: 'Solo root@pam puede volver a agregarlo, en una shell del nodo: `{line}`',
        firmware: 'Sin sus variables UEFI o su TPM, el sistema puede no arrancar o pedir una clave de recuperación.',
        inUse: 'Desmóntalo primero en el guest, o sus archivos pueden dañarse.',
        boots: 'La VM arranca desde este disco.',
      },
      errors: {
        'not-detachable': '{disk} es un disco sin usar o una unidad de cloud-init: no hay un disco que desconectar.',
        'is-root-disk': 'Un contenedor no puede quedar sin su disco raíz.',
      },
    },
  },
  phrases: {
    en: ['detach (the disk of|{device}) {guest}'],
    es: ['desconectar el disco de {guest}'],
  },
  examples: [
    { input: 'vm disk detach db1 scsi0', plans: 'guest-config' },
    { input: 'vm disk detach db1 scsi7', refuses: 'which-disk' },
    { input: 'ct disk detach dns1 rootfs', refuses: 'is-root-disk' },
  ],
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
