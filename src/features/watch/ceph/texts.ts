/**
 * The English and Spanish texts for Ceph incidents. `lines` describes each event, and `advice` says for each problem
 * what will happen next and what the user should do.
 */
import { defineTexts, defineTranslation } from '../../../core/language.ts'

const en = {
  lines: {
    'ceph.unavailable': 'Data on Ceph is unavailable: guests that use it hang',
    'ceph.available': 'Data on Ceph is available again',
    'ceph.full': 'Ceph is full: guests that write to it hang',
    'ceph.full-cleared': 'Ceph no longer reports that it is full',
    'ceph.degraded': 'Data on Ceph is degraded: copies are missing',
    'ceph.recovered': 'Ceph redundancy is whole again',
    // A pair has one text for a single OSD and one for several.
    'ceph.osd-down': ['Ceph {item} on {node} is down', '{count} Ceph OSDs are down'],
    'ceph.osd-up': ['Ceph no longer lists {item} as down', 'Ceph no longer lists {count} OSDs as down'],
    'ceph.mon-down': 'Ceph monitor {item} is down',
    'ceph.mon-up': 'Ceph no longer lists {item} as down',
    'ceph.full-soon': 'Ceph is running out of space',
    'ceph.space-ok': 'Ceph no longer reports a lack of space',
    'ceph.unhealthy': 'Ceph reports {item}: {summary}',
    'ceph.check-cleared': 'Ceph no longer reports {item}',
  },
  advice: {
    'ceph.unavailable': {
      next: 'The guests continue when Ceph serves their data again. HA does not restart them.',
      action:
        'Bring back the nodes and Ceph services that are down: `ceph status` shows the cause. Do not destroy any OSD.',
    },
    'ceph.full': {
      next: 'Writes wait until there is space.',
      action: 'Add disks now: `ceph plan`. Do not remove or stop any OSD.',
    },
    'ceph.degraded': {
      next: '10 minutes after an OSD has stopped, Ceph rebuilds its copies if another OSD can take them and noout is not set. This card says when redundancy is whole again.',
      action: 'Bring back what is down, and stop no other node. `ceph status` shows the cause and the recovery.',
    },
    'ceph.osd-down': {
      next: 'Ceph has less space until the OSD is back.',
      action: 'Start it in Proxmox: {node} → Ceph → OSD. If its disk has failed: `ceph osd replace {id}`',
    },
    'ceph.mon-down': {
      next: 'Ceph works as long as more than half of its monitors run.',
      action: 'Start it in Proxmox: node → Ceph → Monitor.',
    },
    'ceph.full-soon': {
      next: 'When one OSD is full, all writes to its pools stop.',
      action: 'Delete disks or snapshots that you do not need, or add disks: `ceph plan`',
    },
    'ceph.unhealthy': {
      next: 'This incident is resolved when Ceph no longer reports it.',
      action: '`ceph status` shows the cause and the next step.',
    },
  },
  fullOn: 'At its present growth it is full around {day}.',
  degradedFor: 'Data was degraded for {time}.',
  startMonitors:
    'The monitors of Ceph have no quorum: start those that are stopped, or their nodes. See `ceph status`. Do not destroy any OSD.',
  statusButton: 'Ceph status',
} as const

const es = defineTranslation(en, {
  lines: {
    'ceph.unavailable': 'Hay datos no disponibles en Ceph: los guests que los usan se bloquean',
    'ceph.available': 'Los datos en Ceph vuelven a estar disponibles',
    'ceph.full': 'Ceph está lleno: los guests que escriben en él se bloquean',
    'ceph.full-cleared': 'Ceph ya no informa que está lleno',
    'ceph.degraded': 'Hay datos degradados en Ceph: faltan copias',
    'ceph.recovered': 'La redundancia de Ceph vuelve a estar completa',
    'ceph.osd-down': ['El {item} de Ceph en {node} está caído', '{count} OSD de Ceph están caídos'],
    'ceph.osd-up': ['Ceph ya no muestra {item} como caído', 'Ceph ya no muestra {count} OSD como caídos'],
    'ceph.mon-down': 'El monitor {item} de Ceph está caído',
    'ceph.mon-up': 'Ceph ya no muestra {item} como caído',
    'ceph.full-soon': 'Ceph se está quedando sin espacio',
    'ceph.space-ok': 'Ceph ya no informa falta de espacio',
    'ceph.unhealthy': 'Ceph informa {item}: {summary}',
    'ceph.check-cleared': 'Ceph ya no informa {item}',
  },
  advice: {
    'ceph.unavailable': {
      next: 'Los guests continúan cuando Ceph vuelva a entregar sus datos. HA no los reinicia.',
      action: 'Recupera los nodos y servicios de Ceph caídos: `ceph status` muestra la causa. No destruyas ningún OSD.',
    },
    'ceph.full': {
      next: 'Las escrituras esperan hasta que haya espacio.',
      action: 'Agrega discos ahora: `ceph plan`. No quites ni detengas ningún OSD.',
    },
    'ceph.degraded': {
      next: 'A los 10 minutos de detenerse un OSD, Ceph reconstruye sus copias si otro OSD puede recibirlas y noout no está activo. Esta tarjeta avisa cuando la redundancia vuelva a estar completa.',
      action: 'Recupera lo que está caído y no detengas otro nodo. `ceph status` muestra la causa y la recuperación.',
    },
    'ceph.osd-down': {
      next: 'Ceph tiene menos espacio hasta que el OSD vuelva.',
      action: 'Inícialo en Proxmox: {node} → Ceph → OSD. Si su disco falló: `ceph osd replace {id}`',
    },
    'ceph.mon-down': {
      next: 'Ceph funciona mientras funcione más de la mitad de sus monitores.',
      action: 'Inícialo en Proxmox: nodo → Ceph → Monitor.',
    },
    'ceph.full-soon': {
      next: 'Cuando un OSD se llena, se detienen todas las escrituras en sus pools.',
      action: 'Elimina discos o snapshots que no necesites, o agrega discos: `ceph plan`',
    },
    'ceph.unhealthy': {
      next: 'Este incidente se resuelve cuando Ceph deje de informarlo.',
      action: '`ceph status` muestra la causa y el siguiente paso.',
    },
  },
  fullOn: 'Al ritmo actual se llena hacia el {day}.',
  degradedFor: 'Los datos estuvieron degradados {time}.',
  startMonitors:
    'Los monitores de Ceph no tienen quórum: inicia los que están detenidos, o sus nodos. Consulta `ceph status`. No destruyas ningún OSD.',
  statusButton: 'Estado de Ceph',
})

export const cephEventTexts = defineTexts({ en, es })
