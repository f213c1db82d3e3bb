title:
  en: High availability and HA groups
  es: Alta disponibilidad y grupos de HA
picture: priorities
terms: [HA, HA group, priority, failover, failback]
explanation:
  en: |
    A cluster does not rescue a VM by itself. You have to put the VM under high availability (HA). Then, if its node
    fails, HA starts it on another one: a failover.

    An HA group says where. Each node has a priority, and HA picks the online node with the highest. When a better
    node returns, the VM moves back: a failback. Proxmox VE 9 calls the group a node affinity rule.

    A failover only works if the other node has everything that the VM uses. Somebody has left an ISO image from the
    local storage of pve1 in the drive of web1, a classic mistake.
  es: |
    Un clúster no rescata una VM por sí solo. Tienes que ponerla en alta disponibilidad (HA). Entonces, si su nodo
    falla, HA la inicia en otro: eso es un failover.

    Un grupo de HA indica dónde. Cada nodo tiene una prioridad, y HA elige el nodo en línea con la más alta. Cuando
    vuelve un nodo mejor, la VM regresa: eso es un failback. Proxmox VE 9 llama al grupo regla de afinidad de nodos.

    El failover solo funciona si el otro nodo tiene todo lo que usa la VM. Alguien dejó en la unidad de web1 una
    imagen ISO del almacenamiento local de pve1, un error clásico.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: Storage:4G, iso: local:iso/alpine-virt-3.22.iso }

goal:
  en: HA keeps web1 running, in a group of three nodes with different priorities, and web1 can start on all of them.
  es: >-
    que HA mantenga web1 en ejecución, en un grupo de tres nodos con prioridades distintas, y que web1 pueda iniciar
    en todos.
steps:
  - en: 'Create the group: `/pve ha group create web nodes:pve1:3,pve2:2,pve3:1`'
    es: 'Crea el grupo: `/pve ha grupo crear web nodes:pve1:3,pve2:2,pve3:1`'
  - en: 'Eject the ISO image: `/pve vm cdrom web1 eject`'
    es: 'Expulsa la imagen ISO: `/pve vm cdrom web1 eject`'
  - en: 'Put web1 under HA: `/pve ha add web1 group:web`'
    es: 'Pon web1 en HA: `/pve ha agregar web1 group:web`'
  - en: 'Ask what would happen if pve1 failed: `/pve impact pve1`'
    es: 'Pregunta qué pasaría si fallara pve1: `/pve impacto pve1`'
checks:
  - { guest: web1, ha: true, prefers: any, startsAnywhere: true }
hints:
  - en: '`/pve ha status` shows what HA manages, and `/pve ha group list` shows the priorities.'
    es: '`/pve ha estado` muestra qué administra HA, y `/pve ha grupo listar` muestra las prioridades.'

question:
  text:
    en: The priorities are pve1:3, pve2:2 and pve3:1. pve1 fails. Where does web1 start?
    es: Las prioridades son pve1:3, pve2:2 y pve3:1. Falla pve1. ¿Dónde inicia web1?
  answers:
    - text:
        en: On pve3, because 1 comes first.
        es: En pve3, porque el 1 va primero.
      feedback:
        en: 'The number is a priority, not a place in a queue: the highest wins.'
        es: 'El número es una prioridad, no un turno: gana el más alto.'
    - text:
        en: On pve2.
        es: En pve2.
      right: true
      feedback:
        en: >-
          It has the highest priority of the nodes that are left. In the next lesson you will measure how long that
          takes.
        es: Tiene la prioridad más alta de los nodos que quedan. En la próxima lección medirás cuánto tarda.
    - text:
        en: On pve2 and pve3 at once.
        es: En pve2 y pve3 a la vez.
      feedback:
        en: Two copies would write to one disk and ruin it. HA runs exactly one.
        es: Dos copias escribirían en un mismo disco y lo arruinarían. HA ejecuta exactamente una.

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id: 200..299
    first, second, third: [pve1, pve2, pve3]
  start:
    blueprint:
      guests:
        - { id: ${id}, name: ${vm}, node: ${first}, memory: 1G, disk: local-lvm:4G }
  goal:
    en: >-
      ${vm} must come back by itself when its node fails. It should run on ${first}, failing that on ${second}, and on
      ${third} only as a last resort. Make sure that it could really start on all three.
    es: >-
      ${vm} debe volver por sí sola cuando falle su nodo. Debe funcionar en ${first}; si no se puede, en ${second}, y
      en ${third} solo como último recurso. Asegúrate de que de verdad pueda iniciar en los tres.
  checks:
    - guest: ${vm}
      ha: true
      prefers: [${first}, ${second}, ${third}]
      startsAnywhere: true
  hints:
    - en: The first choice gets the highest number. Before that, look where the disk of the VM is.
      es: La primera opción lleva el número más alto. Antes de eso, mira dónde está el disco de la VM.
  question:
    text:
      en: ${first} fails, and HA starts ${vm} elsewhere. An hour later ${first} is back. Where does ${vm} end up?
      es: Falla ${first} y HA inicia ${vm} en otro nodo. Una hora después ${first} vuelve. ¿Dónde termina ${vm}?
    answers:
      - text:
          en: On ${first}.
          es: En ${first}.
        right: true
        feedback:
          en: 'It has the highest priority, so HA moves the VM back: a failback.'
          es: 'Tiene la prioridad más alta, así que HA la devuelve: eso es un failback.'
      - text:
          en: On ${second}.
          es: En ${second}.
        feedback:
          en: It runs there only while the better node is away.
          es: Ahí funciona solo mientras falta el nodo mejor.
      - text:
          en: On ${third}.
          es: En ${third}.
        feedback:
          en: That is the last resort, with the lowest priority.
          es: Ese es el último recurso, con la prioridad más baja.
