import type { Language, Same } from '../../core/language.ts'

const en = {
  health: { ok: 'healthy', warning: 'needs attention', failed: 'critical' },
  redundancy: {
    whole: 'Redundancy is whole: all data has all of its copies.',
    degraded: 'Data is degraded: copies are missing.',
    unavailable: 'Some data is unavailable: too many copies are missing.',
    unknown: 'Redundancy is unknown: Ceph has no current figures.',
  },
  recovering: 'Recovery: {percent} % of the copies are in place, about {time} left at {speed}/s.',
  recoveringSlowly: 'Recovery: {percent} % of the copies are in place. The time left is unknown.',
  notRecovering: '{percent} % of the copies are in place. Nothing is being copied now.',
  silent: {
    cause:
      'Ceph does not answer: its monitors have no quorum, or are holding an election. Without quorum, guests with disks on Ceph hang.',
    next: 'Try again in 15 seconds. If it stays, power on the nodes that are off, and start their monitors in Proxmox: node → Ceph → Monitor.',
  },
  unreadable: {
    cause: 'The state of Ceph is unknown: it could not be read.',
    next: 'Check the connection and the rights: `doctor`',
  },
  downAndOut: {
    cause: 'Only {up} of {count} OSDs are up. Ceph no longer counts on the others.',
    next: 'Power on their node, start them in Proxmox (node → Ceph → OSD), or replace their disks.',
  },
  mutedButShown: 'This is muted in Ceph, but counts because it decides whether a node may stop.',
  osdsUp: '{up} of {count} OSDs up',
  unnamed: 'see `/usr/bin/ceph health detail` on a node',
}

const es: Same<typeof en> = {
  health: { ok: 'funciona bien', warning: 'necesita atención', failed: 'estado crítico' },
  redundancy: {
    whole: 'La redundancia está completa: todos los datos tienen todas sus copias.',
    degraded: 'Hay datos degradados: faltan copias.',
    unavailable: 'Hay datos no disponibles: faltan demasiadas copias.',
    unknown: 'Redundancia desconocida: Ceph no tiene cifras actuales.',
  },
  recovering:
    'Recuperación: el {percent} % de las copias está en su lugar; tiempo restante aproximado: {time}, a {speed}/s.',
  recoveringSlowly: 'Recuperación: el {percent} % de las copias está en su lugar. El tiempo restante es desconocido.',
  notRecovering: 'El {percent} % de las copias está en su lugar. Ahora no se copia nada.',
  silent: {
    cause:
      'Ceph no responde: sus monitores no tienen quórum o están en una elección. Sin quórum, los guests con discos en Ceph se bloquean.',
    next: 'Reintenta en 15 segundos. Si sigue así, enciende los nodos apagados e inicia sus monitores en Proxmox: nodo → Ceph → Monitor.',
  },
  unreadable: {
    cause: 'El estado de Ceph es desconocido: no se pudo leer.',
    next: 'Revisa la conexión y los permisos: `doctor`',
  },
  downAndOut: {
    cause: 'Solo funcionan {up} de {count} OSD. Ceph ya no cuenta con los demás.',
    next: 'Enciende su nodo, inícialos en Proxmox (nodo → Ceph → OSD) o reemplaza sus discos.',
  },
  mutedButShown: 'Está silenciado en Ceph, pero cuenta porque decide si un nodo puede detenerse.',
  osdsUp: '{up} de {count} OSD activos',
  unnamed: 'mira `/usr/bin/ceph health detail` en un nodo',
}

export const statusTexts: Record<Language, typeof en> = { en, es }
