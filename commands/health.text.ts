/** The texts, phrases and examples of `health`. */

import type { Example, Phrases } from '../src/core/command.ts'
import { defineTexts } from '../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'What needs attention and how to fix it: backups, storage, disks, HA, updates',
    act: 'Check the health',
    aliases: [],
    args: { check: 'Show only this check' },
  },
  es: {
    summary: 'Qué necesita atención y cómo corregirlo: respaldos, espacio, discos, HA, actualizaciones',
    act: 'Revisar la salud',
    aliases: ['salud'],
    args: { check: 'Mostrar solo esta comprobación' },
  },
})

export const phrases: Phrases = {
  en: [
    'health (|report|check)',
    'is the cluster healthy',
    'any (problems|errors)',
    'something is wrong',
    'anything I should worry about',
    'what needs (attention|fixing)',
    ['(disk|smart) (health|errors|problem)', 'check:disks'],
    ['smartctl', 'check:disks'],
    ['(filesystem|filesystems|file system|file systems) (|full|usage)', 'check:filesystems'],
    ['(which|any) (vms|containers) (are running out of|are low on|have no) (|disk) space', 'check:filesystems'],
    ['(which|any) (vms|containers) (have a|with a) full disk', 'check:filesystems'],
    ['disk (space|usage) inside the (vms|containers)', 'check:filesystems'],
    ['(disk|disk full|space) inside', 'check:filesystems'],
    ['(zfs|zpool)', 'check:zfs'],
    ['(certificates|certificate expiry)', 'check:certificates'],
    ['(backup|backups) (failed|problem|missing)', 'check:backups'],
    ['(vms without|which vms have no) (backup|backups)', 'check:backups'],
    ['(|forgotten) snapshots', 'check:snapshots'],
    ['unused disks', 'check:unused-disks'],
    ['replication', 'check:replication'],
    ['locks', 'check:locks'],
    ['(which nodes need a|pending) reboot', 'check:reboots'],
    ['repositories', 'check:repositories'],
    ['(disks without|which disks have no) (backup|backups)', 'check:backup-disks'],
    ['secure boot (|certificates)', 'check:secure-boot'],
    ['(end of life|end of support)', 'check:versions'],
    ['pvescheduler', 'check:services'],
    ['clock (skew|drift)', 'check:clocks'],
  ],
  es: [
    'hay algún problema',
    ['falló el respaldo', 'check:backups'],
    ['discos sin respaldo', 'check:backup-disks'],
    ['arranque seguro', 'check:secure-boot'],
    ['fin del soporte', 'check:versions'],
    ['relojes desfasados', 'check:clocks'],
    ['(sistema|sistemas) de archivos (|llenos)', 'check:filesystems'],
    ['se está llenando el disco de (alguna vm|algún contenedor)', 'check:filesystems'],
    ['qué (vms|contenedores) (se están quedando sin espacio|tienen el disco lleno)', 'check:filesystems'],
  ],
}

export const examples: Example[] = [
  { input: 'health', answers: true },
  { input: 'health backups', answers: true },
]
