title:
  en: Templates and containers
  es: Plantillas y contenedores
terms: [template, clone, container, kernel, guest, snapshot, backup]
explanation:
  en: |
    Installing every VM by hand is slow. Instead, you install one and turn it into a template. Each clone of it is a
    new VM, ready in seconds.

    A container is lighter still. It has its own files and programs, but uses the Linux kernel of its node, so it
    needs little memory. Proxmox calls both VMs and containers guests.

    Do not confuse a clone with a snapshot, which lets one guest return to an earlier moment, or with a backup, which
    is a copy kept elsewhere.
  es: |
    Instalar cada VM a mano es lento. En vez de eso, instalas una y la conviertes en plantilla. Cada clon de ella es
    una VM nueva, lista en segundos.

    Un contenedor es todavía más liviano. Tiene sus propios archivos y programas, pero usa el kernel Linux de su nodo,
    así que necesita poca memoria. Proxmox llama guests tanto a las VM como a los contenedores.

    No confundas un clon con un snapshot, que permite devolver un guest a un momento anterior, ni con un respaldo, que
    es una copia guardada en otro lugar.

goal:
  en: a VM cloned from a template and a container are both running.
  es: que funcionen una VM clonada de una plantilla y un contenedor.
steps:
  - en: 'Clone the template: `/pve vm clone debian-12-template web2`'
    es: 'Clona la plantilla: `/pve vm clonar debian-12-template web2`'
  - en: 'Create a container: `/pve ct create proxy1`'
    es: 'Crea un contenedor: `/pve contenedor crear proxy1`'
  - en: Compare their memory in `/pve vm list` and `/pve ct list`, and start whichever is stopped.
    es: Compara su memoria en `/pve vm listar` y `/pve contenedor listar`, e inicia lo que esté detenido.
checks:
  - { guest: any, is: clone, state: running }
  - { guest: any, is: container, state: running }
hints:
  - en: The template itself never starts. A new container starts by itself, but a clone does not.
    es: La plantilla nunca se inicia. Un contenedor nuevo se inicia solo, pero un clon no.

question:
  text:
    en: The accounting program of the shop needs Windows. Where do you run it?
    es: El programa de contabilidad de la tienda necesita Windows. ¿Dónde lo ejecutas?
  answers:
    - text:
        en: In a container, because it is lighter.
        es: En un contenedor, porque es más liviano.
      feedback:
        en: A container uses the kernel of its node, and that is Linux.
        es: Un contenedor usa el kernel de su nodo, y ese kernel es Linux.
    - text:
        en: Directly in a template.
        es: Directamente en una plantilla.
      feedback:
        en: A template never runs. It is only there to be cloned.
        es: Una plantilla nunca se ejecuta. Solo sirve para clonarla.
    - text:
        en: In a VM.
        es: En una VM.
      right: true
      feedback:
        en: A VM has its own kernel, so it can run Windows. Containers are for Linux services.
        es: Una VM tiene su propio kernel, así que puede ejecutar Windows. Los contenedores son para servicios Linux.

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    container: [dns, proxy, cache, vpn, ntp, monitor]
    node: [pve1, pve2, pve3]
  goal:
    en: >-
      The shop needs two services within minutes, so nobody installs anything by hand. ${vm} needs a kernel of its
      own, and its disk on shared storage. ${container} is a small Linux service that should use as little memory as
      possible, on ${node}. Both must run.
    es: >-
      La tienda necesita dos servicios en minutos, así que nadie instala nada a mano. ${vm} necesita un kernel propio,
      y su disco en almacenamiento compartido. ${container} es un pequeño servicio Linux que debe usar la menor
      memoria posible, en ${node}. Los dos deben funcionar.
  checks:
    - { guest: ${vm}, is: clone, state: running, storage: shared }
    - { guest: ${container}, is: container, state: running, node: ${node} }
  hints:
    - en: >-
        One is a clone of the template, and the other a container. The disk of the template is local, so name a
        storage for the clone or move its disk.
      es: >-
        Uno es un clon de la plantilla y el otro, un contenedor. El disco de la plantilla es local: indica un
        almacenamiento para el clon o mueve su disco.
  question:
    text:
      en: Tomorrow ${vm} gets a risky update, and you want to be able to undo it in seconds. What do you make first?
      es: Mañana ${vm} recibe una actualización riesgosa y quieres poder deshacerla en segundos. ¿Qué creas antes?
    answers:
      - text:
          en: A snapshot of ${vm}.
          es: Un snapshot de ${vm}.
        right: true
        feedback:
          en: It returns this guest to an earlier moment.
          es: Devuelve ese guest a un momento anterior.
      - text:
          en: A new clone of the template.
          es: Otro clon de la plantilla.
        feedback:
          en: It would have none of the data of ${vm}.
          es: No tendría ninguno de los datos de ${vm}.
      - text:
          en: A container with the same name.
          es: Un contenedor con el mismo nombre.
        feedback:
          en: That is another guest, and an empty one.
          es: Ese es otro guest, y está vacío.
