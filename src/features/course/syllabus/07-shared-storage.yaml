title:
  en: Shared storage
  es: Almacenamiento compartido
picture: storage
terms: [shared storage, NAS, NFS, disk array, iSCSI, LVM]
explanation:
  en: |
    The disk of web1 is on local-lvm, inside pve1. Every node has a storage of that name, but each holds different
    data. If pve1 fails, no other node can reach that disk.

    A shared storage is one that all nodes reach over the network: a folder of a NAS (by NFS), or a disk array (by
    iSCSI, divided with LVM). The shop has a NAS at 172.16.1.20.

    Each storage accepts only the content that you allow: `images` means disks of VMs, and `iso` means installers.
  es: |
    El disco de web1 está en local-lvm, dentro de pve1. Todos los nodos tienen un almacenamiento con ese nombre, pero
    cada uno guarda datos distintos. Si pve1 falla, ningún otro nodo alcanza ese disco.

    Un almacenamiento compartido es el que todos los nodos alcanzan por la red: una carpeta de un NAS (por NFS) o un
    arreglo de discos (por iSCSI, dividido con LVM). La tienda tiene un NAS en 172.16.1.20.

    Cada almacenamiento acepta solo el contenido que le permitas: `images` son discos de VM, e `iso` son instaladores.

start:
  cluster: no-shared-storage
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: local-lvm:4G }

goal:
  en: the disk of web1 is on a storage that all three nodes share.
  es: que el disco de web1 esté en un almacenamiento que compartan los tres nodos.
steps:
  - en: 'See the failure for yourself. Pull the plug of pve1: `/pve learn cut pve1`'
    es: 'Mira la falla con tus propios ojos. Desenchufa pve1: `/pve aprender cortar pve1`'
  - en: 'After ten seconds try to save web1, with the button on the card of `/pve node recover pve1`. No node sees its disk.'
    es: 'Tras diez segundos intenta salvar web1, con el botón de la tarjeta de `/pve nodo recuperar pve1`. Ningún nodo ve su disco.'
  - en: 'Give pve1 its power back, and wait until it has booted: `/pve learn restore pve1`'
    es: 'Devuelve la energía a pve1 y espera a que termine de arrancar: `/pve aprender reconectar pve1`'
  - en: >-
      Add the NAS, and confirm:
      `/pve storage add nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:images,iso`
    es: >-
      Agrega el NAS y confirma:
      `/pve almacenamiento agregar nas type:nfs server:172.16.1.20 export:/volume1/NASAccess content:images,iso`
  - en: 'Move the disk, which is called scsi0: `/pve vm disk move web1 scsi0 nas`'
    es: 'Mueve el disco, que se llama scsi0: `/pve vm disco mover web1 scsi0 nas`'
checks:
  - storage: any
  - { guest: web1, storage: shared }
hints:
  - en: Adding a storage moves nothing. `/pve vm show web1` says where the disk is now.
    es: Agregar un almacenamiento no mueve nada. `/pve vm ver web1` dice dónde está el disco ahora.

question:
  text:
    en: All disks are on the NAS now. Which single failure stops every VM?
    es: Ahora todos los discos están en el NAS. ¿Qué falla, por sí sola, detiene todas las VM?
  answers:
    - text:
        en: That of pve1.
        es: La de pve1.
      feedback:
        en: The other nodes reach the same disks, and can run the VMs of pve1.
        es: Los otros nodos alcanzan los mismos discos y pueden ejecutar las VM de pve1.
    - text:
        en: That of the NAS.
        es: La del NAS.
      right: true
      feedback:
        en: >-
          It is a single point of failure. So it needs RAID, two network paths and backups elsewhere. Ceph avoids it
          by keeping copies on the nodes.
        es: >-
          Es un punto único de falla. Por eso necesita RAID, dos caminos de red y respaldos en otro lugar. Ceph lo
          evita guardando copias en los nodos.
    - text:
        en: 'None: shared means that each node has a copy.'
        es: 'Ninguna: compartido significa que cada nodo tiene una copia.'
      feedback:
        en: The nodes share access. The data exists only once.
        es: Los nodos comparten el acceso. Los datos existen una sola vez.

challenge:
  draw:
    one, two: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id1, id2: 200..299
    first, second: [pve1, pve2, pve3]
    storage: [vault, depot, silo, bodega, archivo, central]
  start:
    cluster: no-shared-storage
    blueprint:
      guests:
        - { id: ${id1}, name: ${one}, node: ${first}, memory: 1G, disk: local-lvm:4G }
        - { id: ${id2}, name: ${two}, node: ${second}, memory: 1G, disk: local-lvm:4G }
  goal:
    en: >-
      The NAS at 172.16.1.20 offers the folder /volume1/NASAccess by NFS. Add it as ${storage}, for VM disks and for
      backups. Then no VM may have its disk inside a node any more, and none may stop on the way.
    es: >-
      El NAS de 172.16.1.20 ofrece la carpeta /volume1/NASAccess por NFS. Agrégala como ${storage}, para discos de VM
      y para respaldos. Después ninguna VM debe tener su disco dentro de un nodo, y ninguna puede detenerse en el
      camino.
  checks:
    - { storage: ${storage}, content: [images, backup] }
    - { guest: ${one}, state: running, storage: ${storage}, neverStopped: true }
    - { guest: ${two}, state: running, storage: ${storage}, neverStopped: true }
  hints:
    - en: >-
        The content types are `images` and `backup`. A disk can be moved while its VM runs, and there is more than one
        VM.
      es: >-
        Los tipos de contenido son `images` y `backup`. Un disco se puede mover con su VM en ejecución, y hay más de
        una VM.
  question:
    text:
      en: >-
        Before your change, ${one} had its disk on local-lvm of ${first}. ${second} has a local-lvm too. Could it have
        started ${one} after a failure of ${first}?
      es: >-
        Antes de tu cambio, ${one} tenía su disco en el local-lvm de ${first}. ${second} también tiene un local-lvm.
        ¿Habría podido iniciar ${one} tras una falla de ${first}?
    answers:
      - text:
          en: 'No: the disk was only inside ${first}.'
          es: 'No: el disco solo estaba dentro de ${first}.'
        right: true
        feedback:
          en: The two storages share a name and nothing else.
          es: Los dos almacenamientos comparten el nombre y nada más.
      - text:
          en: 'Yes: both storages have the same name.'
          es: 'Sí: los dos almacenamientos se llaman igual.'
        feedback:
          en: Each local-lvm holds different data.
          es: Cada local-lvm guarda datos distintos.
      - text:
          en: Yes, as long as the cluster had quorum.
          es: Sí, mientras el clúster tuviera quórum.
        feedback:
          en: Quorum allows a start, but does not bring the disk.
          es: El quórum permite iniciar, pero no trae el disco.
