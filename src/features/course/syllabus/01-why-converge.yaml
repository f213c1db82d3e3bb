title:
  en: Why converge
  es: Por qué converger
picture: migration
terms: [hyperconvergence, hypervisor, VM, node, cluster, migration]
explanation:
  en: |
    A small shop has one server for its website and another for its database. Both are idle most of the day, and
    whenever one needs a repair, the shop stops selling.

    A hypervisor runs each service in a virtual machine (VM), several on one server. Servers that work together are
    the nodes of a cluster, and a VM can move between them. When the same nodes provide computing, storage and
    network, all managed from one place, that is hyperconvergence.

    You have three simulated nodes of your own, so you cannot break anything real. Each lesson prepares them afresh.
    Today pve1 needs maintenance, and the website web1 runs on it.
  es: |
    Una tienda pequeña tiene un servidor para su sitio web y otro para su base de datos. Ambos pasan casi todo el día
    desocupados y, cada vez que hay que reparar uno, la tienda deja de vender.

    Un hipervisor ejecuta cada servicio en una máquina virtual (VM), varias en un mismo servidor. Los servidores que
    trabajan juntos son los nodos de un clúster, y una VM puede pasar de uno a otro. Cuando los mismos nodos aportan
    cómputo, almacenamiento y red, y todo se administra desde un solo lugar, se habla de hiperconvergencia.

    Tienes tres nodos simulados solo para ti, así que no puedes dañar nada real. Cada lección los prepara de nuevo.
    Hoy pve1 necesita mantenimiento, y ahí funciona el sitio web, web1.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: Storage:4G }
      - { id: 101, name: db1, node: pve2, memory: 1G, disk: Storage:4G }
  faults:
    - stopped: db1

goal:
  en: the database db1 runs, and web1 has moved to another node without stopping.
  es: que la base de datos db1 funcione, y que web1 haya pasado a otro nodo sin detenerse.
steps:
  - en: 'See which VMs exist and where they are: `/pve vm list`'
    es: 'Mira qué VM hay y dónde están: `/pve vm listar`'
  - en: 'Start the database: `/pve vm start db1`'
    es: 'Inicia la base de datos: `/pve vm iniciar db1`'
  - en: 'Move the website without stopping it: `/pve vm migrate web1 pve2`'
    es: 'Mueve el sitio web sin detenerlo: `/pve vm migrar web1 pve2`'
checks:
  - { guest: db1, state: running }
  - { guest: web1, state: running, node: [pve2, pve3], neverStopped: true }
hints:
  - en: >-
      Type each command in the chat, and wait until its card shows that it has finished. `/pve vm list` shows what has
      changed.
    es: >-
      Escribe cada comando en el chat y espera a que su tarjeta indique que terminó. Con `/pve vm listar` ves qué
      cambió.

question:
  text:
    en: What has the shop gained by running its website in a cluster?
    es: ¿Qué ganó la tienda al tener su sitio web en un clúster?
  answers:
    - text:
        en: The website runs three times as fast.
        es: El sitio funciona tres veces más rápido.
      feedback:
        en: A VM runs on one node at a time and uses only the processors of that node.
        es: Una VM funciona en un solo nodo a la vez y usa únicamente los procesadores de ese nodo.
    - text:
        en: A server can be repaired while the website stays up.
        es: Puede reparar un servidor sin cerrar el sitio.
      right: true
      feedback:
        en: 'The service is no longer tied to one server: pve1 can now be switched off, and web1 keeps running.'
        es: 'El servicio ya no depende de un servidor en particular: ahora puedes apagar pve1 y web1 sigue funcionando.'
    - text:
        en: It no longer needs backups of its data.
        es: Ya no necesita respaldos de sus datos.
      feedback:
        en: A cluster does not bring back a deleted file. Only a backup does.
        es: Un clúster no recupera un archivo borrado. Eso solo lo hace un respaldo.

challenge:
  draw:
    one, two, idle: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id1, id2, id3: 200..299
    busy, left, right: [pve1, pve2, pve3]
    cores: 2..8
  start:
    blueprint:
      guests:
        - { id: ${id1}, name: ${one}, node: ${busy}, memory: 1G, disk: Storage:4G }
        - { id: ${id2}, name: ${two}, node: ${busy}, memory: 1G, disk: Storage:4G }
        - { id: ${id3}, name: ${idle}, node: ${left}, memory: 1G, disk: Storage:4G }
    faults:
      - stopped: ${idle}
  goal:
    en: >-
      A fan of ${busy} will be replaced today. Move ${one} to ${left} and ${two} to ${right}; neither may stop for a
      moment. One other VM was left switched off, and must run too.
    es: >-
      Hoy cambian un ventilador de ${busy}. Lleva ${one} a ${left} y ${two} a ${right}; ninguna puede detenerse ni un
      momento. Otra VM quedó apagada y también debe funcionar.
  checks:
    - { guest: ${one}, state: running, node: ${left}, neverStopped: true }
    - { guest: ${two}, state: running, node: ${right}, neverStopped: true }
    - guest: ${idle}
      state: running
      says:
        en: One VM is still switched off.
        es: Una VM sigue apagada.
  hints:
    - en: A VM that runs can be migrated as it is. The list of VMs shows which one is stopped.
      es: Una VM en ejecución se puede migrar tal como está. La lista de VM muestra cuál está detenida.
  question:
    text:
      en: ${one} now runs on ${left}, and is given ${cores} cores. Whose processors does it use?
      es: ${one} funciona ahora en ${left} y recibe ${cores} núcleos. ¿De quién son los procesadores que usa?
    answers:
      - text:
          en: Only those of ${left}.
          es: Solo de ${left}.
        right: true
        feedback:
          en: A VM runs on one node at a time, and has left nothing behind on ${busy}.
          es: Una VM funciona en un solo nodo a la vez, y no dejó nada en ${busy}.
      - text:
          en: Those of ${busy}, where it was created.
          es: De ${busy}, donde se creó.
        feedback:
          en: Then ${busy} could not be switched off for its repair.
          es: Entonces no se podría apagar ${busy} para repararlo.
      - text:
          en: Those of all three nodes together.
          es: De los tres nodos a la vez.
        feedback:
          en: A cluster does not add up processors for one VM.
          es: Un clúster no suma procesadores para una misma VM.
