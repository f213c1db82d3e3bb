title:
  en: Finding faults
  es: Encontrar fallas
terms: [frozen, locked, unplugged, rule, disabled]
explanation:
  en: |
    Look before you repair. `health` checks the whole cluster, but it does not see everything. So ask `why` about each
    VM, and look at its screen with `vm screen`.

    The exam asks for these causes. Each has its sign and its repair:

    - **offline**: `status` lacks a node. `learn restore NODE`
    - **quorum**: it lacks two. `learn restore`
    - **ceph-disk**: `ceph status` has a disk (OSD) down. `learn restore NODE`
    - **full**: `storage list` shows 100 %. Look in `storage contents`, then `storage delete VOLUME`
    - **disabled**: `storage show NAME` says so. `storage update NAME disabled:false`

    `why VM` shows the others:

    - **stopped**: it is off. `vm start VM`
    - **frozen**: paused by a disk error. `vm resume VM`
    - **locked**: a task left its lock. `vm unlock VM`
    - **unplugged**: it runs without network. `vm nic set VM connected:true`
    - **no-ha**: outside HA, or disabled there. `ha add VM` or `ha set VM state:started`
    - **rule**: a restricted group allows one node only. `ha group set GROUP restricted:false`
    - **iso**: a local ISO image. `vm cdrom VM eject`
    - **local-disk**: a disk that only its node has. `vm disk move VM scsi0 Storage`
  es: |
    Mira antes de reparar. `salud` revisa todo el clúster, pero no lo ve todo. Por eso pregunta `porqué` de cada VM y
    mira su pantalla con `vm pantalla`.

    El examen pide estas causas. Cada una tiene su señal y su reparación:

    - **caído**: en `estado` falta un nodo. `aprender reconectar NODO`
    - **quórum**: faltan dos. `aprender reconectar`
    - **disco-ceph**: `ceph estado` tiene un disco (OSD) caído. `aprender reconectar NODO`
    - **lleno**: `almacenamiento listar` marca 100 %. Busca en `almacenamiento contenido` y usa `almacenamiento eliminar VOLUMEN`
    - **desactivado**: lo dice `almacenamiento ver NOMBRE`. `almacenamiento actualizar NOMBRE desactivado:no`

    `porqué VM` muestra las demás:

    - **detenido**: está apagada. `vm iniciar VM`
    - **congelada**: en pausa por un error de disco. `vm reanudar VM`
    - **bloqueada**: una tarea dejó su bloqueo. `vm desbloquear VM`
    - **sin-red**: funciona, pero desconectada. `vm nic cambiar VM conectada:sí`
    - **sin-ha**: fuera de HA, o desactivada ahí. `ha agregar VM` o `ha ajustar VM estado:iniciada`
    - **regla**: un grupo restringido solo permite un nodo. `ha grupo ajustar GRUPO restringido:no`
    - **iso**: una imagen ISO local. `vm cdrom VM expulsar`
    - **disco-local**: un disco que solo tiene su nodo. `vm disco mover VM scsi0 Storage`

start:
  cluster: ceph
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: Storage:4G }
      - { id: 101, name: db1, node: pve2, memory: 1G, disk: vms:4G }
      - { id: 102, name: mail1, node: pve3, memory: 1G, disk: Storage:4G }
      - { id: 103, name: wiki1, node: pve1, memory: 1G, disk: Storage:4G }
    ha:
      prefer: { db: { pve2: 1 } }
      guests: [{ guest: 101, prefer: db }]
  faults:
    - strict-rule: db
    - locked: wiki1
    - unplugged: mail1
    - frozen: web1
    - disabled-storage: NASAccess
    - pulled-disk: pve3
    - wait: 1m

goal:
  en: all four VMs run, connected and unlocked, db1 can fail over, and NASAccess and all Ceph disks work.
  es: que las cuatro VM funcionen, con red y sin bloqueo, que db1 pueda hacer failover y que NASAccess y los discos de Ceph sirvan.
steps:
  - en: 'Find a lock and a restricted group, and repair them: `/pve health`. Backups and repositories can wait.'
    es: 'Encuentra un bloqueo y un grupo restringido, y repáralos: `/pve salud`. Los respaldos y repositorios pueden esperar.'
  - en: 'web1 does not answer. Look, and repair it: `/pve vm screen web1`, `/pve why web1`'
    es: 'web1 no responde. Mira y repárala: `/pve vm pantalla web1`, `/pve porqué web1`'
  - en: 'No mail arrives, and `health` does not say why: `/pve vm screen mail1`, `/pve why mail1`'
    es: 'No llega correo, y `salud` no dice por qué: `/pve vm pantalla mail1`, `/pve porqué mail1`'
  - en: 'Two faults are left: `/pve storage show NASAccess`, `/pve ceph status`'
    es: 'Quedan dos fallas: `/pve almacenamiento ver NASAccess`, `/pve ceph estado`'
checks:
  - guest: web1
    state: running
    unlocked: true
    connected: true
    says:
      en: 'Something is still wrong with web1: `/pve why web1`'
      es: 'Algo sigue mal en web1: `/pve porqué web1`'
  - guest: db1
    state: running
    unlocked: true
    connected: true
    ha: true
    startsAnywhere: true
    says:
      en: 'Something is still wrong with db1: `/pve why db1`'
      es: 'Algo sigue mal en db1: `/pve porqué db1`'
  - guest: mail1
    state: running
    unlocked: true
    connected: true
    says:
      en: 'Something is still wrong with mail1: `/pve why mail1`'
      es: 'Algo sigue mal en mail1: `/pve porqué mail1`'
  - guest: wiki1
    state: running
    unlocked: true
    connected: true
    says:
      en: 'Something is still wrong with wiki1: `/pve why wiki1`'
      es: 'Algo sigue mal en wiki1: `/pve porqué wiki1`'
  - storage: NASAccess
    content: backup
    says:
      en: 'NASAccess cannot take a backup: `/pve storage show NASAccess`'
      es: 'NASAccess no puede recibir un respaldo: `/pve almacenamiento ver NASAccess`'
    solution: storage update NASAccess disabled:false
  - ceph: healthy
hints:
  - en: There are six faults, one in each VM, one in NASAccess and one in Ceph. Under "What to do", `why` has the command for a VM.
    es: Hay seis fallas, una en cada VM, una en NASAccess y una en Ceph. En «Qué hacer», `porqué` trae el comando para una VM.

question:
  text:
    en: Users cannot reach a VM. It is running, and `health` says nothing about it. What do you do first?
    es: Los usuarios no llegan a una VM. Está en ejecución, y `salud` no dice nada de ella. ¿Qué haces primero?
  answers:
    - text:
        en: Nothing. If `health` finds no fault, there is none.
        es: Nada. Si `salud` no encuentra una falla, no la hay.
      feedback:
        en: It finds only what it checks. It did not see that mail1 was disconnected.
        es: Solo encuentra lo que revisa. No vio que mail1 estaba desconectada.
    - text:
        en: Reboot the VM.
        es: Reiniciar la VM.
      feedback:
        en: That interrupts it and erases the evidence, and a disconnected network stays disconnected.
        es: Eso la interrumpe y borra las evidencias, y una red desconectada sigue desconectada.
    - text:
        en: Ask `why`, and look at its screen.
        es: Preguntar `porqué` y mirar su pantalla.
      right: true
      feedback:
        en: Neither changes anything. `why` shows what Proxmox knows of the VM, and the screen what happens inside it.
        es: Ninguno cambia nada. `porqué` muestra lo que Proxmox sabe de la VM, y la pantalla, lo que pasa adentro.
