title:
  en: Your own storage from three servers
  es: Tu propio almacenamiento con tres servidores
optional: true
picture: ceph
terms: [Ceph, OSD, monitor, pool, degraded]
explanation:
  en: |
    The NAS of lesson 7 was a single point of failure. Ceph builds shared storage from the disks inside the nodes
    instead, and that makes the cluster truly hyperconverged. The price is memory, a fast network and disk space.

    Each of your nodes has two empty disks. A service called OSD runs each disk, and the monitors keep track of which
    OSDs work. A pool stores all data three times, once on each node.

    When a disk fails, its data is degraded: two copies are left, and the VMs keep working. After ten minutes Ceph
    gives up on the disk and makes the third copy again, on the other disk of that node.
  es: |
    El NAS de la lección 7 era un punto único de falla. Ceph, en cambio, crea almacenamiento compartido con los discos
    de los propios nodos, y así el clúster es hiperconvergente de verdad. El precio es memoria, una red rápida y
    espacio en disco.

    Cada uno de tus nodos tiene dos discos vacíos. Un servicio llamado OSD maneja cada disco, y los monitores
    registran qué OSD funcionan. Un pool guarda todos los datos tres veces, una en cada nodo.

    Cuando falla un disco, sus datos quedan degradados: hay dos copias y las VM siguen funcionando. A los diez minutos
    Ceph da el disco por perdido y rehace la tercera copia en el otro disco de ese nodo.

start:
  cluster: no-shared-storage
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: local-lvm:4G }

goal:
  en: web1 runs from Ceph, a disk is pulled out, and all data has three copies again.
  es: que web1 funcione desde Ceph, que haya un disco fuera y que todos los datos vuelvan a tener tres copias.
steps:
  - en: 'Speed up the clock with `/pve learn speed 20`, and see what your disks would give: `/pve ceph plan`'
    es: 'Acelera el reloj con `/pve aprender velocidad 20` y mira cuánto rendirían tus discos: `/pve ceph planificar`'
  - en: 'Build it, confirm, and wait until it has finished: `/pve ceph setup vms`'
    es: 'Instálalo, confirma y espera a que termine: `/pve ceph instalar vms`'
  - en: 'Move the website there: `/pve vm disk move web1 scsi0 vms`'
    es: 'Mueve ahí el sitio web: `/pve vm disco mover web1 scsi0 vms`'
  - en: 'Pull a disk out of a running server: `/pve learn cut pve2 disk`'
    es: 'Saca un disco de un servidor encendido: `/pve aprender cortar pve2 disco`'
  - en: Repeat `/pve ceph status` until Ceph has made the missing copies.
    es: Repite `/pve ceph estado` hasta que Ceph haya rehecho las copias que faltan.
checks:
  - { guest: web1, state: running, storage: ceph }
  - ceph: rebuilt
hints:
  - en: Leave the disk out and all nodes on. `/pve vm list` shows that web1 has never stopped.
    es: Deja el disco fuera y todos los nodos encendidos. `/pve vm listar` muestra que web1 nunca se detuvo.

question:
  text:
    en: Six disks of 1 TB are in a pool with three copies. At most how much data fits?
    es: Hay seis discos de 1 TB en un pool con tres copias. ¿Cuántos datos caben como máximo?
  answers:
    - text:
        en: 6 TB.
        es: 6 TB.
      feedback:
        en: That is the raw space. Everything is stored three times.
        es: Ese es el espacio bruto. Todo se guarda tres veces.
    - text:
        en: 2 TB.
        es: 2 TB.
      right: true
      feedback:
        en: >-
          A third of the raw space. Use much less: to repair itself as it just did, one disk of a node must have room
          for the data of both.
        es: >-
          Un tercio del espacio bruto. Usa bastante menos: para repararse como acaba de hacerlo, en un disco de un
          nodo deben caber los datos de los dos.
    - text:
        en: 5 TB.
        es: 5 TB.
      feedback:
        en: That would be RAID 5 inside one server. Ceph keeps whole copies, so that a whole node can fail.
        es: >-
          Eso sería un RAID 5 dentro de un servidor. Ceph guarda copias completas, para que pueda fallar un nodo
          entero.

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id: 200..299
    home, victim: [pve1, pve2, pve3]
  start:
    cluster: ceph
    blueprint:
      guests:
        - { id: ${id}, name: ${vm}, node: ${home}, memory: 1G, disk: local-lvm:4G }
  goal:
    en: >-
      Ceph is set up, but ${vm} does not use it yet. Put it there, then prove that it outlives the loss of a disk of
      ${victim}: leave that disk out until all data has three copies again. ${vm} may not stop at any time.
    es: >-
      Ceph ya está instalado, pero ${vm} todavía no lo usa. Llévala ahí y demuestra que sobrevive a la pérdida de un
      disco de ${victim}: deja ese disco fuera hasta que todos los datos vuelvan a tener tres copias. ${vm} no puede
      detenerse en ningún momento.
  checks:
    - { guest: ${vm}, state: running, storage: ceph, neverStopped: true }
    - { ceph: rebuilt, node: ${victim} }
  hints:
    - en: >-
        The list of storages shows the name of the Ceph pool. After you have pulled the disk, Ceph waits ten simulated
        minutes.
      es: >-
        La lista de almacenamientos muestra el nombre del pool de Ceph. Después de sacar el disco, Ceph espera diez
        minutos simulados.
  question:
    text:
      en: Now all of ${victim} fails, and stays off. What does Ceph do about the missing copies?
      es: Ahora falla ${victim} entero y queda apagado. ¿Qué hace Ceph con las copias que faltan?
    answers:
      - text:
          en: It goes on with two, until the node is back.
          es: Sigue con dos hasta que el nodo vuelva.
        right: true
        feedback:
          en: Each copy needs a node of its own, and only two are left. The VMs keep working.
          es: Cada copia necesita su propio nodo, y solo quedan dos. Las VM siguen funcionando.
      - text:
          en: It makes them again on the other two nodes.
          es: Las rehace en los otros dos nodos.
        feedback:
          en: Two copies on one node would be lost together, so Ceph does not do that.
          es: Dos copias en un mismo nodo se perderían juntas, así que Ceph no lo hace.
      - text:
          en: It stops the VMs until the node is back.
          es: Detiene las VM hasta que el nodo vuelva.
        feedback:
          en: Two copies are enough to go on reading and writing.
          es: Dos copias bastan para seguir leyendo y escribiendo.
