/**
 * The glossary entries about clusters, hardware and networking, which students look up with the `glossary` command.
 * Each has a `name`, optional synonyms (`also`), a definition (`means`) and a related chat `command`.
 */
import type { GlossaryTerm } from '../glossary.ts'

export const clusterTerms: readonly GlossaryTerm[] = [
  {
    command: 'cluster info',
    en: {
      name: 'Cluster',
      means:
        'Several Proxmox servers that are managed as one. VMs can move between them, and HA can restart a VM on another server.',
    },
    es: {
      name: 'Clúster',
      means:
        'Varios servidores Proxmox que se administran como uno solo. Las VM pueden migrar entre ellos, y HA puede reiniciar una VM en otro servidor.',
    },
  },
  {
    command: 'node list',
    en: { name: 'Node', also: ['host', 'server'], means: 'One server of a cluster.' },
    es: { name: 'Nodo', also: ['host', 'servidor'], means: 'Un servidor de un clúster.' },
  },
  {
    command: 'blueprint plan',
    en: {
      name: 'Blueprint',
      means: 'A file that describes a whole site: cluster, storages, VMs and HA. Quorum builds what is missing.',
    },
    es: {
      name: 'Plano',
      also: ['blueprint'],
      means:
        'Un archivo que describe un sitio entero: clúster, almacenamientos, VM y HA. Quorum construye lo que falta.',
    },
  },
  {
    command: 'help',
    en: {
      name: 'Proxmox VE',
      also: ['proxmox', 'pve'],
      means: 'The free platform that runs the VMs and containers. Quorum operates it from chat.',
    },
    es: {
      name: 'Proxmox VE',
      also: ['proxmox', 'pve'],
      means: 'La plataforma libre que ejecuta las VM y los contenedores. Quorum la maneja desde el chat.',
    },
  },
  {
    command: 'status',
    en: {
      name: 'Hyperconvergence',
      also: ['hci', 'hyperconverged infrastructure', 'convergence'],
      means: 'The same servers provide computing, storage and network, all managed by software from one place.',
    },
    es: {
      name: 'Hiperconvergencia',
      also: ['infraestructura hiperconvergente', 'convergencia', 'converger'],
      means:
        'Los mismos servidores aportan cómputo, almacenamiento y red, y todo se administra por software desde un solo lugar.',
    },
  },
  {
    command: 'node list',
    en: {
      name: 'Hypervisor',
      also: ['virtualization', 'kvm'],
      means: 'The software that divides one server among several VMs. Proxmox VE uses KVM for it.',
    },
    es: {
      name: 'Hipervisor',
      also: ['virtualización'],
      means: 'El software que reparte un servidor entre varias VM. Proxmox VE usa KVM para eso.',
    },
  },
  {
    command: 'help learn compare',
    en: { name: 'Scalability', means: 'How well a system can grow by adding servers.' },
    es: { name: 'Escalabilidad', means: 'Qué tan bien puede crecer un sistema al agregarle servidores.' },
  },
  {
    command: 'help learn compare',
    en: {
      name: 'Decision matrix',
      also: ['weight'],
      means: 'A table that scores options on several criteria. A weight says how much a criterion counts.',
    },
    es: {
      name: 'Matriz de decisión',
      also: ['peso'],
      means: 'Una tabla que califica opciones según varios criterios. El peso indica cuánto cuenta cada criterio.',
    },
  },
  {
    command: 'help learn compare',
    en: { name: 'oVirt', means: 'A free platform for VMs, whose servers are controlled by a separate manager.' },
    es: { name: 'oVirt', means: 'Una plataforma libre para VM, cuyos servidores se controlan desde un gestor aparte.' },
  },
  {
    command: 'help learn compare',
    en: {
      name: 'OpenStack',
      means: 'A free platform for large clouds. It consists of many services and takes more work to install.',
    },
    es: {
      name: 'OpenStack',
      means: 'Una plataforma libre para nubes grandes. Se compone de muchos servicios y cuesta más instalarla.',
    },
  },
  {
    command: 'node check',
    en: {
      name: 'VT-x',
      also: ['amd-v'],
      means: 'The feature of a processor that VMs need; AMD calls it AMD-V. It is switched on in the BIOS.',
    },
    es: {
      name: 'VT-x',
      means: 'La función del procesador que necesitan las VM; AMD la llama AMD-V. Se activa en la BIOS.',
    },
  },
  {
    command: 'node check',
    en: {
      name: 'Repository',
      also: ['subscription'],
      means:
        'The server from which a node downloads updates. "enterprise" needs a paid subscription; "no-subscription" is free.',
    },
    es: {
      name: 'Repositorio',
      also: ['suscripción'],
      means:
        'El servidor del que un nodo descarga actualizaciones. «enterprise» exige una suscripción de pago; «no-subscription» es gratuito.',
    },
  },
  {
    command: 'node check',
    en: { name: 'SSD', means: 'A disk without moving parts, much faster than a hard disk.' },
    es: { name: 'SSD', means: 'Un disco sin partes móviles, mucho más rápido que un disco duro.' },
  },
  {
    command: 'node check',
    en: {
      name: 'RAID',
      also: ['raid 0', 'mirror'],
      means:
        'Several disks that work as one. A mirror (RAID 1) survives a broken disk; RAID 0 does not. Neither is a backup.',
    },
    es: {
      name: 'RAID',
      also: ['espejo'],
      means:
        'Varios discos que trabajan como uno. Un espejo (RAID 1) sobrevive a un disco dañado; RAID 0 no. Ninguno es un respaldo.',
    },
  },
  {
    command: 'help node network',
    en: {
      name: 'Bridge',
      also: ['switch', 'vmbr0'],
      means: 'A network switch made of software. It connects the guests of a node to each other and to a network card.',
    },
    es: {
      name: 'Bridge',
      also: ['puente'],
      means: 'Un switch de red hecho de software. Conecta los guests de un nodo entre sí y con una tarjeta de red.',
    },
  },
  {
    command: 'help node network',
    en: {
      name: 'Network card',
      also: ['nic'],
      means: 'The part of a server into which the network cable is plugged, with a name such as eno1.',
    },
    es: {
      name: 'Tarjeta de red',
      means: 'La pieza de un servidor en la que se conecta el cable de red, con un nombre como eno1.',
    },
  },
  {
    command: 'cluster info',
    en: {
      name: 'IP address',
      also: ['ip'],
      means: 'The number by which a computer is reached in a network, such as 172.16.1.103.',
    },
    es: {
      name: 'Dirección IP',
      means: 'El número con el que se llega a una computadora en una red, como 172.16.1.103.',
    },
  },
  {
    command: 'cluster info',
    en: { name: 'Corosync', means: 'The service with which nodes find out who is online, and count their votes.' },
    es: { name: 'Corosync', means: 'El servicio con el que los nodos saben quién está en línea y cuentan sus votos.' },
  },
  {
    command: 'cluster info',
    en: {
      name: 'Fingerprint',
      also: ['certificate'],
      means: 'A short code computed from the certificate with which a server proves who it is.',
    },
    es: {
      name: 'Huella',
      also: ['certificado'],
      means: 'Un código corto calculado a partir del certificado con el que un servidor demuestra quién es.',
    },
  },
  {
    command: 'node list',
    en: {
      name: 'Core',
      also: ['cpu', 'processor'],
      means: 'One of the units of a processor that run programs. Guests share the cores of their node.',
    },
    es: {
      name: 'Núcleo',
      also: ['procesador'],
      means:
        'Una de las unidades de un procesador que ejecutan programas. Los guests comparten los núcleos de su nodo.',
    },
  },
  {
    command: 'node list',
    en: {
      name: 'Memory',
      also: ['ram'],
      means: 'Where running programs keep their data. Unlike a disk, it is empty after a power loss.',
    },
    es: {
      name: 'Memoria',
      means:
        'Donde guardan sus datos los programas en ejecución. A diferencia de un disco, se borra al perder la energía.',
    },
  },
  {
    command: 'node status',
    en: { name: 'Kernel', means: 'The central part of an operating system, which controls the hardware.' },
    es: { name: 'Kernel', means: 'La parte central de un sistema operativo, que controla el hardware.' },
  },
]
