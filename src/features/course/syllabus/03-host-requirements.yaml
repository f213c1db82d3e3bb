title:
  en: What a server needs
  es: Qué necesita un servidor
terms: [VT-x, repository, SSD, RAID]
explanation:
  en: |
    Before a server gets any VM, you check two things: its hardware and its updates. `/pve node check` tests both, and
    says for each row whether it passes, warns or fails.

    Hardware: a 64-bit processor with virtualization (VT-x or AMD-V), two network cards, and SSDs mirrored with RAID.
    Plan 2 GB of memory for Proxmox, plus that of the VMs, plus 1 GB for each TB of Ceph or ZFS storage. Weak hardware
    cannot be repaired by a command, so you keep important VMs away from it.

    Updates: all nodes should run the same version, so each needs a repository that it can use. The one set by the
    installer requires a paid subscription, which the shop does not have. That you can correct from here.
  es: |
    Antes de darle una VM a un servidor revisas dos cosas: su hardware y sus actualizaciones. `/pve nodo revisar`
    comprueba ambas, y dice en cada fila si cumple, advierte o falla.

    Hardware: un procesador de 64 bits con virtualización (VT-x o AMD-V), dos tarjetas de red y discos SSD en espejo
    con RAID. Calcula 2 GB de memoria para Proxmox, más la de las VM, más 1 GB por cada TB de almacenamiento Ceph o
    ZFS. Un hardware débil no se arregla con un comando: mantén lejos de él las VM importantes.

    Actualizaciones: todos los nodos deben tener la misma versión, así que cada uno necesita un repositorio que pueda
    usar. El que deja el instalador exige una suscripción de pago, y la tienda no la tiene. Eso sí lo corriges desde
    aquí.

start:
  faults:
    - usb-boot: pve3

goal:
  en: you know which server has weak hardware, and all three can get updates.
  es: saber qué servidor tiene un hardware débil, y que los tres puedan recibir actualizaciones.
steps:
  - en: 'Check your servers, and find the warning that only one of them has: `/pve node check`'
    es: 'Revisa tus servidores y busca la advertencia que tiene solo uno: `/pve nodo revisar`'
  - en: 'Look at the hardware of that one in detail: `/pve node check pve3`'
    es: 'Mira en detalle el hardware de ese: `/pve nodo revisar pve3`'
  - en: 'Give pve1 the free repository, and press Confirm: `/pve node set pve1 repository:no-subscription`'
    es: 'Dale a pve1 el repositorio gratuito y pulsa Confirmar: `/pve nodo ajustar pve1 repository:no-subscription`'
  - en: Do the same for the other two nodes.
    es: Haz lo mismo con los otros dos nodos.
checks:
  - updates: [pve1, pve2, pve3]
hints:
  - en: Each node has its own repositories. Repeat the command of step 3 with another node name.
    es: Cada nodo tiene sus propios repositorios. Repite el comando del paso 3 con otro nombre de nodo.

question:
  text:
    en: '`/pve node check` warns about something that only pve3 has. What is it?'
    es: '`/pve nodo revisar` advierte de algo que solo tiene pve3. ¿Qué es?'
  answers:
    - text:
        en: It starts from a USB drive.
        es: Arranca desde una memoria USB.
      right: true
      feedback:
        en: >-
          Proxmox writes to its system disk all the time, and a USB drive wears out quickly. It works, but an SSD
          should replace it.
        es: >-
          Proxmox escribe todo el tiempo en su disco de sistema, y una memoria USB se desgasta pronto. Funciona, pero
          conviene cambiarla por un SSD.
    - text:
        en: Its processor lacks virtualization.
        es: Su procesador no tiene virtualización.
      feedback:
        en: That would be a failure, not a warning. All three have VT-x.
        es: Eso sería una falla, no una advertencia. Los tres tienen VT-x.
    - text:
        en: It has too little memory.
        es: Tiene muy poca memoria.
      feedback:
        en: All three have 64 GiB. Look at the row of the boot disk.
        es: Los tres tienen 64 GiB. Mira la fila del disco de arranque.

proxmox:
  - title:
      en: See the disks of a node
      es: Ver los discos de un nodo
    shell: pvesh get /nodes/pve3/disks/list
    clicks: [pve3, Disks]

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id: 200..299
    weak, alsoWeak, fit: [pve1, pve2, pve3]
    memory: 16..48
    terabytes: 4..12
  start:
    blueprint:
      guests:
        - { id: ${id}, name: ${vm}, node: ${weak}, memory: 1G, disk: Storage:4G }
    faults:
      - usb-boot: ${weak}
      - usb-boot: ${alsoWeak}
  goal:
    en: >-
      The shop has bought three used servers, and only one has hardware that is fit for ${vm}, its most important VM.
      Find that server, have ${vm} run there, and see to it that this server can get updates.
    es: >-
      La tienda compró tres servidores usados, y solo uno tiene un hardware adecuado para ${vm}, su VM más importante.
      Encuentra ese servidor, haz que ${vm} funcione ahí y logra que ese servidor pueda recibir actualizaciones.
  checks:
    - guest: ${vm}
      state: running
      node: ${fit}
      says:
        en: ${vm} does not run on the server with the best hardware.
        es: ${vm} no funciona en el servidor con el mejor hardware.
    - updates: ${fit}
      says:
        en: The server with the best hardware cannot get updates.
        es: El servidor con el mejor hardware no puede recibir actualizaciones.
  hints:
    - en: Check the nodes, and compare the disks from which they start.
      es: Revisa los nodos y compara los discos desde los que arrancan.
  question:
    text:
      en: >-
        A new node will run VMs with ${memory} GB of memory in all, and hold ${terabytes} TB of Ceph. How many GB of
        memory do you plan for it?
      es: >-
        Un nodo nuevo ejecutará VM con ${memory} GB de memoria en total y tendrá ${terabytes} TB de Ceph. ¿Cuántos GB
        de memoria calculas para él?
    answers:
      - text:
          en: 2 + ${memory} + ${terabytes}
          es: 2 + ${memory} + ${terabytes}
        right: true
        feedback:
          en: Proxmox, the VMs and Ceph each need their own memory.
          es: Proxmox, las VM y Ceph necesitan cada uno su propia memoria.
      - text:
          en: 2 + ${memory}
          es: 2 + ${memory}
        feedback:
          en: 'Ceph needs memory too: 1 GB for each TB.'
          es: 'Ceph también necesita memoria: 1 GB por cada TB.'
      - text:
          en: ${memory} + 2 × ${terabytes}
          es: ${memory} + 2 × ${terabytes}
        feedback:
          en: The 2 GB are for Proxmox itself, and Ceph needs 1 GB for each TB.
          es: Los 2 GB son para el propio Proxmox, y Ceph necesita 1 GB por cada TB.
