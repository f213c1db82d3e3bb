title:
  en: The network
  es: La red
picture: network
terms: [bridge, network card, IP address, Corosync]
explanation:
  en: |
    A VM has no cable. It plugs into a bridge: a switch made of software inside the node, which reaches the outside
    through a real network card.

    Each of your nodes has two cards. eno1 belongs to the bridge vmbr0, which has the IP address of the node. The
    three addresses are in one range, 172.16.1.x, so the nodes reach each other. eno2 is free.

    Over vmbr0, a service called Corosync keeps checking which nodes are there. If VMs fill that cable, its messages
    are late and a healthy node seems to have failed. So VMs should get a network of their own.
  es: |
    Una VM no tiene cable. Se conecta a un bridge (puente): un switch de software dentro del nodo, que sale al
    exterior por una tarjeta de red real.

    Cada uno de tus nodos tiene dos tarjetas. eno1 pertenece al bridge vmbr0, que lleva la dirección IP del nodo. Las
    tres direcciones están en un mismo rango, 172.16.1.x, y por eso los nodos se comunican. eno2 está libre.

    Por vmbr0, un servicio llamado Corosync comprueba sin parar qué nodos están presentes. Si las VM saturan ese
    cable, sus mensajes llegan tarde y un nodo sano parece caído. Por eso conviene que las VM tengan su propia red.

goal:
  en: all three nodes have a second bridge on eno2, with the same name.
  es: que los tres nodos tengan un segundo bridge sobre eno2, con el mismo nombre.
steps:
  - en: 'Look at the cards and bridges: `/pve node network`'
    es: 'Mira las tarjetas y los bridges: `/pve nodo red`'
  - en: 'Create the bridge on pve1, and confirm: `/pve node network pve1 vmbr1 type:bridge ports:eno2`'
    es: 'Crea el bridge en pve1 y confirma: `/pve nodo red pve1 vmbr1 type:bridge ports:eno2`'
  - en: Create it on the other two nodes.
    es: Créalo en los otros dos nodos.
checks:
  - bridge: any
hints:
  - en: Use the same name and `ports:eno2` on every node. You can name several nodes, separated by commas.
    es: Usa el mismo nombre y `ports:eno2` en todos los nodos. Puedes indicar varios nodos, separados por comas.

question:
  text:
    en: Why must the bridge have the same name on every node?
    es: ¿Por qué el bridge debe llamarse igual en todos los nodos?
  answers:
    - text:
        en: So that the nodes share one IP address.
        es: Para que los nodos compartan una dirección IP.
      feedback:
        en: Each node keeps its own address. A bridge for VMs does not even need one.
        es: Cada nodo conserva su dirección. Un bridge para VM ni siquiera necesita una.
    - text:
        en: So that a VM finds its network when it moves to another node.
        es: Para que una VM encuentre su red cuando pasa a otro nodo.
      right: true
      feedback:
        en: The configuration of a VM names its bridge. On a node without that bridge, the VM cannot start.
        es: La configuración de una VM nombra su bridge. En un nodo que no lo tiene, la VM no puede iniciar.
    - text:
        en: So that the network is faster.
        es: Para que la red sea más rápida.
      feedback:
        en: Speed depends on cards and cables. Think about the migration in lesson 1.
        es: La velocidad depende de tarjetas y cables. Piensa en la migración de la lección 1.

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id: 200..299
    home, spare, other: [pve1, pve2, pve3]
    number: 2..40
  start:
    blueprint:
      guests:
        - { id: ${id}, name: ${vm}, node: ${home}, memory: 1G, disk: Storage:4G }
  goal:
    en: >-
      ${vm} fills the cable that Corosync uses. Connect it to a bridge of its own, called vmbr${number}, on the free
      card. The bridge must exist on the node of ${vm}, and on ${spare}, to which the VM may move. `/pve help vm nic`
      lists the commands for the network card of a VM.
    es: >-
      ${vm} satura el cable que usa Corosync. Conéctala a un bridge propio, llamado vmbr${number}, sobre la tarjeta
      libre. El bridge debe existir en el nodo de ${vm} y en ${spare}, adonde la VM podría pasar. `/pve ayuda vm nic`
      lista los comandos para la tarjeta de red de una VM.
  checks:
    - bridge: vmbr${number}
      nodes: [${home}, ${spare}]
    - guest: ${vm}
      state: running
      node: [${home}, ${spare}]
      bridge: vmbr${number}
  hints:
    - en: >-
        First create the bridge on both nodes, with the card eno2 as its port. Then change the bridge of the card net0
        of the VM.
      es: >-
        Primero crea el bridge en los dos nodos, con la tarjeta eno2 como puerto. Luego cambia el bridge de la tarjeta
        net0 de la VM.
  question:
    text:
      en: Only ${home} and ${spare} have vmbr${number}. What happens if you try to start ${vm} on ${other}?
      es: Solo ${home} y ${spare} tienen vmbr${number}. ¿Qué pasa si intentas iniciar ${vm} en ${other}?
    answers:
      - text:
          en: It does not start there.
          es: No inicia ahí.
        right: true
        feedback:
          en: Its configuration names a bridge that this node lacks.
          es: Su configuración nombra un bridge que ese nodo no tiene.
      - text:
          en: It starts, and uses vmbr0 instead.
          es: Inicia y usa vmbr0 en su lugar.
        feedback:
          en: Proxmox never puts a VM into another network by itself.
          es: Proxmox nunca pasa una VM a otra red por su cuenta.
      - text:
          en: It starts, and uses the bridge of ${home}.
          es: Inicia y usa el bridge de ${home}.
        feedback:
          en: A bridge exists only inside its own node.
          es: Un bridge solo existe dentro de su propio nodo.
