title:
  en: Choosing a platform
  es: Elegir una plataforma
terms: [scalability, Proxmox VE, oVirt, OpenStack]
explanation:
  en: |
    The shop cannot pay for licenses, which rules out VMware and Nutanix. Three free platforms remain: Proxmox VE,
    oVirt and OpenStack.

    A decision matrix scores each of them from 1 to 3 on six criteria. You give each criterion a weight, from 0 (does
    not matter) to 5 (essential). The highest sum of score × weight wins.

    With equal weights the totals are 17, 16 and 14. But a shop with one technician does not need what a cloud
    provider needs.
  es: |
    La tienda no puede pagar licencias, lo que descarta a VMware y Nutanix. Quedan tres plataformas libres: Proxmox
    VE, oVirt y OpenStack.

    Una matriz de decisión califica a cada una de 1 a 3 en seis criterios. Tú le das a cada criterio un peso, de 0 (no
    importa) a 5 (indispensable). Gana la mayor suma de puntaje × peso.

    Con pesos iguales los totales son 17, 16 y 14. Pero una tienda con un solo técnico no necesita lo mismo que un
    proveedor de nube.

goal:
  en: >-
    compare once with easy installation weighing more than scalability, and find other weights with which OpenStack
    wins.
  es: >-
    comparar una vez dando más peso a la instalación fácil que a la escalabilidad, y encontrar otros pesos con los que
    gane OpenStack.
steps:
  - en: 'See the matrix with equal weights: `/pve learn compare`'
    es: 'Mira la matriz con pesos iguales: `/pve aprender comparar`'
  - en: 'Choose weights for the shop, for example: `/pve learn compare installation:5 ha:4 scalability:1`'
    es: 'Elige pesos para la tienda, por ejemplo: `/pve aprender comparar instalación:5 ha:4 escalabilidad:1`'
  - en: Now think like a provider with a thousand servers. Change the weights until OpenStack wins.
    es: Ahora piensa como un proveedor con mil servidores. Cambia los pesos hasta que gane OpenStack.
checks:
  - comparison: any
    order: [installation, scalability]
    says:
      en: 'A comparison for the shop is missing: `installation` must weigh more than `scalability`.'
      es: 'Falta una comparación para la tienda: `instalación` debe pesar más que `escalabilidad`.'
  - comparison: OpenStack
    says:
      en: OpenStack has not won with any of your weights yet. A tie does not count.
      es: OpenStack todavía no gana con ninguno de tus pesos. Un empate no cuenta.
hints:
  - en: Look for the only row in which OpenStack scores highest. Raise that weight, and lower those of its weak rows.
    es: Busca la única fila en la que OpenStack supera a las demás. Sube ese peso y baja los de sus filas débiles.

question:
  text:
    en: The scores stayed the same, yet the winner changed. What does that show?
    es: Los puntajes no cambiaron, pero ganó otra plataforma. ¿Qué demuestra eso?
  answers:
    - text:
        en: The matrix has a mistake.
        es: La matriz tiene un error.
      feedback:
        en: Both sums are right. Think about what you changed between them.
        es: Las dos sumas son correctas. Piensa en qué cambiaste entre una y otra.
    - text:
        en: OpenStack is the best platform for everybody.
        es: OpenStack es la mejor plataforma para todos.
      feedback:
        en: It only won when growing mattered much more than being easy to install.
        es: Solo ganó cuando crecer importaba mucho más que instalar con facilidad.
    - text:
        en: The best platform depends on what the company needs.
        es: La mejor plataforma depende de lo que necesita la empresa.
      right: true
      feedback:
        en: The weights express those needs. For a small team Proxmox VE wins, so this course uses it.
        es: Los pesos expresan esas necesidades. Para un equipo pequeño gana Proxmox VE, y por eso se usa en este curso.

proxmox:
  - title:
      en: See which version of Proxmox VE a server has
      es: Ver qué versión de Proxmox VE tiene un servidor
    shell: pveversion -v
    clicks: [pve1, Summary, Package versions]

challenge:
  draw:
    criterion: [ha, resources]
    weight: 2..4
    support: 2..5
  goal:
    en: >-
      Two customers ask for advice. The first insists on `${criterion}:${weight}`: keep that weight, and choose the
      others so that OpenStack wins. The second insists on `support:${support}`: keep that one, and make Proxmox VE
      and oVirt tie for first place.
    es: >-
      Dos clientes piden consejo. El primero exige `${criterion}:${weight}`: conserva ese peso y elige los demás para
      que gane OpenStack. El segundo exige `support:${support}`: conserva ese y logra que Proxmox VE y oVirt empaten
      en el primer lugar.
  checks:
    - comparison: OpenStack
      weights: ${criterion}:${weight}
      says:
        en: No comparison fits the first customer yet.
        es: Ninguna comparación sirve todavía para el primer cliente.
    - comparison: [Proxmox VE, oVirt]
      weights: support:${support}
      says:
        en: No comparison fits the second customer yet.
        es: Ninguna comparación sirve todavía para el segundo cliente.
  hints:
    - en: Only rows with different scores decide. A weight of 0 takes a row out.
      es: Solo deciden las filas con puntajes distintos. Un peso de 0 elimina la fila.
  question:
    text:
      en: All three platforms score 3 in support. What happens when its weight rises from 1 to ${support}?
      es: Las tres plataformas tienen 3 en soporte. ¿Qué pasa cuando su peso sube de 1 a ${support}?
    answers:
      - text:
          en: The totals rise, and the winner stays.
          es: Los totales suben y gana la misma.
        right: true
        feedback:
          en: Each gets the same extra points, so only differences decide.
          es: Todas reciben los mismos puntos extra; solo deciden las diferencias.
      - text:
          en: The leader gains on the other two.
          es: La que va primero aumenta su ventaja.
        feedback:
          en: The other two get the same extra points.
          es: Las otras dos reciben los mismos puntos extra.
      - text:
          en: The three platforms end up in a tie.
          es: Las tres plataformas terminan empatadas.
        feedback:
          en: The differences in the other rows remain.
          es: Las diferencias de las otras filas se mantienen.
