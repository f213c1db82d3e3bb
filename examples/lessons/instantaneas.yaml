title: Un camino de vuelta
terms: [snapshot, respaldo]
explanation: |
  Una actualización puede salir mal. Un **snapshot** guarda el estado de una VM, para volver a él en segundos.

  Se guarda junto con el disco de la VM, así que *no es un respaldo*.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: local-lvm:4G }

goal: que web1 funcione y tenga un snapshot.
steps:
  - 'Toma un snapshot: `/pve vm instantánea web1 original`'
  - 'Míralo: `/pve vm instantáneas web1`'
checks:
  - guest: web1
    state: running
    snapshot: any
hints:
  - Un snapshot necesita un nombre. Sirve cualquier palabra.

question:
  text: Se daña el disco de pve1. ¿Qué queda del snapshot?
  answers:
    - text: Todo.
      feedback: ¿Dónde está guardado?
    - text: Nada.
      feedback: Estaba en el mismo disco. Por eso también necesitas respaldos.
      right: true

challenge:
  draw:
    vm: [blog, wiki, crm]
    nodo: [pve1, pve2, pve3]
    gib: 2..8
  start:
    blueprint:
      guests:
        - { id: 200, name: ${vm}, node: ${nodo}, memory: 1G, disk: local-lvm:4G }
    faults:
      - crashed: ${vm}
  goal: ${vm} se cayó. Guarda un snapshot suyo llamado caida y luego haz que funcione con ${gib} GiB de memoria.
  checks:
    - guest: ${vm}
      state: running
      snapshot: caida
      memory: ${gib}G
  hints:
    - Una VM detenida también admite un snapshot, y recibe la memoria nueva de inmediato.
  question:
    text: Devuelves ${vm} a ese snapshot. ¿Qué pasa con los archivos que escribió desde entonces?
    answers:
      - text: Se pierden.
        feedback: El disco vuelve a ese momento.
        right: true
      - text: Se conservan.
        feedback: Al revertir se reemplaza el disco entero.
      - text: Pasan a ${nodo}.
        feedback: Un nodo nunca recibe los archivos de sus VM.
