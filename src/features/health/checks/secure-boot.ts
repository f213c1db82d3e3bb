/**
 * Health check that finds VMs with Secure Boot that may be missing Microsoft's 2023 certificates.
 *
 * The 2011 certificates began to expire in June 2026. An affected VM still boots, but rejects a boot loader that is
 * only signed with the new ones. Proxmox marks an EFI disk that has all of them with `ms-cert=2023k` (see
 * `should_enroll_ms_2023_cert` in OVMF.pm).
 *
 * We don't offer a button to fix this, because BitLocker asks for its recovery key after the change unless it was
 * suspended first.
 */
import { isOn } from '../../../cluster/guests/config/grammar.ts'
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import type { Guest, GuestConfig } from '../../../proxmox/port.ts'
import { type Check, type CheckContext, defineFindingKind, finding, type Result } from '../check.ts'
import { unknownAfter } from '../unknown.ts'
import { compareVersions, parseMajorVersion } from './versions.ts'

const enrollable = defineFindingKind({
  id: 'secure-boot-old',
  severity: 'notice',
  mayBeIntended: true,
  en: {
    says: '{guest} may lack the Secure Boot certificates of 2023. It still boots, but may refuse an updated boot loader.',
    advice:
      'Suspend BitLocker first, or it asks for its recovery key. Then shut the VM down and run `qm enroll-efi-keys {vmid}` on {node}.',
    saysOfMany:
      '{count} VMs may lack the Secure Boot certificates of 2023: {names}. They still boot, but may refuse an updated boot loader. Suspend BitLocker first, or it asks for its recovery key. Then shut each down and run `qm enroll-efi-keys VMID` on its node.',
  },
  es: {
    says: 'A {guest} le pueden faltar los certificados de Secure Boot de 2023. Aún arranca, pero puede rechazar un cargador de arranque actualizado.',
    advice:
      'Suspende antes BitLocker, o pedirá su clave de recuperación. Luego apaga la VM y ejecuta `qm enroll-efi-keys {vmid}` en {node}.',
    saysOfMany:
      'A {count} VMs les pueden faltar los certificados de Secure Boot de 2023: {names}. Aún arrancan, pero pueden rechazar un cargador de arranque actualizado. Suspende antes BitLocker, o pedirá su clave de recuperación. Luego apaga cada una y ejecuta `qm enroll-efi-keys VMID` en su nodo.',
  },
})
const needsUpdate = defineFindingKind({
  id: 'secure-boot-needs-update',
  severity: 'notice',
  mayBeIntended: true,
  en: {
    says: enrollable.en.says,
    advice: 'To add them, {node} first needs Proxmox VE {version} or later.',
    saysOfMany:
      '{count} VMs may lack the Secure Boot certificates of 2023: {names}. They still boot, but may refuse an updated boot loader. To add them, their nodes first need a newer Proxmox VE.',
  },
  es: {
    says: 'A {guest} le pueden faltar los certificados de Secure Boot de 2023. Aún arranca, pero puede rechazar un cargador de arranque actualizado.',
    advice: 'Para agregarlos, {node} necesita antes Proxmox VE {version} o posterior.',
    saysOfMany:
      'A {count} VMs les pueden faltar los certificados de Secure Boot de 2023: {names}. Aún arrancan, pero pueden rechazar un cargador de arranque actualizado. Para agregarlos, sus nodos necesitan antes un Proxmox VE más nuevo.',
  },
})

export const secureBoot: Check = {
  id: 'secure-boot',
  title: { en: 'Secure Boot', es: 'Secure Boot' },
  kinds: [enrollable, needsUpdate],
  checkGuests(context, guests) {
    const outdated = guests.filter(({ config }) => mayLackCertificates(config))
    return Promise.all(outdated.map(({ guest }) => adviseByVersion(context, guest)))
  },
}

/** Checks the VM's pre-enrolled keys, which only take effect with OVMF firmware and an EFI disk of type `4m`. */
function mayLackCertificates(config: GuestConfig): boolean {
  const efiDisk = parseConfig(config).disks.find(({ kind }) => kind === 'efi')
  if (!efiDisk || config.bios !== 'ovmf') return false

  const { options } = efiDisk
  return options.efitype === '4m' && isOn(options['pre-enrolled-keys']) && options['ms-cert'] !== '2023k'
}

/**
 * Returns the first Proxmox VE release that can enroll all the certificates, for a node that runs `version`. The
 * feature came with qemu-server 8.4.6 and 9.1.5, and doesn't exist in Proxmox VE 7.
 */
const findFirstEnrollingVersion = (version: string): string => (parseMajorVersion(version) < 9 ? '8.4.18' : '9.1.7')

/** Builds the finding for a VM. Its advice depends on whether the node has to be updated first. */
async function adviseByVersion({ readNodeVersion }: CheckContext, guest: Guest): Promise<Result> {
  const { vmid, name, node } = guest
  try {
    const installed = await readNodeVersion(node)
    const version = findFirstEnrollingVersion(installed)
    const kind = compareVersions(installed, version) < 0 ? needsUpdate : enrollable
    return finding(kind, vmid, { guest: guestTitle(guest), name, vmid, node, version })
  } catch (error) {
    return unknownAfter(error, vmid)
  }
}
