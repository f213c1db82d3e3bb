/** The texts, phrases and examples of `backup verify`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { roomErrors } from '../../src/features/restore-tests/room.ts'

export const text = defineTexts({
  en: {
    summary: 'Test a backup: restore it without network, boot it, delete the copy',
    act: 'Test a backup',
    aliases: [],
    args: {
      guest: 'Name or VMID; for a deleted guest its VMID',
      backup: 'As in the list of backups. Default: the newest',
      node: 'Default: the node of the original',
      storage: 'For its disks. Default: that of the original',
      timeout: 'Seconds to wait for the guest agent',
      root: 'Use root@pam if the backup has bind mounts or devices',
      day: 'The newest backup of that day: yesterday, monday, 3d or 2026-12-24',
      anyway: 'true: restore it even if its disks at full size would not fit',
    },
    strings: {
      title: 'Verify the backup of {guest}',
      running: 'Verifying the backup of {guest}',
      spaceIgnored: 'Free space is not checked. If the copy fills its storage, the guests on it freeze.',
      click: 'Restore the backup with a new VMID, disconnect its network cards, start it, then stop and remove it',
    },
    errors: roomErrors.en,
  },
  es: {
    summary: 'Probar un respaldo: restaurarlo sin red, arrancarlo y eliminar la copia',
    act: 'Probar un respaldo',
    aliases: ['verificar'],
    args: {
      guest: 'Nombre o VMID; de un guest eliminado, su VMID',
      backup: 'Como en la lista de respaldos. Por defecto: el más reciente',
      node: 'Por defecto: el nodo del original',
      storage: 'Para sus discos. Por defecto: el del original',
      timeout: 'Segundos que se espera al guest agent',
      root: 'Usar root@pam si el respaldo tiene bind mounts o dispositivos',
      day: 'El respaldo más reciente de ese día: ayer, lunes, 3d o 2026-12-24',
      anyway: 'true: restaurar aunque sus discos a tamaño completo no quepan',
    },
    strings: {
      title: 'Verificar el respaldo de {guest}',
      running: 'Verificando el respaldo de {guest}',
      spaceIgnored:
        'No se comprueba el espacio libre. Si la copia llena su almacenamiento, se congelan los guests que lo usan.',
      click:
        'Restaura el respaldo con otro VMID, desconecta sus tarjetas de red, inícialo, y luego detenlo y elimínalo',
    },
    errors: roomErrors.es,
  },
})

export const phrases: Phrases = {
  en: ['(test|verify) the (backup|backups|restore) {guest}', 'test that the backup of {guest} boots'],
  es: ['probar el respaldo de {guest}'],
}

export const examples: Example[] = [
  { input: 'backup verify app1', plans: 'backup-verify' },
  { input: 'backup verify web1', refuses: 'no-backup' },
]
