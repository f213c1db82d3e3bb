/**
 * The glossary entries about storage, Ceph and backups, which students look up with the `glossary` command. Each has a
 * `name`, optional synonyms (`also`), a definition (`means`) and a related chat `command`.
 */
import type { GlossaryTerm } from '../glossary.ts'

export const storageTerms: readonly GlossaryTerm[] = [
  {
    command: 'storage list',
    en: {
      name: 'Storage',
      means: 'Where disks, ISO images and backups are kept. HA and fast migration need a storage that all nodes share.',
    },
    es: {
      name: 'Almacenamiento',
      also: ['storage'],
      means:
        'Donde se guardan discos, imágenes ISO y respaldos. HA y la migración rápida necesitan uno que todos los nodos compartan.',
    },
  },
  {
    command: 'storage contents',
    en: {
      name: 'ISO image',
      also: ['iso'],
      means:
        'The installation disc of an operating system, as a file. On a local storage, it ties a VM that has it in its drive to that node.',
    },
    es: {
      name: 'Imagen ISO',
      also: ['iso'],
      means:
        'El disco de instalación de un sistema operativo, como archivo. En un almacenamiento local, ata a ese nodo a la VM que la tenga en su unidad.',
    },
  },
  {
    command: 'storage list',
    en: {
      name: 'Shared storage',
      means: 'A storage on which all nodes see the same data, so that any of them can start a VM whose disk is there.',
    },
    es: {
      name: 'Almacenamiento compartido',
      means:
        'Un almacenamiento en el que todos los nodos ven los mismos datos, así que cualquiera puede iniciar una VM que tenga ahí su disco.',
    },
  },
  {
    command: 'storage list',
    en: { name: 'NAS', means: 'A device that shares folders over the network.' },
    es: { name: 'NAS', means: 'Un equipo que comparte carpetas por la red.' },
  },
  {
    command: 'storage list',
    en: {
      name: 'NFS',
      means: 'A protocol for using a folder of another computer. The shared folder is called an export.',
    },
    es: {
      name: 'NFS',
      means: 'Un protocolo para usar una carpeta de otro equipo. La carpeta compartida se llama export.',
    },
  },
  {
    command: 'storage list',
    en: {
      name: 'Disk array',
      also: ['array', 'san'],
      means: 'A device with many disks, which servers use over the network as if they were their own.',
    },
    es: {
      name: 'Arreglo de discos',
      also: ['arreglo', 'cabina'],
      means: 'Un equipo con muchos discos, que los servidores usan por la red como si fueran propios.',
    },
  },
  {
    command: 'storage list',
    en: { name: 'iSCSI', means: 'A protocol for using a disk of an array over the network.' },
    es: { name: 'iSCSI', means: 'Un protocolo para usar por la red un disco de un arreglo.' },
  },
  {
    command: 'storage list',
    en: {
      name: 'LVM',
      also: ['local-lvm'],
      means: 'Divides a large disk into volumes, one for each disk of a guest. local-lvm does so inside one node.',
    },
    es: {
      name: 'LVM',
      means:
        'Divide un disco grande en volúmenes, uno por cada disco de un guest. local-lvm lo hace dentro de un solo nodo.',
    },
  },
  {
    command: 'storage list',
    en: {
      name: 'ZFS',
      means: 'A file system that can mirror the disks of one node, and copy guests to another at intervals.',
    },
    es: {
      name: 'ZFS',
      means:
        'Un sistema de archivos que puede poner en espejo los discos de un nodo y copiar guests a otro cada cierto tiempo.',
    },
  },
  {
    command: 'ceph status',
    en: {
      name: 'Ceph',
      means:
        'Shared storage made of the disks of the nodes themselves. It normally keeps three copies, on different nodes.',
    },
    es: {
      name: 'Ceph',
      means:
        'Almacenamiento compartido hecho con los discos de los propios nodos. Normalmente guarda tres copias, en nodos distintos.',
    },
  },
  {
    command: 'ceph status',
    en: { name: 'OSD', means: 'The Ceph service that stores data on one disk.' },
    es: { name: 'OSD', means: 'El servicio de Ceph que guarda datos en un disco.' },
  },
  {
    command: 'ceph status',
    en: {
      name: 'Monitor',
      means: 'The Ceph service that tracks which OSDs work. More than half of the monitors must be running.',
    },
    es: {
      name: 'Monitor',
      means: 'El servicio de Ceph que registra qué OSD funcionan. Debe funcionar más de la mitad de los monitores.',
    },
  },
  {
    command: 'ceph status',
    en: {
      name: 'Pool',
      means:
        'In Ceph, a space for data with a set number of copies. In Proxmox, also a group of guests with common permissions.',
    },
    es: {
      name: 'Pool',
      means:
        'En Ceph, un espacio para datos con un número fijo de copias. En Proxmox, también un grupo de guests con permisos comunes.',
    },
  },
  {
    command: 'ceph status',
    en: { name: 'Degraded', means: 'The data has fewer copies than it should, so another failure is more dangerous.' },
    es: {
      name: 'Degradado',
      means: 'Los datos tienen menos copias de las debidas, así que otra falla es más peligrosa.',
    },
  },
  {
    command: 'backup list',
    en: {
      name: 'Backup',
      means: 'A complete copy of a guest, from which it can be restored even if its disk is lost.',
    },
    es: {
      name: 'Respaldo',
      also: ['copia de seguridad'],
      means: 'Una copia completa de un guest, con la que se puede restaurar aunque se pierda su disco.',
    },
  },
]
