title:
  en: Create a cluster and join it
  es: Crear un clúster y unirse
terms: [vote, fingerprint]
explanation:
  en: |
    So far you were given a finished cluster. Now you have three freshly installed servers that work on their own.

    One of them creates the cluster, and the others join it one at a time. A joining server recognizes the cluster by
    the fingerprint of its certificate, and then replaces its own configuration with that of the cluster.

    From then on all nodes have the same list of VMs, storages and users, and each node has one vote.
  es: |
    Hasta ahora recibías un clúster ya armado. Esta vez tienes tres servidores recién instalados, cada uno por su
    cuenta.

    Uno de ellos crea el clúster y los demás se unen de uno en uno. El servidor que se une reconoce al clúster por la
    huella de su certificado, y luego reemplaza su propia configuración por la del clúster.

    Desde entonces todos los nodos tienen la misma lista de VM, almacenamientos y usuarios, y cada nodo tiene un voto.

start:
  cluster: separate-hosts

goal:
  en: pve1, pve2 and pve3 are online in one cluster, with any name.
  es: que pve1, pve2 y pve3 estén en línea en un mismo clúster, con el nombre que quieras.
steps:
  - en: 'Create the cluster on pve1, and confirm: `/pve cluster create shop`'
    es: 'Crea el clúster en pve1 y confirma: `/pve cluster crear tienda`'
  - en: 'When that has finished, add the second server: `/pve cluster join pve2`'
    es: 'Cuando termine, une el segundo servidor: `/pve cluster unir pve2`'
  - en: Add the third one, and count the votes with `/pve cluster info`.
    es: Une el tercero y cuenta los votos con `/pve cluster info`.
checks:
  - cluster: any
hints:
  - en: A join takes a while. Wait until its card has finished before you start the next one.
    es: Unir un servidor toma un rato. Espera a que su tarjeta termine antes de unir el siguiente.

question:
  text:
    en: Why must a server have no VMs when it joins?
    es: ¿Por qué un servidor no debe tener VM al unirse?
  answers:
    - text:
        en: A cluster can only run new VMs.
        es: Un clúster solo puede ejecutar VM nuevas.
      feedback:
        en: The server that creates the cluster keeps its VMs. What happens to one that joins?
        es: El servidor que crea el clúster conserva sus VM. ¿Qué le pasa al que se une?
    - text:
        en: Each VM would use up one vote.
        es: Cada VM gastaría un voto.
      feedback:
        en: Nodes vote, VMs do not.
        es: Votan los nodos, no las VM.
    - text:
        en: The configuration of the cluster replaces its own.
        es: La configuración del clúster reemplaza la suya.
      right: true
      feedback:
        en: Its list of VMs would be lost, so Proxmox refuses the join. Back them up first, and restore them afterwards.
        es: Su lista de VM se perdería, y por eso Proxmox rechaza la unión. Respáldalas antes y restáuralas después.

challenge:
  draw:
    name: [andes, pacifico, caribe, pampa, sierra, delta, austral, volcan]
    partner, outsider: [pve2, pve3]
    vms: 2..9
  goal:
    en: >-
      A branch office needs a cluster called ${name}, made of pve1 and ${partner}. The third server belongs to a
      customer and must stay outside.
    es: >-
      Una sucursal necesita un clúster llamado ${name}, formado por pve1 y ${partner}. El tercer servidor es de un
      cliente y debe quedar fuera.
  checks:
    - cluster: ${name}
      nodes: [pve1, ${partner}]
  hints:
    - en: One server creates the cluster, with its final name. When that has finished, the other one joins.
      es: Un servidor crea el clúster, con su nombre definitivo. Cuando eso termina, el otro se une.
  question:
    text:
      en: A year later ${outsider} is to join ${name} too. By then it runs ${vms} VMs. What do you do first?
      es: Un año después ${outsider} también debe unirse a ${name}. Para entonces ejecuta ${vms} VM. ¿Qué haces primero?
    answers:
      - text:
          en: Back up its VMs and delete them.
          es: Respaldar sus VM y eliminarlas.
        right: true
        feedback:
          en: A server joins without VMs. You restore them into the cluster afterwards.
          es: Un servidor se une sin VM. Después las restauras en el clúster.
      - text:
          en: Shut down its VMs and leave them there.
          es: Apagar sus VM y dejarlas ahí.
        feedback:
          en: A stopped VM is still in the configuration that the join replaces.
          es: Una VM detenida sigue en la configuración que la unión reemplaza.
      - text:
          en: Create a second cluster called ${name} on it.
          es: Crear en él otro clúster llamado ${name}.
        feedback:
          en: Two clusters do not merge, whatever their names.
          es: Dos clústeres no se fusionan, se llamen como se llamen.
