title:
  en: Quorum
  es: El quórum
picture: votes
terms: [quorum, split brain, QDevice, incident]
explanation:
  en: |
    When a node stops answering, the others cannot tell whether it is off or has only lost its cable. If both sides
    carried on, they could start the same VM twice and ruin its disk. That is called split brain.

    The rule against it is simple: only the side with more than half of all votes may start or change anything. That
    majority is the quorum. With three nodes it takes two votes.

    Try it. An incident card will appear, as it would for the person on call.
  es: |
    Cuando un nodo deja de responder, los demás no saben si se apagó o si solo perdió el cable. Si ambos lados
    siguieran trabajando, podrían iniciar dos veces la misma VM y arruinar su disco. Eso se llama split brain.

    La regla que lo evita es simple: solo el lado con más de la mitad de todos los votos puede iniciar o cambiar algo.
    Esa mayoría es el quórum. Con tres nodos hacen falta dos votos.

    Pruébalo. Aparecerá la tarjeta de un incidente, la misma que recibiría la persona de guardia.

start:
  blueprint:
    guests:
      - { id: 101, name: db1, node: pve1, memory: 1G, disk: Storage:4G }
  faults:
    - stopped: db1

goal:
  en: exactly one node is offline, and you have started db1 all the same.
  es: que haya exactamente un nodo fuera de línea y que, aun así, hayas iniciado db1.
steps:
  - en: 'Count the votes: `/pve quorum`'
    es: 'Cuenta los votos: `/pve quorum`'
  - en: 'Pull the plug of a node: `/pve learn cut pve3`'
    es: 'Desenchufa un nodo: `/pve aprender cortar pve3`'
  - en: After ten seconds count the votes again. Then start db1, to prove that the cluster still takes orders.
    es: >-
      Tras diez segundos cuenta los votos otra vez. Luego inicia db1, para demostrar que el clúster todavía acepta
      órdenes.
checks:
  - offline: any
  - { guest: db1, state: running, startedWithout: any }
hints:
  - en: db1 is on pve1, so pve1 must stay on. You started a VM in lesson 1.
    es: db1 está en pve1, así que pve1 debe seguir encendido. Ya iniciaste una VM en la lección 1.

question:
  text:
    en: A cluster has only two nodes, with one vote each. One fails. Does the other have quorum?
    es: Un clúster tiene solo dos nodos, con un voto cada uno. Uno falla. ¿El otro tiene quórum?
  answers:
    - text:
        en: 'No: one of two is not more than half.'
        es: 'No: uno de dos no es más de la mitad.'
      right: true
      feedback:
        en: That is why high availability takes three nodes, or two and a QDevice that adds a third vote.
        es: Por eso la alta disponibilidad requiere tres nodos, o dos y un QDevice que aporte el tercer voto.
    - text:
        en: 'Yes: half of the votes is enough.'
        es: 'Sí: basta la mitad de los votos.'
      feedback:
        en: If half were enough, a broken cable would leave two sides with quorum.
        es: Si bastara la mitad, un cable roto dejaría dos lados con quórum.
    - text:
        en: Yes, if it is the node that created the cluster.
        es: Sí, si es el nodo que creó el clúster.
      feedback:
        en: That node has one vote like any other.
        es: Ese nodo tiene un voto, como cualquier otro.

proxmox:
  - title:
      en: Count the votes
      es: Contar los votos
    shell: pvecm status
    clicks: [Datacenter, Summary]

challenge:
  draw:
    vm: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id: 200..299
    lost, left, right: [pve1, pve2, pve3]
    nodes: [4, 6, 8, 10]
  start:
    blueprint:
      guests:
        - { id: ${id}, name: ${vm}, node: ${lost}, memory: 1G, disk: Storage:4G }
    faults:
      - stopped: ${vm}
  goal:
    en: >-
      Your boss doubts that the cluster works without ${lost}. Prove it: take ${lost} offline, and start ${vm} while
      it is away. Look where ${vm} is before you pull any plug.
    es: >-
      Tu jefa duda de que el clúster funcione sin ${lost}. Demuéstralo: deja ${lost} fuera de línea e inicia ${vm}
      mientras falta. Mira dónde está ${vm} antes de desenchufar nada.
  checks:
    - guest: ${vm}
      node: [${left}, ${right}]
    - offline: ${lost}
    - { guest: ${vm}, state: running, startedWithout: ${lost} }
  hints:
    - en: A VM cannot start on a node that is off. It can be migrated while it is stopped.
      es: Una VM no puede iniciar en un nodo apagado. Se puede migrar mientras está detenida.
  question:
    text:
      en: >-
        A cluster has ${nodes} nodes in two rooms, half in each. The cable between the rooms breaks. Which room can
        start VMs?
      es: >-
        Un clúster tiene ${nodes} nodos en dos salas, la mitad en cada una. Se rompe el cable entre las salas. ¿Qué
        sala puede iniciar VM?
    answers:
      - text:
          en: Neither of them.
          es: Ninguna de las dos.
        right: true
        feedback:
          en: Exactly half of the votes is no majority. An odd number of votes avoids this tie.
          es: La mitad justa de los votos no es mayoría. Un número impar de votos evita este empate.
      - text:
          en: Both, each with its own nodes.
          es: Las dos, cada una con sus nodos.
        feedback:
          en: That would be split brain, which quorum prevents.
          es: Eso sería un split brain, y el quórum lo impide.
      - text:
          en: The one that runs more VMs.
          es: La que ejecuta más VM.
        feedback:
          en: Nodes vote, VMs do not.
          es: Votan los nodos, no las VM.
