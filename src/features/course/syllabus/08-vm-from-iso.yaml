title:
  en: A VM from an ISO image
  es: Una VM desde una imagen ISO
terms: [ISO image, core, memory, VMID, console]
explanation:
  en: |
    Creating a VM is like ordering a computer: you choose its processor cores, its memory and its disk. Proxmox gives
    it a number, the VMID.

    The new disk is empty. An ISO image is the installation disc of an operating system, as a file. It goes into the
    virtual CD drive, and the VM starts from it.

    From now on your cluster has two shared storages: NASAccess holds the ISO images, and the disk array, called
    Storage, holds the disks.
  es: |
    Crear una VM es como encargar una computadora: eliges sus núcleos de procesador (cores), su memoria (memory) y su
    disco (disk). Proxmox le asigna un número, el VMID.

    El disco nuevo está vacío. Una imagen ISO es el disco de instalación de un sistema operativo, como archivo. Se
    coloca en la unidad de CD virtual y la VM arranca desde ahí.

    Desde ahora tu clúster tiene dos almacenamientos compartidos: NASAccess guarda las imágenes ISO, y el arreglo de
    discos, llamado Storage, guarda los discos.

goal:
  en: a VM runs with at least 2 cores, 4 GiB of memory, its disk on shared storage and an ISO image in its drive.
  es: >-
    que funcione una VM con al menos 2 núcleos, 4 GiB de memoria, su disco en almacenamiento compartido y una imagen
    ISO en su unidad.
steps:
  - en: 'See which installers there are: `/pve storage contents NASAccess content:iso`'
    es: 'Mira qué instaladores hay: `/pve almacenamiento contenido NASAccess content:iso`'
  - en: >-
      Create the VM, with any name: `/pve vm create shop iso:debian-12.iso cores:2 memory:4G disk:32G storage:Storage`
    es: >-
      Crea la VM, con el nombre que quieras:
      `/pve vm crear tienda iso:debian-12.iso cores:2 memory:4G disk:32G storage:Storage`
  - en: Start it.
    es: Iníciala.
checks:
  - { guest: any, is: vm, state: running, cores: 2, memory: 4G, storage: shared, iso: any }
hints:
  - en: A new VM is stopped. `/pve vm list` shows its name and state.
    es: Una VM nueva está detenida. `/pve vm listar` muestra su nombre y su estado.

question:
  text:
    en: On a real cluster, what would the screen of this VM show now?
    es: En un clúster real, ¿qué mostraría ahora la pantalla de esta VM?
  answers:
    - text:
        en: The installer of the operating system.
        es: El instalador del sistema operativo.
      right: true
      feedback:
        en: >-
          You would follow it in the console of Proxmox, and then eject the ISO image. The next lesson shows a faster
          way.
        es: >-
          Lo seguirías en la consola de Proxmox y después expulsarías la imagen ISO. La próxima lección muestra un
          camino más rápido.
    - text:
        en: A system that is ready to use.
        es: Un sistema listo para usar.
      feedback:
        en: Its disk is still empty. What did it start from?
        es: Su disco sigue vacío. ¿Desde dónde arrancó?
    - text:
        en: The same as the screen of its node.
        es: Lo mismo que la pantalla de su nodo.
      feedback:
        en: A VM is a separate computer, with its own screen and its own system.
        es: Una VM es una computadora aparte, con su propia pantalla y su propio sistema.

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    node: [pve1, pve2, pve3]
    cores: 2..6
    memory: 3..12
    disk: 40..90
    iso: [debian-12.iso, ubuntu-24.04.iso]
  goal:
    en: >-
      A colleague orders a VM called ${vm} on ${node}, with ${cores} cores, ${memory} GiB of memory and a disk of
      ${disk} GiB that every node can reach. Leave it running with the installer ${iso}.
    es: >-
      Una colega pide una VM llamada ${vm} en ${node}, con ${cores} núcleos, ${memory} GiB de memoria y un disco de
      ${disk} GiB que alcancen todos los nodos. Déjala funcionando con el instalador ${iso}.
  checks:
    - guest: ${vm}
      is: vm
      state: running
      node: ${node}
      cores: ${cores}
      memory: ${memory}G
      disk: ${disk}G
      storage: shared
      iso: ${iso}
  hints:
    - en: One command creates it, with the arguments `node`, `cores`, `memory`, `disk` and `iso`. A new VM is stopped.
      es: >-
        Un solo comando la crea, con los argumentos `nodo`, `núcleos`, `memoria`, `disco` e `iso`. Una VM nueva está
        detenida.
  question:
    text:
      en: The system is installed in ${vm}. Now you eject ${iso} and start the VM again. What happens?
      es: El sistema ya está instalado en ${vm}. Ahora expulsas ${iso} y vuelves a iniciar la VM. ¿Qué pasa?
    answers:
      - text:
          en: It starts the system from its disk.
          es: Arranca el sistema desde su disco.
        right: true
        feedback:
          en: The image was only the installer. The system is on the disk now.
          es: La imagen era solo el instalador. El sistema ya está en el disco.
      - text:
          en: It finds no system to start.
          es: No encuentra un sistema que arrancar.
        feedback:
          en: That was so before the installation, while its disk was empty.
          es: Así era antes de la instalación, con el disco vacío.
      - text:
          en: It starts the system of ${node}.
          es: Arranca el sistema de ${node}.
        feedback:
          en: A VM never uses the system of its node.
          es: Una VM nunca usa el sistema de su nodo.
