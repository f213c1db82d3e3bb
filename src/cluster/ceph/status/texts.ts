/** English and Spanish messages that describe Ceph's health, with a cause and a next step for each problem. */
import { defineTexts, defineTranslation } from '../../../core/language.ts'

const statusEn = {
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
  // Problems that Ceph has no health check for, so we detect them ourselves.
  silent: {
    cause:
      'Ceph does not answer: its monitors have no quorum, or are holding an election. Without quorum, guests with disks on Ceph hang.',
    next: 'Try again in 15 seconds. If it stays, power on the nodes that are off, and start their monitors in Proxmox: node → Ceph → Monitor.',
  },
  unfamiliar: {
    cause: 'Some data is in the state "{word}", which Quorum does not know.',
    next: 'Look at Ceph in the web interface of Proxmox.',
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
  // Replaces `{names}` below if a health check doesn't say what is affected.
  unnamed: 'see `/usr/bin/ceph health detail` on a node',
} as const

const statusEs = defineTranslation(statusEn, {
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
  unfamiliar: {
    cause: 'Hay datos en el estado «{word}», que Quorum no conoce.',
    next: 'Revisa Ceph en la interfaz web de Proxmox.',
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
})

export const cephStatusTexts = defineTexts({ en: statusEn, es: statusEs })

/** The cause and next step for each Ceph health check. `{names}` lists the affected OSDs, hosts, monitors or pools. */
const checkEn = {
  AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED: {
    cause: 'The monitors still accept the insecure login of old clients.',
    next: 'When all clients are updated, run on a node: `/usr/bin/ceph config set mon auth_allow_insecure_global_id_reclaim false`',
  },
  FS_DEGRADED: {
    cause: 'CephFS is degraded: a metadata server (MDS) has failed or is taking over.',
    next: 'Wait a minute. If it stays, start the MDS in Proxmox: node → Ceph → CephFS.',
  },
  FS_WITH_FAILED_MDS: {
    cause: 'A metadata server (MDS) of CephFS has failed, and no standby replaces it.',
    next: 'Start it, or create another one, in Proxmox: node → Ceph → CephFS.',
  },
  MDS_ALL_DOWN: {
    cause: 'CephFS is offline: no metadata server (MDS) runs, so its files cannot be read.',
    next: 'Start an MDS in Proxmox: node → Ceph → CephFS.',
  },
  MDS_INSUFFICIENT_STANDBY: {
    cause: 'CephFS lacks a standby metadata server (MDS): it stops if the active one fails.',
    next: 'Start or create an MDS on another node in Proxmox: node → Ceph → CephFS.',
  },
  MGR_DOWN: {
    cause: 'No manager runs. Disks keep working, but usage and redundancy are not updated.',
    next: 'Start a manager in Proxmox: node → Ceph → Monitor.',
  },
  MON_CLOCK_SKEW: {
    cause: 'The clocks of the monitors differ: {names}.',
    next: 'Check the time service (chrony) on those nodes.',
  },
  MON_DISK_LOW: {
    cause: 'The system disk of a monitor is filling up: {names}. The monitor stops before it is full.',
    next: 'Delete old backups, ISO images or logs on the system disk of that node.',
  },
  MON_DOWN: {
    cause: 'Monitor down: {names}. Ceph stops unless more than half of its monitors run.',
    next: 'If its node is off, power it on. Otherwise start the monitor in Proxmox: node → Ceph → Monitor.',
  },
  OSDMAP_FLAGS: {
    cause: 'Flags are set that suspend a part of the work of Ceph: {names}.',
    next: 'When the maintenance is over, clear them in Proxmox: node → Ceph → OSD → Manage Global Flags.',
  },
  OSD_BACKFILLFULL: {
    cause: 'Too full to take copies from other OSDs: {names}. Recovery cannot finish.',
    next: 'Delete disks or snapshots that you do not need, or add disks: `ceph plan`',
  },
  OSD_DOWN: {
    cause: 'OSD down: {names}. Possible causes: a node that is off, a stopped service or a broken disk.',
    next: 'Power on its node, or start the OSD in Proxmox: node → Ceph → OSD.',
  },
  OSD_FULL: {
    cause: 'OSD full: {names}. Ceph accepts no writes, so guests hang.',
    next: 'Add disks now: `ceph plan`. Do not remove or stop any OSD.',
  },
  OSD_HOST_DOWN: {
    cause: 'All OSDs of a node are down: {names}.',
    next: 'Check that the node is on and reaches the network of Ceph: `node list`',
  },
  OSD_NEARFULL: {
    cause: 'OSD nearly full: {names}. When one OSD is full, all writes to its pools stop.',
    next: 'Delete disks or snapshots that you do not need, or add disks: `ceph plan`',
  },
  PG_AVAILABILITY: {
    cause: 'Some data cannot be read or written: too few of its copies are available. Guests that use it hang.',
    next: 'Bring back the nodes and OSDs that are down. Do not destroy any OSD, and do not lower min_size.',
  },
  PG_DEGRADED: {
    cause: 'Data is degraded: some of it has fewer copies than it should.',
    next: 'Bring back what is down, and do not shut down or reboot another node until all copies are back.',
  },
  POOL_APP_NOT_ENABLED: {
    cause: 'A pool does not say what it is used for: {names}. No data is at risk.',
    next: 'If it holds disks of guests, run on a node: `/usr/bin/ceph osd pool application enable POOL rbd`',
  },
  POOL_FULL: {
    cause: 'Pool full: {names}. Guests that write to it hang.',
    next: 'Raise its quota if it has one. Otherwise add disks now: `ceph plan`',
  },
  POOL_NEARFULL: {
    cause: 'Pool nearly full: {names}.',
    next: 'Delete disks or snapshots that you do not need, or add disks: `ceph plan`',
  },
  POOL_NO_REDUNDANCY: {
    cause: 'A pool keeps only one copy: {names}. One failed disk loses its data.',
    next: 'Set Size to 3 and Min. Size to 2 in Proxmox: node → Ceph → Pools.',
  },
  POOL_TOO_FEW_PGS: {
    cause: 'A pool has too few placement groups, so the disks fill unevenly: {names}.',
    next: 'Set its PG Autoscaler Mode to "on" in Proxmox: node → Ceph → Pools.',
  },
  POOL_TOO_MANY_PGS: {
    cause: 'A pool has too many placement groups, which costs memory: {names}. No data is at risk.',
    next: 'Set its PG Autoscaler Mode to "on" in Proxmox: node → Ceph → Pools.',
  },
  SLOW_OPS: {
    cause: 'Requests are waiting too long at: {names}. Guests may be slow or hang.',
    next: 'Bring back what is down. If nothing is, check the disk (SMART) and the network of that node.',
  },
  TOO_FEW_OSDS: {
    cause: 'There are fewer OSDs than copies to keep.',
    next: 'Add a disk on each of at least three nodes: `ceph plan`',
  },
  other: {
    cause: 'Ceph reports: {summary}',
    next: 'For the details, run on a node: `/usr/bin/ceph health detail`',
  },
} as const

const checkEs = defineTranslation(checkEn, {
  AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED: {
    cause: 'Los monitores aún aceptan el inicio de sesión inseguro de clientes antiguos.',
    next: 'Con todos los clientes actualizados, ejecuta en un nodo: `/usr/bin/ceph config set mon auth_allow_insecure_global_id_reclaim false`',
  },
  FS_DEGRADED: {
    cause: 'CephFS está degradado: un servidor de metadatos (MDS) falló o está tomando el relevo.',
    next: 'Espera un minuto. Si sigue así, inicia el MDS en Proxmox: nodo → Ceph → CephFS.',
  },
  FS_WITH_FAILED_MDS: {
    cause: 'Falló un servidor de metadatos (MDS) de CephFS y ninguno de reserva lo reemplaza.',
    next: 'Inícialo, o crea otro, en Proxmox: nodo → Ceph → CephFS.',
  },
  MDS_ALL_DOWN: {
    cause:
      'CephFS está fuera de línea: no funciona ningún servidor de metadatos (MDS) y sus archivos no se pueden leer.',
    next: 'Inicia un MDS en Proxmox: nodo → Ceph → CephFS.',
  },
  MDS_INSUFFICIENT_STANDBY: {
    cause: 'A CephFS le falta un servidor de metadatos (MDS) de reserva: se detiene si falla el activo.',
    next: 'Inicia o crea un MDS en otro nodo en Proxmox: nodo → Ceph → CephFS.',
  },
  MGR_DOWN: {
    cause: 'No funciona ningún manager. Los discos siguen funcionando, pero el uso y la redundancia no se actualizan.',
    next: 'Inicia un manager en Proxmox: nodo → Ceph → Monitor.',
  },
  MON_CLOCK_SKEW: {
    cause: 'Los relojes de los monitores no coinciden: {names}.',
    next: 'Revisa el servicio de hora (chrony) en esos nodos.',
  },
  MON_DISK_LOW: {
    cause: 'El disco del sistema de un monitor se está llenando: {names}. El monitor se detiene antes de que se llene.',
    next: 'Elimina respaldos, imágenes ISO o registros antiguos del disco del sistema de ese nodo.',
  },
  MON_DOWN: {
    cause: 'Monitor caído: {names}. Ceph se detiene si no funciona más de la mitad de sus monitores.',
    next: 'Si su nodo está apagado, enciéndelo. Si no, inicia el monitor en Proxmox: nodo → Ceph → Monitor.',
  },
  OSDMAP_FLAGS: {
    cause: 'Hay indicadores (flags) que suspenden parte del trabajo de Ceph: {names}.',
    next: 'Al terminar el mantenimiento, quítalos en Proxmox: nodo → Ceph → OSD → indicadores globales.',
  },
  OSD_BACKFILLFULL: {
    cause: 'Sin espacio para recibir copias de otros OSD: {names}. La recuperación no puede terminar.',
    next: 'Elimina discos o snapshots que no necesites, o agrega discos: `ceph plan`',
  },
  OSD_DOWN: {
    cause: 'OSD caído: {names}. Causas posibles: un nodo apagado, un servicio detenido o un disco dañado.',
    next: 'Enciende su nodo, o inicia el OSD en Proxmox: nodo → Ceph → OSD.',
  },
  OSD_FULL: {
    cause: 'OSD lleno: {names}. Ceph no acepta escrituras, así que los guests se bloquean.',
    next: 'Agrega discos ahora: `ceph plan`. No quites ni detengas ningún OSD.',
  },
  OSD_HOST_DOWN: {
    cause: 'Todos los OSD de un nodo están caídos: {names}.',
    next: 'Revisa que el nodo esté encendido y llegue a la red de Ceph: `node list`',
  },
  OSD_NEARFULL: {
    cause: 'OSD casi lleno: {names}. Cuando un OSD se llena, se detienen todas las escrituras en sus pools.',
    next: 'Elimina discos o snapshots que no necesites, o agrega discos: `ceph plan`',
  },
  PG_AVAILABILITY: {
    cause:
      'Hay datos que no se pueden leer ni escribir: quedan muy pocas copias disponibles. Los guests que los usan se bloquean.',
    next: 'Recupera los nodos y OSD caídos. No destruyas ningún OSD ni bajes min_size.',
  },
  PG_DEGRADED: {
    cause: 'Hay datos degradados: tienen menos copias de las debidas.',
    next: 'Recupera lo que está caído, y no apagues ni reinicies otro nodo hasta que vuelvan todas las copias.',
  },
  POOL_APP_NOT_ENABLED: {
    cause: 'Un pool no indica para qué se usa: {names}. No hay datos en riesgo.',
    next: 'Si guarda discos de guests, ejecuta en un nodo: `/usr/bin/ceph osd pool application enable POOL rbd`',
  },
  POOL_FULL: {
    cause: 'Pool lleno: {names}. Los guests que escriben en él se bloquean.',
    next: 'Sube su cuota si tiene una. Si no, agrega discos ahora: `ceph plan`',
  },
  POOL_NEARFULL: {
    cause: 'Pool casi lleno: {names}.',
    next: 'Elimina discos o snapshots que no necesites, o agrega discos: `ceph plan`',
  },
  POOL_NO_REDUNDANCY: {
    cause: 'Un pool guarda una sola copia: {names}. Si falla un disco, pierde sus datos.',
    next: 'Pon el tamaño en 3 y el tamaño mínimo en 2 en Proxmox: nodo → Ceph → Pools.',
  },
  POOL_TOO_FEW_PGS: {
    cause: 'Un pool tiene muy pocos grupos de colocación (PG) y los discos se llenan de forma desigual: {names}.',
    next: 'Pon su modo de autoescalado de PG en «on» en Proxmox: nodo → Ceph → Pools.',
  },
  POOL_TOO_MANY_PGS: {
    cause: 'Un pool tiene demasiados grupos de colocación (PG), lo que gasta memoria: {names}. No hay datos en riesgo.',
    next: 'Pon su modo de autoescalado de PG en «on» en Proxmox: nodo → Ceph → Pools.',
  },
  SLOW_OPS: {
    cause: 'Hay solicitudes que esperan demasiado en: {names}. Los guests pueden ir lentos o bloquearse.',
    next: 'Recupera lo que está caído. Si no hay nada caído, revisa el disco (SMART) y la red de ese nodo.',
  },
  TOO_FEW_OSDS: {
    cause: 'Hay menos OSD que copias por guardar.',
    next: 'Agrega un disco en cada uno de al menos tres nodos: `ceph plan`',
  },
  other: {
    cause: 'Ceph informa: {summary}',
    next: 'Para ver los detalles, ejecuta en un nodo: `/usr/bin/ceph health detail`',
  },
})

export const checkTexts = defineTexts({ en: checkEn, es: checkEs })
