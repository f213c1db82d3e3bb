title:
  en: Two nodes lost, and the way back
  es: Dos nodos perdidos y el camino de vuelta
picture: votes
terms: [expected votes, single point of failure, UPS]
explanation:
  en: |
    pve2 and pve3 were on the same power strip, without a UPS: a single point of failure. It has just failed, and both
    VMs of the shop are down. Only one of them is under HA.

    pve1 is healthy, but has one vote of three. Without quorum it starts nothing, and HA cannot help.

    The way back has an order: first quorum, then the other nodes, then each service. Lowering the expected votes by
    force is a last resort: if the missing nodes are in fact running, it causes split brain.
  es: |
    pve2 y pve3 estaban en la misma regleta, sin UPS: un punto único de falla. La regleta acaba de fallar y las dos VM
    de la tienda están caídas. Solo una de ellas está en HA.

    pve1 está sano, pero tiene un voto de tres. Sin quórum no inicia nada, y HA no puede ayudar.

    La recuperación tiene un orden: primero el quórum, luego los demás nodos y después cada servicio. Bajar a la
    fuerza los votos esperados es el último recurso: si los nodos que faltan en realidad siguen funcionando, provoca
    un split brain.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve2, memory: 1G, disk: Storage:4G }
      - { id: 101, name: db1, node: pve3, memory: 1G, disk: Storage:4G }
    ha:
      prefer:
        web: { pve2: 3, pve3: 2, pve1: 1 }
      guests:
        - { guest: 100, prefer: web }
  faults:
    - power-cut: pve2
    - power-cut: pve3
    - wait: 2m

goal:
  en: all three nodes are online, and both VMs run.
  es: que los tres nodos estén en línea y que las dos VM funcionen.
steps:
  - en: 'Look before you act: `/pve quorum`'
    es: 'Observa antes de actuar: `/pve quorum`'
  - en: 'Speed up the clock with `/pve learn speed 10`, and bring one node back: `/pve learn restore pve2`'
    es: 'Acelera el reloj con `/pve aprender velocidad 10` y recupera un nodo: `/pve aprender reconectar pve2`'
  - en: Watch quorum return in `/pve status`. Then bring the other node back.
    es: Mira en `/pve estado` cómo vuelve el quórum. Luego recupera el otro nodo.
  - en: Find out which VM does not come back by itself, and start it.
    es: Averigua qué VM no vuelve por sí sola e iníciala.
checks:
  - online: [pve1, pve2, pve3]
  - guest: web1
    state: running
    says: &stillDown
      en: A VM is still down. The list of VMs shows which.
      es: Una VM sigue caída. La lista de VM muestra cuál.
  - { guest: db1, state: running, says: *stillDown }
hints:
  - en: The third node returns with `/pve learn restore pve3`. Then look at `/pve vm list`.
    es: El tercer nodo vuelve con `/pve aprender reconectar pve3`. Después mira `/pve vm listar`.

question:
  text:
    en: The shop wants to keep quorum when any two nodes fail at once. With one vote each, how many nodes does it need?
    es: >-
      La tienda quiere conservar el quórum aunque fallen dos nodos a la vez. Con un voto cada uno, ¿cuántos nodos
      necesita?
  answers:
    - text:
        en: Five.
        es: Cinco.
      right: true
      feedback:
        en: >-
          Three of five are still a majority. For a small shop, separate power circuits and a UPS are the cheaper
          first step.
        es: >-
          Tres de cinco siguen siendo mayoría. Para una tienda pequeña, el primer paso más barato es separar los
          circuitos eléctricos y poner un UPS.
    - text:
        en: Four.
        es: Cuatro.
      feedback:
        en: 'Two of four would be left: exactly half, which is no majority.'
        es: 'Quedarían dos de cuatro: justo la mitad, que no es mayoría.'
    - text:
        en: Three, with all VMs under HA.
        es: Tres, con todas las VM en HA.
      feedback:
        en: web1 had HA and stayed down. HA needs quorum too.
        es: web1 tenía HA y siguió caída. HA también necesita quórum.

proxmox:
  - title:
      en: Count the votes
      es: Contar los votos
    shell: pvecm status
    clicks: [Datacenter, Summary]

challenge:
  draw:
    protected, plain, other: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id1, id2, id3: 200..299
    alive, burnt, unplugged: [pve1, pve2, pve3]
  start:
    blueprint:
      guests:
        - { id: ${id1}, name: ${protected}, node: ${burnt}, memory: 1G, disk: Storage:4G }
        - { id: ${id2}, name: ${plain}, node: ${unplugged}, memory: 1G, disk: Storage:4G }
        - { id: ${id3}, name: ${other}, node: ${unplugged}, memory: 1G, disk: Storage:4G }
      ha:
        prefer:
          web: { ${burnt}: 3, ${alive}: 2, ${unplugged}: 1 }
        guests:
          - { guest: ${id1}, prefer: web }
    faults:
      - power-cut: ${burnt}
      - power-cut: ${unplugged}
      - wait: 2m
  goal:
    en: >-
      A storm has taken two nodes. The power supply of ${burnt} is burnt, so that node has to stay off. The other one
      can be plugged in again. Get all three VMs of the shop running.
    es: >-
      Una tormenta tumbó dos nodos. La fuente de ${burnt} se quemó, así que ese nodo debe seguir apagado. El otro se
      puede volver a enchufar. Logra que funcionen las tres VM de la tienda.
  checks:
    - online: [${alive}, ${unplugged}]
    - offline: ${burnt}
    - { guest: ${protected}, state: running, startedWithout: ${burnt}, says: *stillDown }
    - { guest: ${plain}, state: running, says: *stillDown }
    - { guest: ${other}, state: running, says: *stillDown }
  hints:
    - en: Two votes are enough. With quorum, HA brings back its own VM within a few minutes; the others are up to you.
      es: Bastan dos votos. Con quórum, HA recupera su propia VM en pocos minutos; las demás dependen de ti.
  question:
    text:
      en: ${burnt} stays off for a week. What happens if ${unplugged} fails again in that time?
      es: ${burnt} seguirá apagado una semana. ¿Qué pasa si ${unplugged} vuelve a fallar en ese tiempo?
    answers:
      - text:
          en: ${alive} can start nothing.
          es: ${alive} no puede iniciar nada.
        right: true
        feedback:
          en: It has one vote of three. Until ${burnt} is repaired, the cluster survives no further failure.
          es: Tiene un voto de tres. Hasta que reparen ${burnt}, el clúster no soporta otra falla.
      - text:
          en: ${alive} takes over the VMs under HA.
          es: ${alive} se hace cargo de las VM en HA.
        feedback:
          en: HA needs quorum too.
          es: HA también necesita quórum.
      - text:
          en: ${alive} goes on as a cluster of one.
          es: ${alive} sigue como un clúster de un nodo.
        feedback:
          en: The votes of the missing nodes are still expected.
          es: Los votos de los nodos que faltan se siguen esperando.
