/**
 * The glossary entries for the causes that a student can report in the course's exam, such as `locked` or `no-ha`. Each
 * has a `name`, optional synonyms (`also`), a definition (`means`) and a related chat `command`.
 */
import type { GlossaryTerm } from '../glossary.ts'

/** Each entry can be found by the word used to report it. `quorum` and `iso` are defined with the other topics. */
export const faultTerms: readonly GlossaryTerm[] = [
  {
    command: 'status',
    en: {
      name: 'Offline',
      isState: true,
      means: 'A node that the others cannot reach, because it has no power or no network. To them both look the same.',
    },
    es: {
      name: 'Caído',
      also: ['fuera de línea'],
      means: 'Un nodo al que los demás no llegan, porque no tiene energía o no tiene red. Para ellos se ve igual.',
    },
  },
  {
    command: 'ceph status',
    en: {
      name: 'Ceph disk',
      also: ['ceph-disk'],
      means:
        'A disk on which Ceph keeps copies. If it is pulled out or fails, its OSD is down and the VMs use the other copies.',
    },
    es: {
      name: 'Disco Ceph',
      also: ['disco-ceph', 'disco de ceph'],
      means:
        'Un disco en el que Ceph guarda copias. Si se saca o falla, su OSD queda caído y las VM usan las otras copias.',
    },
  },
  {
    command: 'storage list',
    en: {
      name: 'Full',
      isState: true,
      means: 'A storage with no room left. Backups to it fail, and its VMs can freeze, until something is deleted.',
    },
    es: {
      name: 'Lleno',
      also: ['llena'],
      means:
        'Un almacenamiento sin espacio. Los respaldos fallan y sus VM pueden congelarse, hasta que se elimine algo.',
    },
  },
  {
    command: 'storage list',
    en: {
      name: 'Disabled',
      means:
        'Switched off in the configuration. No node uses a disabled storage, and HA keeps a disabled guest stopped.',
    },
    es: {
      name: 'Desactivado',
      also: ['desactivada'],
      means:
        'Apagado en la configuración. Ningún nodo usa un almacenamiento desactivado, y HA mantiene detenido un guest desactivado.',
    },
  },
  {
    command: 'vm list',
    en: {
      name: 'Stopped',
      isState: true,
      means: 'A guest that is off, because somebody stopped it or it crashed. Without HA, nothing starts it again.',
    },
    es: {
      name: 'Detenido',
      also: ['detenida'],
      means: 'Un guest apagado, porque alguien lo detuvo o porque falló. Sin HA, nada lo vuelve a iniciar.',
    },
  },
  {
    command: 'help vm resume',
    en: {
      name: 'Frozen',
      means: 'A VM that was paused because its disk failed to read or write. It stays so until somebody resumes it.',
    },
    es: {
      name: 'Congelada',
      also: ['congelado'],
      means:
        'Una VM que quedó en pausa porque su disco no pudo leer o escribir. Sigue así hasta que alguien la reanuda.',
    },
  },
  {
    command: 'help vm unlock',
    en: {
      name: 'Locked',
      also: ['lock'],
      means:
        'A guest has a lock while a task such as a backup works on it. An interrupted task leaves it behind, and then backups and changes fail.',
    },
    es: {
      name: 'Bloqueada',
      also: ['bloqueado', 'bloqueo'],
      means:
        'Una VM tiene un bloqueo mientras una tarea, como un respaldo, trabaja en ella. Una tarea interrumpida lo deja puesto, y entonces fallan los respaldos y los cambios.',
    },
  },
  {
    command: 'help vm nic set',
    en: {
      name: 'Unplugged',
      means: 'A VM whose network device is disconnected, or a node whose cable is. It runs, but nobody can reach it.',
    },
    es: {
      name: 'Sin red',
      also: ['sin-red', 'desconectada'],
      means: 'Una VM con su tarjeta de red desconectada, o un nodo sin su cable. Funciona, pero no recibe conexiones.',
    },
  },
  {
    command: 'ha status',
    en: {
      name: 'No HA',
      also: ['no-ha'],
      means: 'A guest that HA does not manage, or that is disabled there. If its node fails, no other node starts it.',
    },
    es: {
      name: 'Sin HA',
      also: ['sin-ha'],
      means: 'Un guest que HA no administra, o que está desactivado ahí. Si su nodo falla, ningún otro lo inicia.',
    },
  },
  {
    command: 'ha rules',
    en: {
      name: 'Rule',
      also: ['strict rule'],
      means:
        'It tells HA on which nodes to run a guest. A strict rule forbids all others, so with one node there is no failover.',
    },
    es: {
      name: 'Regla',
      also: ['regla estricta'],
      means:
        'Le dice a HA en qué nodos ejecutar un guest. Una regla estricta prohíbe los demás, así que con un solo nodo no hay failover.',
    },
  },
  {
    command: 'help vm disk move',
    en: {
      name: 'Local disk',
      also: ['local-disk'],
      means: 'A disk of a guest on a storage that only its node has. No other node can start that guest.',
    },
    es: {
      name: 'Disco local',
      also: ['disco-local'],
      means:
        'Un disco de un guest en un almacenamiento que solo tiene su nodo. Ningún otro nodo puede iniciar ese guest.',
    },
  },
]
