/**
 * The English and Spanish sentences with which the `why` command explains a guest's state or its choice of node.
 *
 * The texts about what happens next and what to do are in `../prediction/outlook-texts.ts`.
 */
import { defineTranslation } from '../../../core/language.ts'

export const reasonsEn = {
  // The cluster or HA as a whole.
  'no-guest': '{sid} does not exist in this cluster, but HA still lists it. To remove it from HA: ha remove {vmid}',
  'no-quorum':
    'Node {node}, which answered, has no quorum. Nothing is started, moved or changed until the cluster has quorum again. See: quorum',
  'let-go': 'It is being removed from HA.',
  ignored: 'HA ignores it (requested state: ignored). To change that: ha set {vmid} state:started',
  disarmed: 'HA is disarmed ({mode}): it starts, moves and recovers nothing. To arm it: ha arm',
  disarming: 'HA is being disarmed ({mode}) and starts nothing new.',
  template:
    'It is a template, and templates cannot run: HA ends in the state "error". To remove it from HA: ha remove {vmid}',
  'no-master':
    'No HA manager is running yet. It starts within a minute after the first guest is added to HA, if the cluster has quorum.',
  'master-silent':
    'The HA manager on {node} has not been heard from for {seconds} s. Another node takes over after 2 minutes; until then HA does nothing.',
  'master-dead': 'The HA manager on {node} no longer reports. Until one works again, HA does nothing.',
  'dead-lrm': 'Node {node} is online, but its HA service (pve-ha-lrm) no longer reports or has lost its lock.',
  'ha-unknown': 'HA reports "{word}", so whether it protects the guest is unknown.',
  // The guest's process.
  paused: 'It is paused or asleep ({status}). Its last tasks do not show who did that.',
  'paused-by': '{user} paused it (task {type} on {node}).',
  halted: 'QEMU has halted it ({status}). Only a stop and a start bring it back.',
  'start-failed': 'Its start failed and left a process behind, which Proxmox lists as running.',
  unfamiliar: 'Proxmox reports "{status}", a state that Quorum does not know.',
  silent: 'Its node {node} answers, but its own process gives no status in time.',
  // The guest's HA state.
  queued: 'The HA manager has not picked it up yet, which takes up to 10 seconds.',
  error: 'HA does not say why it is in the state "error": a stop failed, or a start ended unexpectedly.',
  'gave-up':
    'Its start failed on {nodes}. HA gave up, since that was all it may try (restarts per node: {restart}, other nodes: {relocate}).',
  'wrong-node': 'HA expects it on {node}, but it is on {real}: it was moved there without HA.',
  clearing: 'It is leaving the HA state "error" on {node}. When its state is "disabled": ha set {vmid} state:started',
  frozen: 'The HA services of {node} are restarting, or the node is rebooting. Until then HA leaves it as it is.',
  'frozen-node-gone':
    'Node {node} went down for a reboot and is not back. HA does not recover guests of a node that reboots. See: ha policy',
  fencing:
    'Its node {node} is offline and being fenced. HA starts it on another node only when it is certain that it no longer runs on {node}.',
  'node-offline': 'Its node {node} is offline.',
  'no-target-strict':
    'Its node {node} failed, and group {rule} allows only {nodes} (restricted). None of them is available.',
  'no-target-apart':
    'Its node {node} failed, and rule {rule} keeps it apart from {sids}, which run on all other nodes.',
  'no-target': 'Its node {node} failed, and HA finds no other node for it.',
  moving: 'It is migrating from {node} to {target} ({how}). To see the task: status',
  'move-fails': 'HA tries to migrate it from {node} to {target} again and again, and fails each time.',
  'stranded-storage': 'It cannot start on {node} or migrate away: {key} is on storage {storage}, which {node} lacks.',
  'stranded-disk':
    'It cannot start on {node} or migrate away: the disk {key} is not on the storage {storage} of {node}.',
  'failed-starts': 'Its start failed on {nodes}. HA tries {node} now.',
  'waits-for-lock':
    'Node {node} waits for its HA lock, up to 2 minutes after it came back. A guest that was migrated there live keeps running.',
  starting: 'HA has ordered its start on {node}.',
  stopping:
    'It is being stopped on {node}. If it does not respond, it is stopped hard after its timeout (60 s by default).',
  'off-as-wanted':
    'It is stopped because that was requested (requested state: stopped). To start it: ha set {vmid} state:started',
  'off-disabled':
    'It is stopped because it is disabled in HA (requested state: disabled). To start it: ha set {vmid} state:started',
  // Why a guest without HA is stopped.
  'off-unmanaged': 'Its last tasks on {node} do not show who stopped it.',
  'stopped-by': '{user} stopped it (task {type} on {node}).',
  'stopped-without-task':
    'No task stopped it: its node failed or restarted, it crashed, or it was shut down from inside.',
  'went-down-with-node': 'It went down with node {node}, and has not run since.',
  'never-started': 'It has not been started since it was created.',
  // Why an HA guest is on its node.
  'away-for-maintenance':
    'It is on {node} because {home} is or was in maintenance, or was shut down under the policy "migrate". It fails back when {home} is online.',
  'leaving-maintenance': 'Node {node} is in maintenance: HA moves it to another node.',
  'cannot-leave': 'Node {node} is in maintenance, but HA cannot move it away.',
  'no-failover': 'If {node} fails, HA finds no other node for it.',
  'placement-unknown': 'Where HA may run it is unknown.',
  'not-avoided': 'It is on {node}. Rule {rule} keeps it away from {avoided}.',
  'failback-drained':
    'It is on {node}, and its failback is off while {drained} is drained. To end that: node undrain {drained}',
  'failback-off':
    'Group {rule} prefers {home}, which is online, but its failback is off. To move it: ha migrate {vmid} {home}',
  'favourite-away': 'It is on {node} because {away}, which group {rule} prefers, is not available.',
  follows: 'It is on {node} because rule {rule} keeps it together with {sids}.',
  'kept-apart': 'Rule {rule} keeps it apart from {sids}, which is on {away}.',
  'on-favourite': 'It is on {node} because group {rule} prefers that node.',
  'disk-lost':
    '{key} is on storage {storage}, which {node} cannot reach: programs inside wait for their disk. Proxmox does nothing about it. See: storage show {storage}',
  'runs-as-wanted': 'HA keeps it running. No group prefers a node for it.',
  // Guests that HA doesn't manage.
  'runs-quorum': 'Quorum itself runs in it: if {node} fails, nobody is alerted.',
  'runs-alone': '{node} is the only node, so it runs only while that is on.',
  'runs-unreplicated':
    'It is not managed by HA: if {node} fails, it stays down. For HA it first needs a replication job in Proxmox.',
  'runs-tied':
    'It is not managed by HA: if {node} fails, it stays down. It uses a disk, device or bridge that another node lacks.',
  'runs-unjudged':
    'It is not managed by HA: if {node} fails, it stays down. Whether it could start on another node is unknown.',
  'runs-unmanaged': 'It is not managed by HA: if {node} fails, it stays down. To change that: ha add {vmid}',
  'is-template': 'It is a template. To make a VM from it: vm clone {vmid} name:NAME',
  'rule-ignored': 'Proxmox ignores rule {rule}, which names it, because it cannot be fulfilled:',
  // What prevents a start on other nodes. `{key}` is a configuration entry, such as `scsi0`.
  'storage-lacking': '{key} is on storage {storage}, which {nodes} cannot reach: it cannot run there.',
  'replica-lacking': '{key} has no replica on {nodes}: it cannot run there.',
  'snippet-lacking':
    '{key} needs the snippet {storage}, which is not shared: it starts on {nodes} only with a copy there.',
  'device-lacking': '{key} is a device or folder of one node: it cannot run on {nodes}.',
  'bridge-lacking': '{key} uses the bridge {storage}, which is missing on {nodes}: it cannot start there.',
  'mapping-lacking': '{key} uses the mapping {storage}, which has no entry for {nodes}: it cannot run there.',
  'content-lacking': '{key} is on {storage}, which no longer allows that content: it cannot start on {nodes}.',
  'threads-lacking': 'It has {storage}, more than the threads of {nodes}: it cannot start there.',
  'machine-lacking': 'QEMU on {nodes} is too old for its machine type {storage}: it cannot start there.',
  'start-unknown': 'Whether it can run on {nodes} is unknown: the details of {key} cannot be read.',
  // Backups, locks and other problems.
  'backup-runs': 'It is being backed up, and stays locked until that ends.',
  'backup-stopped': 'The backup stopped it, and will start it again.',
  'backup-paused': 'The backup paused it, and will resume it.',
  'backup-while-off': 'It was off before its backup began, and stays off afterwards.',
  'backup-not-cause': 'Its backup did not stop or pause it, and will not make it run again.',
  'backup-unclear':
    "A backup starts a guest again only if it ran before. That could not be read from the backup's log.",
  locked: 'It is locked ({lock}): a task is working on it, or was interrupted.',
  'stale-lock': 'It is locked ({lock}), but no task is running for it. Backups and changes fail until it is unlocked.',
  'stale-container-lock':
    'It is locked ({lock}), but no task is running for it. To unlock it, in the shell of {node}: `pct unlock {vmid}`',
  'bridge-missing':
    '{key} uses the bridge {bridge}, which is missing on {node}. Without it, {key} has no link and the guest cannot start. Create the bridge, or choose another: node network {node}',
  unplugged: 'Its network is disconnected ({keys}), so nobody can reach it.',
  pinned: 'The restricted group {rule} allows it only on {node}: if that node fails, HA does not recover it.',
  'own-act': '{sentence}',
  'last-cancelled': '{user} cancelled its last task: {type} on {node}.',
  'last-failure': 'Its last task failed: {type} on {node}. {cause}',
} as const

export const reasonsEs = defineTranslation(reasonsEn, {
  'no-guest': '{sid} no existe en este clúster, pero sigue en HA. Para quitarla de HA: ha remove {vmid}',
  'no-quorum':
    'El nodo {node}, que respondió, no tiene quórum. Nada se inicia, se migra ni se cambia hasta que el clúster vuelva a tener quórum. Mira: quorum',
  'let-go': 'Se está quitando de HA.',
  ignored: 'HA la ignora (estado solicitado: ignored). Para cambiarlo: ha set {vmid} state:started',
  disarmed: 'HA está desarmada ({mode}): no inicia, no migra ni recupera nada. Para armarla: ha arm',
  disarming: 'HA se está desarmando ({mode}) y no empieza nada nuevo.',
  template:
    'Es una plantilla, y las plantillas no se pueden iniciar: en HA termina en el estado «error». Para quitarla de HA: ha remove {vmid}',
  'no-master':
    'Todavía no hay un gestor de HA. Empieza en menos de un minuto desde que se agrega el primer guest a HA, si el clúster tiene quórum.',
  'master-silent':
    'El gestor de HA en {node} no da señales desde hace {seconds} s. Otro nodo toma su lugar a los 2 minutos; hasta entonces HA no hace nada.',
  'master-dead': 'El gestor de HA en {node} ya no da señales. Hasta que uno vuelva a funcionar, HA no hace nada.',
  'dead-lrm': 'El nodo {node} está en línea, pero su servicio de HA (pve-ha-lrm) ya no da señales o perdió su bloqueo.',
  'ha-unknown': 'HA informa «{word}», así que no se sabe si protege al guest.',
  paused: 'Está en pausa o en reposo ({status}). Sus últimas tareas no muestran quién lo hizo.',
  'paused-by': '{user} la puso en pausa (tarea {type} en {node}).',
  halted: 'QEMU interrumpió su ejecución ({status}). Solo vuelve si la detienes y la inicias.',
  'start-failed': 'Su inicio falló y dejó un proceso, que Proxmox muestra en ejecución.',
  unfamiliar: 'Proxmox informa «{status}», un estado que Quorum no conoce.',
  silent: 'Su nodo {node} responde, pero su propio proceso no informa su estado a tiempo.',
  queued: 'El gestor de HA todavía no la tomó, lo que tarda hasta 10 segundos.',
  error: 'HA no dice por qué está en el estado «error»: falló al detenerse, o un inicio terminó de forma inesperada.',
  'gave-up':
    'No se pudo iniciar en {nodes}. HA se rindió, porque no puede intentar más (reinicios por nodo: {restart}, otros nodos: {relocate}).',
  'wrong-node': 'HA la espera en {node}, pero está en {real}: se movió sin HA.',
  clearing:
    'Está saliendo del estado «error» de HA en {node}. Cuando su estado sea «disabled»: ha set {vmid} state:started',
  frozen: 'Los servicios de HA de {node} se están reiniciando, o el nodo se reinicia. Hasta entonces HA no la toca.',
  'frozen-node-gone':
    'El nodo {node} se apagó para reiniciarse y no ha vuelto. HA no recupera guests de un nodo que se reinicia. Mira: ha policy',
  fencing:
    'Su nodo {node} está fuera de línea y en proceso de aislamiento (fencing). HA la inicia en otro nodo solo cuando es seguro que ya no corre en {node}.',
  'node-offline': 'Su nodo {node} está fuera de línea.',
  'no-target-strict':
    'Su nodo {node} falló, y el grupo {rule} solo permite {nodes} (restringido). Ninguno está disponible.',
  'no-target-apart':
    'Su nodo {node} falló, y la regla {rule} la mantiene separada de {sids}, que están en todos los demás nodos.',
  'no-target': 'Su nodo {node} falló, y HA no encuentra otro nodo para ella.',
  moving: 'Está migrando de {node} a {target} ({how}). Para ver la tarea: status',
  'move-fails': 'HA intenta migrarla de {node} a {target} una y otra vez, y siempre falla.',
  'stranded-storage':
    'No puede iniciar en {node} ni migrar: {key} está en el almacenamiento {storage}, que {node} no tiene.',
  'stranded-disk':
    'No puede iniciar en {node} ni migrar: el disco {key} no está en el almacenamiento {storage} de {node}.',
  'went-down-with-node': 'Cayó con el nodo {node}, y no se ha ejecutado desde entonces.',
  'failed-starts': 'No se pudo iniciar en {nodes}. HA prueba ahora en {node}.',
  'waits-for-lock':
    'El nodo {node} espera su bloqueo de HA, hasta 2 minutos después de volver. Un guest que se migró en caliente sigue en ejecución.',
  starting: 'HA ordenó su inicio en {node}.',
  stopping:
    'Se está deteniendo en {node}. Si no responde, se detiene a la fuerza al vencer su tiempo de espera (60 s por defecto).',
  'off-as-wanted':
    'No está en ejecución porque así se solicitó (estado solicitado: stopped). Para iniciarla: ha set {vmid} state:started',
  'off-disabled':
    'No está en ejecución porque está desactivada en HA (estado solicitado: disabled). Para iniciarla: ha set {vmid} state:started',
  'off-unmanaged': 'Sus últimas tareas en {node} no muestran quién la detuvo.',
  'stopped-by': '{user} la detuvo (tarea {type} en {node}).',
  'stopped-without-task':
    'Ninguna tarea la detuvo: su nodo falló o se reinició, tuvo una falla o se apagó desde adentro.',
  'never-started': 'No se ha iniciado desde que se creó.',
  'away-for-maintenance':
    'Está en {node} porque {home} está o estuvo en mantenimiento, o se apagó con la política «migrate». Vuelve (failback) cuando {home} esté en línea.',
  'leaving-maintenance': 'El nodo {node} está en mantenimiento: HA la migra a otro nodo.',
  'cannot-leave': 'El nodo {node} está en mantenimiento, pero HA no puede sacarla de ahí.',
  'no-failover': 'Si {node} falla, HA no encuentra otro nodo para ella.',
  'placement-unknown': 'No se sabe dónde puede ejecutarla HA.',
  'not-avoided': 'Está en {node}. La regla {rule} la mantiene fuera de {avoided}.',
  'failback-drained':
    'Está en {node}, y su failback está desactivado mientras {drained} esté vaciado. Para terminarlo: node undrain {drained}',
  'failback-off':
    'El grupo {rule} prefiere {home}, que está en línea, pero su failback está desactivado. Para migrarla: ha migrate {vmid} {home}',
  'favourite-away': 'Está en {node} porque {away}, que el grupo {rule} prefiere, no está disponible.',
  follows: 'Está en {node} porque la regla {rule} la mantiene junto con {sids}.',
  'kept-apart': 'La regla {rule} la mantiene separada de {sids}, que está en {away}.',
  'on-favourite': 'Está en {node} porque el grupo {rule} prefiere ese nodo.',
  'disk-lost':
    '{key} está en el almacenamiento {storage}, al que {node} no llega: los programas adentro esperan su disco. Proxmox no hace nada al respecto. Mira: storage show {storage}',
  'runs-as-wanted': 'HA la mantiene en ejecución. Ningún grupo prefiere un nodo para ella.',
  'runs-quorum': 'El propio Quorum funciona ahí: si falla {node}, nadie recibe alertas.',
  'runs-alone': '{node} es el único nodo, así que solo funciona mientras ese esté encendido.',
  'runs-unreplicated':
    'No tiene HA: si falla {node}, deja de funcionar. Para HA necesita antes un trabajo de replicación en Proxmox.',
  'runs-tied':
    'No tiene HA: si falla {node}, deja de funcionar. Usa un disco, dispositivo o bridge que le falta a otro nodo.',
  'runs-unjudged': 'No tiene HA: si falla {node}, deja de funcionar. No se sabe si podría iniciar en otro nodo.',
  'runs-unmanaged': 'No tiene HA: si falla {node}, deja de funcionar. Para cambiarlo: ha add {vmid}',
  'is-template': 'Es una plantilla. Para crear una VM con ella: vm clone {vmid} name:NAME',
  'rule-ignored': 'Proxmox ignora la regla {rule}, que la nombra, porque no se puede cumplir:',
  'storage-lacking': '{key} está en el almacenamiento {storage}, al que {nodes} no llega: ahí no se puede iniciar.',
  'replica-lacking': '{key} no tiene réplica en {nodes}: ahí no se puede iniciar.',
  'snippet-lacking':
    '{key} necesita el snippet {storage}, que no es compartido: solo se inicia en {nodes} si ahí hay una copia.',
  'device-lacking': '{key} es un dispositivo o una carpeta de un solo nodo: no se puede iniciar en {nodes}.',
  'bridge-lacking': '{key} usa el bridge {storage}, que falta en {nodes}: ahí no se puede iniciar.',
  'mapping-lacking': '{key} usa el mapeo {storage}, que no incluye a {nodes}: ahí no se puede iniciar.',
  'content-lacking': '{key} está en {storage}, que ya no admite ese contenido: no se puede iniciar en {nodes}.',
  'threads-lacking': 'Tiene {storage}, más que los hilos de {nodes}: ahí no se puede iniciar.',
  'machine-lacking': 'QEMU en {nodes} es muy antiguo para su tipo de máquina {storage}: ahí no se puede iniciar.',
  'start-unknown': 'No se sabe si se puede iniciar en {nodes}: no se pueden leer los detalles de {key}.',
  'backup-runs': 'Se está respaldando, y el bloqueo sigue hasta que el respaldo termine.',
  'backup-stopped': 'El respaldo detuvo el guest, y lo iniciará otra vez.',
  'backup-paused': 'El respaldo pausó la VM, y la reanudará.',
  'backup-while-off': 'El guest estaba apagado antes de su respaldo, y seguirá apagado después.',
  'backup-not-cause': 'El respaldo no detuvo ni pausó el guest, y no lo pondrá otra vez en ejecución.',
  'backup-unclear':
    'Un respaldo solo inicia otra vez un guest que estaba en ejecución. Eso no se pudo leer en su registro.',
  locked: 'Está bloqueada ({lock}): una tarea trabaja en ella, o se interrumpió.',
  'stale-lock':
    'Está bloqueada ({lock}), pero ninguna tarea trabaja en ella. Los respaldos y los cambios fallan hasta que se desbloquee.',
  'stale-container-lock':
    'Está bloqueado ({lock}), pero ninguna tarea trabaja en él. Para desbloquearlo, en la shell de {node}: `pct unlock {vmid}`',
  'bridge-missing':
    '{key} usa el bridge {bridge}, que falta en {node}. Sin él, {key} no tiene enlace y el guest no puede iniciar. Crea el bridge, o elige otro: node network {node}',
  unplugged: 'Su red está desconectada ({keys}), así que no recibe conexiones.',
  pinned: 'El grupo restringido {rule} solo la permite en {node}: si ese nodo falla, HA no la recupera.',
  'own-act': '{sentence}',
  'last-cancelled': '{user} canceló su última tarea: {type} en {node}.',
  'last-failure': 'Su última tarea falló: {type} en {node}. {cause}',
})
