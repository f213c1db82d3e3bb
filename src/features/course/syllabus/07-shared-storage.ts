import { checkDisksOn, findVm, listSharedStorages, reportDeleted } from '../common-checks.ts'
import { type Finding, fillFinding, type Lesson } from '../lesson.ts'
import { call, createVm, startVm, waitForStatistics, web1 } from '../starting-steps.ts'

const findings = {
  noStorage: {
    en: 'There is no storage that the nodes really share. Add the NAS, as in step 2.',
    es: 'No hay un almacenamiento que los nodos compartan de verdad. Agrega el NAS, como en el paso 2.',
  },
  unsuitable: {
    en: '{storage} must accept VM disks on all three nodes: `/pve storage update {storage} content:images,iso nodes:pve1,pve2,pve3`',
    es: '{storage} debe aceptar discos de VM en los tres nodos: `/pve almacenamiento actualizar {storage} content:images,iso nodes:pve1,pve2,pve3`',
  },
}

export const sharedStorage: Lesson = {
  id: 'shared-storage',
  title: { en: 'Shared storage', es: 'Almacenamiento compartido' },
  start: {
    scenario: 'cluster',
    steps: [
      call('DELETE', '/storage/NASAccess'),
      call('DELETE', '/storage/Storage'),
      createVm(web1, 'pve1', { scsi0: 'local-lvm:4' }),
      startVm(web1, 'pve1'),
      waitForStatistics,
    ],
  },
  terms: ['shared storage', 'NAS', 'NFS', 'disk array', 'iSCSI', 'LVM'],
  rightAnswer: 'b',
  async check(facts): Promise<Finding[]> {
    const guest = findVm(facts, web1)
    if (!guest) return reportDeleted(web1)
    const shared = listSharedStorages(facts)
    if (shared.length > 0)
      return checkDisksOn(guest, await facts.proxmox.guestConfig(guest, { signal: facts.signal }), shared)
    const nas = facts.storages.find(({ type }) => type === 'nfs')
    return [nas ? fillFinding(findings.unsuitable, { storage: nas.storage }) : findings.noStorage]
  },
  text: {
    en: {
      title: 'Shared storage',
      explanation: [
        'The disk of web1 is on local-lvm, inside pve1. Every node has a storage of that name, but each holds different data. If pve1 fails, no other node can reach that disk.',
        'A shared storage is one that all nodes reach over the network: a folder of a NAS (by NFS), or a disk array (by iSCSI, divided with LVM). The shop has a NAS at 172.16.1.20.',
        'Each storage accepts only the content that you allow: `images` means disks of VMs, and `iso` means installers.',
      ],
      goal: 'the disk of web1 is on a storage that all three nodes share.',
      steps: [
        'See that nothing is shared yet: `/pve storage list`',
        'Add the NAS, and confirm: `/pve storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:images,iso`',
        'Move the disk, which is called scsi0: `/pve vm disk move web1 scsi0 nas`',
      ],
      hints: [
        'Adding a storage moves nothing. `/pve vm show web1` says where the disk is now.',
        'Once `nas` is listed with the content `images`, type `/pve vm disk move web1 scsi0 nas` and wait for the copy.',
      ],
      question: 'All disks are on the NAS now. Which single failure stops every VM?',
      answers: {
        a: { text: 'That of pve1.', feedback: 'The other nodes reach the same disks, and can run the VMs of pve1.' },
        b: {
          text: 'That of the NAS.',
          feedback:
            'It is a single point of failure. So it needs RAID, two network paths and backups elsewhere. Ceph avoids it by keeping copies on the nodes.',
        },
        c: {
          text: 'None: shared means that each node has a copy.',
          feedback: 'The nodes share access. The data exists only once.',
        },
      },
    },
    es: {
      title: 'Almacenamiento compartido',
      explanation: [
        'El disco de web1 está en local-lvm, dentro de pve1. Todos los nodos tienen un almacenamiento con ese nombre, pero cada uno guarda datos distintos. Si pve1 falla, ningún otro nodo alcanza ese disco.',
        'Un almacenamiento compartido es el que todos los nodos alcanzan por la red: una carpeta de un NAS (por NFS) o un arreglo de discos (por iSCSI, dividido con LVM). La tienda tiene un NAS en 172.16.1.20.',
        'Cada almacenamiento acepta solo el contenido que le permitas: `images` son discos de VM, e `iso` son instaladores.',
      ],
      goal: 'que el disco de web1 esté en un almacenamiento que compartan los tres nodos.',
      steps: [
        'Comprueba que todavía no hay nada compartido: `/pve almacenamiento listar`',
        'Agrega el NAS y confirma: `/pve almacenamiento agregar nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:images,iso`',
        'Mueve el disco, que se llama scsi0: `/pve vm disco mover web1 scsi0 nas`',
      ],
      hints: [
        'Agregar un almacenamiento no mueve nada. `/pve vm ver web1` dice dónde está el disco ahora.',
        'Cuando `nas` aparezca con el contenido `images`, escribe `/pve vm disco mover web1 scsi0 nas` y espera la copia.',
      ],
      question: 'Ahora todos los discos están en el NAS. ¿Qué falla, por sí sola, detiene todas las VM?',
      answers: {
        a: {
          text: 'La de pve1.',
          feedback: 'Los otros nodos alcanzan los mismos discos y pueden ejecutar las VM de pve1.',
        },
        b: {
          text: 'La del NAS.',
          feedback:
            'Es un punto único de falla. Por eso necesita RAID, dos caminos de red y respaldos en otro lugar. Ceph lo evita guardando copias en los nodos.',
        },
        c: {
          text: 'Ninguna: compartido significa que cada nodo tiene una copia.',
          feedback: 'Los nodos comparten el acceso. Los datos existen una sola vez.',
        },
      },
    },
  },
}
