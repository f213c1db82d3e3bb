/**
 * The glossary entries about VMs and containers, which students look up with the `glossary` command. Each has a `name`,
 * optional synonyms (`also`), a definition (`means`) and a related chat `command`.
 */
import type { GlossaryTerm } from '../glossary.ts'

export const guestTerms: readonly GlossaryTerm[] = [
  {
    command: 'vm list',
    en: {
      name: 'VM',
      also: ['virtual machine'],
      means: 'Virtual machine: a computer in software, with an operating system of its own.',
    },
    es: {
      name: 'VM',
      also: ['máquina virtual', 'máquina'],
      means: 'Máquina virtual: una computadora en software, con su propio sistema operativo.',
    },
  },
  {
    command: 'vm list',
    en: {
      name: 'Container',
      also: ['ct', 'lxc'],
      means: 'A Linux system that shares the kernel of its node: lighter than a VM, and only for Linux.',
    },
    es: {
      name: 'Contenedor',
      also: ['ct', 'lxc'],
      means: 'Un sistema Linux que comparte el kernel de su nodo: más liviano que una VM, y solo para Linux.',
    },
  },
  {
    command: 'vm list',
    en: { name: 'Guest', means: 'A VM or a container.' },
    es: { name: 'Guest', also: ['huésped'], means: 'Una VM o un contenedor.' },
  },
  {
    command: 'vm list',
    en: { name: 'VMID', means: 'The number of a VM or container, from 100. No two guests of a cluster have the same.' },
    es: { name: 'VMID', means: 'El número de una VM o de un contenedor, desde 100. En un clúster no se repite.' },
  },
  {
    command: 'vm clone',
    en: {
      name: 'Template',
      means: 'A prepared VM that is never started itself; new VMs are cloned from it in seconds.',
    },
    es: {
      name: 'Plantilla',
      also: ['template'],
      means: 'Una VM preparada que no se inicia; de ella se clonan VM nuevas en segundos.',
    },
  },
  {
    command: 'help vm migrate',
    en: {
      name: 'Migration',
      also: ['live migration', 'migrate'],
      means: 'Moving a guest to another node. A VM keeps running meanwhile; a container is restarted.',
    },
    es: {
      name: 'Migración',
      also: ['migración en vivo', 'migrar'],
      means: 'Pasar un guest a otro nodo. Una VM sigue funcionando mientras tanto; un contenedor se reinicia.',
    },
  },
  {
    command: 'help vm show',
    en: { name: 'Console', means: 'The screen and keyboard of a guest, which Proxmox shows in the browser.' },
    es: { name: 'Consola', means: 'La pantalla y el teclado de un guest, que Proxmox muestra en el navegador.' },
  },
  {
    command: 'help vm clone',
    en: {
      name: 'Clone',
      also: ['linked clone', 'full clone'],
      means: 'A new guest copied from another. A full clone is independent; a linked clone keeps needing its template.',
    },
    es: {
      name: 'Clon',
      also: ['clonar', 'clon enlazado'],
      means:
        'Un guest nuevo copiado de otro. Un clon completo es independiente; uno enlazado sigue necesitando su plantilla.',
    },
  },
  {
    command: 'help vm snapshot',
    en: {
      name: 'Snapshot',
      means:
        'The state of a guest at one moment, to which it can return. It is on the same storage as the disk, so it is no backup.',
    },
    es: {
      name: 'Snapshot',
      also: ['instantánea'],
      means:
        'El estado de un guest en un momento, al que puede volver. Está en el mismo almacenamiento que el disco, así que no es un respaldo.',
    },
  },
]
