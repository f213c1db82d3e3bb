title:
  en: A shutdown and a crash
  es: Un apagado y una caída
picture: fencing
terms: [drill, downtime, fencing, watchdog]
explanation:
  en: |
    You only know that HA works once you have tried it. A drill predicts what will happen, makes a node fail, measures
    the downtime and switches the node on again.

    A node that shuts down stops its VMs and tells the others. A node that loses power tells nobody: for all they
    know, it is still running web1.

    So HA waits. A node with HA guests that is cut off is reset by its own watchdog after about a minute. That
    guarantee is called fencing, and only after it is it safe to start web1 elsewhere.
  es: |
    Solo sabes que HA funciona cuando lo pruebas. Un simulacro predice qué pasará, hace fallar un nodo, mide el tiempo
    de caída y vuelve a encender el nodo.

    Un nodo que se apaga en orden detiene sus VM y avisa a los demás. Un nodo que pierde la energía no avisa: para los
    otros, podría seguir ejecutando web1.

    Por eso HA espera. A un nodo con guests en HA que queda aislado lo reinicia su propio watchdog tras cerca de un
    minuto. Esa garantía se llama fencing, y solo después es seguro iniciar web1 en otro nodo.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: Storage:4G }
    ha:
      prefer:
        web: { pve1: 3, pve2: 2, pve3: 1 }
      guests:
        - { guest: 100, prefer: web }

goal:
  en: web1 runs again after a shutdown drill and after a crash of its node.
  es: que web1 vuelva a funcionar tras un simulacro de apagado y tras una caída de su nodo.
steps:
  - en: 'Speed up the clock, to wait less: `/pve learn speed 10`'
    es: 'Acelera el reloj, para esperar menos: `/pve aprender velocidad 10`'
  - en: 'Run the shutdown drill, confirm, and wait for its report: `/pve drill run pve1 kind:shutdown`'
    es: 'Ejecuta el simulacro de apagado, confirma y espera su informe: `/pve simulacro ejecutar pve1 kind:shutdown`'
  - en: 'Now with a power loss: `/pve drill run pve1 kind:power`'
    es: 'Ahora con un corte de energía: `/pve simulacro ejecutar pve1 kind:power`'
  - en: 'Compare the two downtimes: `/pve drill history`'
    es: 'Compara los dos tiempos de caída: `/pve simulacro historial`'
checks:
  - { guest: web1, state: running, survived: [shutdown, crash] }
hints:
  - en: Only one drill runs at a time, and it must hit the node that runs web1. `/pve ha status` shows which that is.
    es: >-
      Solo se ejecuta un simulacro a la vez, y debe afectar al nodo donde funciona web1. `/pve ha estado` muestra cuál
      es.

question:
  text:
    en: Next week pve1 has to be switched off for new memory. What gives web1 the shortest downtime?
    es: La próxima semana hay que apagar pve1 para ponerle memoria. ¿Con qué estará web1 menos tiempo caída?
  answers:
    - text:
        en: Pulling the plug, so that HA reacts at once.
        es: Desenchufarlo, para que HA reaccione de inmediato.
      feedback:
        en: HA must first wait for fencing. On a real cluster, a node that was cut off cost 128 to 147 seconds.
        es: HA primero debe esperar el fencing. En un clúster real, un nodo aislado costó de 128 a 147 segundos.
    - text:
        en: Shutting it down, and leaving web1 to HA.
        es: Apagarlo en orden y dejar web1 en manos de HA.
      feedback:
        en: web1 is stopped and starts again elsewhere. On a real cluster that took about a minute.
        es: web1 se detiene y vuelve a iniciar en otro nodo. En un clúster real eso tomó cerca de un minuto.
    - text:
        en: Migrating web1 first, while it runs.
        es: Migrar web1 antes, mientras funciona.
      right: true
      feedback:
        en: >-
          A live migration pauses it for less than a second. HA shortens an outage to minutes but does not prevent it,
          so migrate VMs before planned work.
        es: >-
          Una migración en vivo la pausa menos de un segundo. HA reduce una caída a minutos, pero no la evita: antes
          de un trabajo planificado, migra las VM.

proxmox:
  - title:
      en: Watch HA during a failure
      es: Observar HA durante una falla
    shell: ha-manager status
    clicks: [Datacenter, HA]

challenge:
  draw:
    protected, plain: [blog, wiki, crm, erp, mail, chat, moodle, intranet, portal, agenda]
    id1, id2: 200..299
    home, next, last: [pve1, pve2, pve3]
    seconds: 10..30
  start:
    blueprint:
      guests:
        - { id: ${id1}, name: ${protected}, node: ${home}, memory: 1G, disk: Storage:4G }
        - { id: ${id2}, name: ${plain}, node: ${home}, memory: 1G, disk: Storage:4G }
      ha:
        prefer:
          web: { ${home}: 3, ${next}: 2, ${last}: 1 }
        guests:
          - { guest: ${id1}, prefer: web }
  goal:
    en: >-
      An auditor wants to see ${protected} come back by itself after its node has lost power without warning. Show
      that. Customers are using ${plain}, which must not stop for a moment.
    es: >-
      Un auditor quiere ver que ${protected} vuelve por sí sola cuando su nodo pierde la energía sin aviso.
      Demuéstralo. Hay clientes usando ${plain}, que no puede detenerse ni un momento.
  checks:
    - guest: ${plain}
      state: running
      node: [${next}, ${last}]
      neverStopped: true
    - { guest: ${protected}, state: running, survived: crash }
  hints:
    - en: Both VMs are on the same node. Take one of them to safety before the drill.
      es: Las dos VM están en el mismo nodo. Pon una a salvo antes del simulacro.
  question:
    text:
      en: >-
        The auditor asks why HA does not start ${protected} elsewhere as soon as ${home} has been silent for
        ${seconds} seconds. What do you answer?
      es: >-
        El auditor pregunta por qué HA no inicia ${protected} en otro nodo apenas ${home} lleva ${seconds} segundos
        sin responder. ¿Qué contestas?
    answers:
      - text:
          en: It might still be running on ${home}.
          es: Podría seguir funcionando en ${home}.
        right: true
        feedback:
          en: 'Two copies would ruin its disk. HA waits until the watchdog must have reset the node: fencing.'
          es: >-
            Dos copias arruinarían su disco. HA espera hasta que el watchdog tenga que haber reiniciado el nodo: eso
            es el fencing.
      - text:
          en: Its disk has to be copied to ${next} first.
          es: Antes hay que copiar su disco a ${next}.
        feedback:
          en: The disk is on shared storage. Nothing is copied.
          es: El disco está en almacenamiento compartido. No se copia nada.
      - text:
          en: A person has to approve the failover.
          es: Una persona debe aprobar el failover.
        feedback:
          en: HA acts by itself, also at night.
          es: HA actúa por su cuenta, también de noche.
