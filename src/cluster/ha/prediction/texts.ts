/**
 * The English and Spanish texts for failure predictions, as shown by the `impact` command and by drills.
 *
 * `outcomes` says what would happen to a guest, and `predictions` says why. The keys of `predictions` also define the
 * `PredictionCode` type.
 */
import { defineTranslation } from '../../../core/language.ts'
import type { DrillKind, PredictedOutcome } from './impact.ts'

export const impactEn = {
  outcomes: {
    moves: 'restarts on {to}',
    migrates: 'migrates live to {to}',
    relocates: 'restarts on {to}',
    waits: 'down until {node} is back',
    down: 'stays down',
    off: 'is stopped',
    stalls: 'hangs on {node}, but is shown as running',
    stays: 'keeps running',
    unknown: 'unknown',
  } as const satisfies Record<PredictedOutcome, string>,
  predictions: {
    recovered: 'HA would recover it on {to}, the node with the fewest HA guests.',
    'recovered-by-count': 'HA would recover it on {to}, the node with the fewest running guests.',
    'recovered-unavoided': 'HA would recover it on {to}, a node that rule {rule} does not avoid.',
    'recovered-by-version':
      'The target is open: it depends on whether this version of HA counts the guests outside HA as load.',
    'version-unknown': 'That depends on whether this version of HA counts the guests outside HA as load.',
    'rule-unknown': 'Rule {rule} has a setting that Quorum does not know ({keys}). See: ha rules',
    'order-unknown':
      'It must be apart from a guest of {other}, which is offline too, and HA may recover that one first.',
    'target-by-migration':
      'HA would recover it on {to}. Which one is uncertain: HA is migrating another guest, and it depends on how and when that ends. See: ha status',
    'migration-unknown':
      'It may run on {to}, or stay down. That is uncertain: HA is migrating another guest, and it depends on how and when that ends. See: ha status',
    'is-moving': 'HA is moving it right now. Ask again in a minute.',
    'never-settles': 'Its rules may make HA move it back and forth. See: ha rules',
    'recovered-only': 'HA would recover it on {to}, the only node that can take it.',
    'recovered-by-load': 'The target is open: it depends on the scheduler of HA (crs) and the load at that moment.',
    'is-frozen': 'It is in the HA state "freeze": no other node would take it over. See: why {guest}',
    'in-maintenance':
      'No node may receive it: {closed} is in maintenance mode. To end that, on any node: ha-manager crm-command node-maintenance disable {closed}',
    'quorum-unknown': 'The expected votes were lowered by hand, so whether HA would still have quorum is unknown.',
    'may-not-start':
      'Depending on its scheduler (crs) and the load, HA may try only {failed}, where its {key} keeps it from starting.',
    'recovered-preferred': 'HA would recover it on {to}, the next node of group {rule} (priority {priority}).',
    'recovered-with': 'HA would recover it on {to}, because rule {rule} keeps it together with others there.',
    'after-failed-start': 'HA would try {first} first, where it could not start, then {to}.',
    migrates: '{node} would migrate it before shutting down.',
    relocates: 'Containers do not migrate live: it would be stopped, then started on {to}.',
    'copies-disk':
      'HA would first copy its {key} on {storage} to {to}. Snapshots or a lack of space can prevent that, and then {node} would not shut down. To move it beforehand: node drain {node} local:true',
    'restarts-if-quick': 'If {node} is back within 60 s, it would start there. Otherwise HA would recover it on {to}.',
    frozen: 'HA would not recover it (policy {policy}). It would start when {node} is back.',
    'not-ha': 'Not managed by HA. To change that: ha add {guest}',
    'not-ha-boots': 'Not managed by HA. It would start at boot of {node}. To have HA recover it: ha add {guest}',
    ignored: 'HA ignores it. To change that: ha set {guest} state:started',
    'in-error': 'HA does nothing for it: it is in the state "error". See: why {guest}',
    disarmed: 'HA is disarmed and recovers nothing. To change that: ha arm',
    'no-quorum':
      'The cluster would have no quorum: HA would recover nothing, and nodes that run HA guests would reset themselves.',
    'no-manager': 'HA has no working manager, so it recovers nothing. See: ha status',
    'dead-lrm': 'It depends on the HA service of {dead}, which does not work. See: ha status',
    'ha-unknown': 'The state of the HA manager could not be read or understood.',
    'votes-unread': 'The votes or the QDevice cannot be read, so whether HA would still have quorum is unknown.',
    'not-taken': 'The HA manager has not picked it up yet. See: why {guest}',
    strict: 'Group {rule} is restricted, and allows none of the other nodes.',
    apart: 'Rule {rule} keeps it apart from guests on all other nodes.',
    'apart-on-preferred':
      'Group {preference} prefers {nodes}, but rule {rule} keeps it apart from a guest there. HA tries no node with a lower priority.',
    'only-node': 'HA would start it again when {node} is back.',
    'no-node': 'No other node is online and ready for HA.',
    // What a guest lacks on the target node. `{key}` is its configuration entry, such as `scsi0`, and `{storage}` is
    // the storage, snippet, mapping or bridge that the entry refers to.
    'local-disk': 'Its {key} is on {storage}, which only {node} has. HA would try {to}, where it could not start.',
    'disk-lost': 'Its {key} is on {storage}, which {node} has lost, so it could not migrate live.',
    storage: 'Its {key} is on {storage}, which {nodes} cannot reach. HA would try {to}, where it could not start.',
    cdrom:
      'The ISO image in {key} is on {storage}, which {nodes} cannot reach. HA would try {to}, where it could not start. To eject it: vm cdrom {guest} eject drive:{key}',
    snippet:
      'It needs the snippet {storage}, which is not shared. HA would try {to}, where it would start only with a copy of it.',
    passthrough: 'It uses a device of {node} ({key}). HA would try {to}, where it could not start.',
    'no-replica': 'Its {key} on {storage} has no replica on {nodes}. HA would try {to}, where it could not start.',
    mapping:
      'Its {key} uses the mapping {storage}, which has no entry for {nodes}. HA would try {to}, where it could not start.',
    bridge:
      'Its {key} uses the bridge {storage}, which is missing on {nodes}. HA would try {to}, where it could not start.',
    content:
      'Its {key} is on {storage}, which no longer allows that content. HA would try {to}, where it could not start.',
    threads: 'It has {storage}, more than the threads of {nodes}. HA would try {to}, where it could not start.',
    machine: 'QEMU on {nodes} is too old for its machine type {storage}. HA would try {to}, where it could not start.',
    'cannot-migrate': 'HA could not migrate it to {to}: {why}',
    'may-not-migrate': 'Its migration to {to} may fail: {why}',
    'mapped-live':
      'Its mapped device {key} prevents the live migration to {to}. Shut it down first: vm shutdown {guest}',
    cpu: 'Its CPU type is host, and {to} lacks features of this CPU: its live migration can fail or crash it. Shut it down first: vm shutdown {guest}',
    'cpu-unknown': 'Its CPU type is host, and whether it can migrate live to {to} is unknown: a CPU cannot be read.',
    'start-unknown': 'HA would try {to}. Whether it can start there is unknown: the details of {key} cannot be read.',
    'is-off': 'It is stopped.',
    // The reasons for the loss of a storage instead of a node.
    'disk-gone':
      'Its {keys} is on {storage}: programs inside would wait for their disk. HA does not notice a lost storage and would move nothing.',
    'disk-gone-alone': 'Its {keys} is on {storage}: programs inside would wait for their disk.',
    'iso-gone':
      'The ISO image in {keys} is on {storage}: until that is back, it could not start or migrate. To eject it: vm cdrom {guest} eject',
    elsewhere: 'It has nothing on {storage}.',
    'off-disk': 'It is stopped and could not start, because its {keys} is on {storage}.',
    unread: 'Its configuration cannot be read, so what it has on {storage} is unknown.',
  },
  failbackRisks: {
    cpu: 'The failback can fail or crash it: its CPU type is host, and {home} lacks features of the CPU of {to}.',
    'cpu-unknown': 'Whether it survives the failback is unknown: its CPU type is host, and a CPU cannot be read.',
    'mapped-live': 'The failback would fail: its mapped device prevents a live migration to {home}.',
    'offline-only': 'The failback would fail: a setting prevents its live migration to {home}.',
  },
  kinds: {
    shutdown: 'graceful shutdown',
    migrate: 'shutdown under policy migrate',
    reboot: 'reboot',
    power: 'power loss',
    network: 'network cut',
    storage: 'storage cut',
  } as const satisfies Record<DrillKind, string>,
  replicas: {
    synced: 'It would start from a replica and lose what was written since the last sync.',
    stale:
      'It would start from a replica whose job is late, failing or disabled, and lose everything since the last sync.',
  },
  needsQdevice: 'only if the QDevice votes there',
  /** Replacements for the advice to run `ha add`, for guests that it wouldn't help. */
  withoutHa: {
    boots: 'It would start at boot of {node}.',
    staysOff: 'It does not start at boot. To change that: vm set {guest} onboot:true',
    'no-replica': 'Not managed by HA, for which it first needs a replication job in Proxmox.',
    tied: 'Not managed by HA, and it uses a disk, device or bridge that another node lacks.',
    unknown: 'Not managed by HA. Whether it could start on another node is unknown.',
  },
  tight: '{to} may not have enough memory for it',
  ownGuest: 'Quorum itself runs in it. Keep it out of HA, and let it start with its node.',
  homeAgain: 'fails back to {home} when that is online',
  blocksShutdown: 'keeps {node} from shutting down',
  or: 'or',
  titles: {
    power: 'If node {node} loses power',
    network: 'If node {node} loses its network',
    shutdown: 'If node {node} is shut down',
    reboot: 'If node {node} is rebooted',
    migrate: 'If node {node} is shut down under the policy "migrate"',
    storage: 'If node {node} loses storage {storage}',
  },
  card: {
    quorum: 'Quorum then',
    votesUnread: 'Unknown: the votes or the QDevice cannot be read.',
    loweredLost: 'No quorum: the expected votes were lowered by hand, and those that remain ({present}) are too few',
    loweredUnknown: 'Unknown: the expected votes were lowered by hand, and {present} remain. On a node: pvecm status',
    memory: 'Memory on {node}',
    memoryIs: '{before} → {after} of {max}; more than it has',
    lives: 'Also on this node',
    selfFencing: 'After 60 s without quorum, HA would reset {nodes} too. That stops: {guests}',
    livesBot: 'Quorum itself: it would stop too, so nobody would be alerted',
    livesRedis: 'the Redis of Quorum: it would stop answering',
    guest: 'Guest',
    predicted: 'Predicted',
    why: 'Why',
    unread: '{what} cannot be read',
    storageTitle: 'If storage {storage} fails',
    storageSeen: 'Used by nodes',
    storageWith: 'Fails with it',
    storageAssumed: 'Assumed to fail with it (LUN unknown)',
  },
} as const

export const impactEs = defineTranslation(impactEn, {
  outcomes: {
    moves: 'se reinicia en {to}',
    migrates: 'migra en caliente a {to}',
    relocates: 'se reinicia en {to}',
    waits: 'no funciona hasta que vuelva {node}',
    down: 'deja de funcionar',
    off: 'no está en ejecución',
    stalls: 'se cuelga en {node}, aunque figura en ejecución',
    stays: 'sigue en ejecución',
    unknown: 'desconocido',
  },
  predictions: {
    recovered: 'HA la recuperaría en {to}, el nodo con menos guests en HA.',
    'recovered-by-count': 'HA la recuperaría en {to}, el nodo con menos guests en ejecución.',
    'recovered-unavoided': 'HA la recuperaría en {to}, un nodo que la regla {rule} no evita.',
    'recovered-by-version':
      'El destino está abierto: depende de si esta versión de HA cuenta como carga los guests sin HA.',
    'version-unknown': 'Eso depende de si esta versión de HA cuenta como carga los guests sin HA.',
    'rule-unknown': 'La regla {rule} tiene un ajuste que Quorum no conoce ({keys}). Mira: ha rules',
    'order-unknown':
      'Debe estar separada de un guest de {other}, que también está fuera de línea, y HA podría recuperar ese primero.',
    'is-moving': 'HA la está moviendo ahora. Pregunta otra vez en un minuto.',
    'target-by-migration':
      'HA la recuperaría en {to}. No se sabe en cuál: HA está migrando otro guest, y depende de cómo y cuándo termine. Mira: ha status',
    'migration-unknown':
      'Puede funcionar en {to}, o quedar sin servicio. No se sabe: HA está migrando otro guest, y depende de cómo y cuándo termine. Mira: ha status',
    'never-settles': 'Sus reglas pueden hacer que HA la mueva de un lado a otro. Mira: ha rules',
    'recovered-only': 'HA la recuperaría en {to}, el único nodo que puede recibirla.',
    'recovered-by-load': 'El destino está abierto: depende del planificador de HA (crs) y de la carga de ese momento.',
    'is-frozen': 'Está en el estado «freeze» de HA: ningún otro nodo la recuperaría. Mira: why {guest}',
    'in-maintenance':
      'Ningún nodo puede recibirla: {closed} está en modo de mantenimiento. Para terminarlo, en cualquier nodo: ha-manager crm-command node-maintenance disable {closed}',
    'quorum-unknown': 'Los votos esperados se bajaron a mano, así que no se sabe si HA tendría quórum después.',
    'may-not-start':
      'Según su planificador (crs) y la carga, quizás HA solo intente en {failed}, donde su {key} le impide iniciar.',
    'recovered-preferred': 'HA la recuperaría en {to}, el siguiente nodo del grupo {rule} (prioridad {priority}).',
    'recovered-with': 'HA la recuperaría en {to}, porque la regla {rule} la mantiene junto con otras que están ahí.',
    'after-failed-start': 'HA probaría primero {first}, donde no se podría iniciar, y luego {to}.',
    migrates: '{node} la migraría antes de apagarse.',
    relocates: 'Los contenedores no migran en caliente: se detendría y luego se iniciaría en {to}.',
    'copies-disk':
      'HA primero copiaría a {to} su {key}, que está en {storage}. Los snapshots o la falta de espacio pueden impedirlo, y entonces {node} no se apagaría. Para migrar antes: node drain {node} local:true',
    'restarts-if-quick': 'Si {node} vuelve en menos de 60 s, se iniciaría ahí. Si no, HA la recuperaría en {to}.',
    frozen: 'HA no la recuperaría (política {policy}). Se iniciaría cuando vuelva {node}.',
    'not-ha': 'No tiene HA. Para cambiarlo: ha add {guest}',
    'not-ha-boots': 'No tiene HA. Se iniciaría al arrancar {node}. Para que HA la recupere: ha add {guest}',
    ignored: 'HA la ignora. Para cambiarlo: ha set {guest} state:started',
    'in-error': 'HA no hace nada por ella: está en el estado «error». Mira: why {guest}',
    disarmed: 'HA está desarmada y no recupera nada. Para cambiarlo: ha arm',
    'no-quorum':
      'El clúster se quedaría sin quórum: HA no recuperaría nada, y los nodos con guests en HA se reiniciarían solos.',
    'no-manager': 'HA no tiene un gestor que funcione, así que no recupera nada. Mira: ha status',
    'dead-lrm': 'Depende del servicio de HA de {dead}, que no funciona. Mira: ha status',
    'ha-unknown': 'No se pudo leer o interpretar el estado del gestor de HA.',
    'votes-unread': 'No se pueden leer los votos o el QDevice, así que no se sabe si HA tendría quórum después.',
    'not-taken': 'El gestor de HA todavía no la tomó. Mira: why {guest}',
    strict: 'El grupo {rule} es restringido, y no permite ninguno de los otros nodos.',
    apart: 'La regla {rule} la mantiene separada de guests que están en todos los demás nodos.',
    'apart-on-preferred':
      'El grupo {preference} prefiere {nodes}, pero la regla {rule} la mantiene separada de un guest que está ahí. HA no prueba nodos con menor prioridad.',
    'only-node': 'HA haría el inicio cuando vuelva {node}.',
    'no-node': 'Ningún otro nodo está en línea y listo para HA.',
    'local-disk': 'Su {key} está en {storage}, que solo {node} tiene. HA probaría {to}, donde no se podría iniciar.',
    'disk-lost': 'Su {key} está en {storage}, que {node} perdió, así que no podría migrar en caliente.',
    storage: 'Su {key} está en {storage}, al que {nodes} no llega. HA probaría {to}, donde no se podría iniciar.',
    cdrom:
      'La imagen ISO de {key} está en {storage}, al que {nodes} no llega. HA probaría {to}, donde no se podría iniciar. Para expulsarla: vm cdrom {guest} eject drive:{key}',
    snippet:
      'Necesita el snippet {storage}, que no es compartido. HA probaría {to}, donde solo se iniciaría si hay una copia.',
    passthrough: 'Usa un dispositivo de {node} ({key}). HA probaría {to}, donde no se podría iniciar.',
    'no-replica': 'Su {key} en {storage} no tiene réplica en {nodes}. HA probaría {to}, donde no se podría iniciar.',
    mapping: 'Su {key} usa el mapeo {storage}, que no incluye a {nodes}. HA probaría {to}, donde no se podría iniciar.',
    content:
      'Su {key} está en {storage}, que ya no admite ese contenido. HA probaría {to}, donde no se podría iniciar.',
    threads: 'Tiene {storage}, más que los hilos de {nodes}. HA probaría {to}, donde no se podría iniciar.',
    machine:
      'QEMU en {nodes} es muy antiguo para su tipo de máquina {storage}. HA probaría {to}, donde no se podría iniciar.',
    'cannot-migrate': 'HA no podría migrarlo a {to}: {why}',
    'may-not-migrate': 'Su migración a {to} puede fallar: {why}',
    bridge: 'Su {key} usa el bridge {storage}, que falta en {nodes}. HA probaría {to}, donde no se podría iniciar.',
    'mapped-live':
      'Su dispositivo mapeado {key} impide la migración en vivo a {to}. Apágala primero: vm shutdown {guest}',
    cpu: 'Su tipo de CPU es host, y a {to} le faltan funciones de esta CPU: su migración en caliente puede fallar o colgarla. Apágala primero: vm shutdown {guest}',
    'cpu-unknown': 'Su tipo de CPU es host, y no se sabe si puede migrar en caliente a {to}: no se puede leer una CPU.',
    'start-unknown': 'HA probaría {to}. No se sabe si se puede iniciar ahí: no se pueden leer los detalles de {key}.',
    'is-off': 'No está en ejecución.',
    'disk-gone':
      'Su {keys} está en {storage}: los programas adentro esperarían su disco. HA no nota la pérdida de un almacenamiento y no migraría nada.',
    'disk-gone-alone': 'Su {keys} está en {storage}: sus programas esperarían al disco.',
    'iso-gone':
      'La imagen ISO de {keys} está en {storage}: hasta que vuelva no se podría iniciar ni migrar. Para expulsarla: vm cdrom {guest} eject',
    elsewhere: 'No tiene nada en {storage}.',
    'off-disk': 'No está en ejecución y no se podría iniciar, porque su {keys} está en {storage}.',
    unread: 'No se puede leer su configuración; lo que tiene en {storage} es desconocido.',
  },
  failbackRisks: {
    cpu: 'El failback puede fallar o colgarla: su tipo de CPU es host, y a {home} le faltan funciones de la CPU de {to}.',
    'cpu-unknown': 'No se sabe si sobrevive al failback: su tipo de CPU es host, y no se puede leer una CPU.',
    'mapped-live': 'El failback fallaría: su dispositivo mapeado impide la migración en caliente a {home}.',
    'offline-only': 'El failback fallaría: un ajuste impide su migración en caliente a {home}.',
  },
  kinds: {
    shutdown: 'apagado ordenado',
    migrate: 'apagado con la política migrate',
    reboot: 'reinicio',
    power: 'corte de energía',
    network: 'corte de red',
    storage: 'corte de almacenamiento',
  },
  replicas: {
    synced: 'Se iniciaría desde una réplica y perdería lo escrito desde la última sincronización.',
    stale:
      'Se iniciaría desde una réplica cuyo trabajo se atrasó, falla o está desactivado, y perdería todo desde la última sincronización.',
  },
  needsQdevice: 'solo si el QDevice vota ahí',
  withoutHa: {
    boots: 'Se iniciaría al arrancar {node}.',
    staysOff: 'No se inicia al arrancar el nodo. Para cambiarlo: vm set {guest} onboot:true',
    'no-replica': 'No tiene HA, y para eso necesita antes un trabajo de replicación en Proxmox.',
    tied: 'No tiene HA, y usa un disco, dispositivo o bridge que le falta a otro nodo.',
    unknown: 'No tiene HA. No se sabe si podría iniciar en otro nodo.',
  },
  tight: '{to} quizás no tenga memoria suficiente',
  ownGuest: 'El propio Quorum funciona ahí. Déjalo fuera de HA, y haz que inicie con su nodo.',
  homeAgain: 'vuelve a {home} cuando esté en línea (failback)',
  blocksShutdown: 'impide que {node} se apague',
  or: 'o',
  titles: {
    power: 'Si el nodo {node} se queda sin energía',
    network: 'Si el nodo {node} se queda sin red',
    shutdown: 'Si se apaga el nodo {node}',
    reboot: 'Si se reinicia el nodo {node}',
    migrate: 'Si se apaga el nodo {node} con la política «migrate»',
    storage: 'Si el nodo {node} pierde el almacenamiento {storage}',
  },
  card: {
    quorum: 'Quórum después',
    votesUnread: 'Desconocido: no se pueden leer los votos o el QDevice.',
    loweredLost: 'Sin quórum: los votos esperados se bajaron a mano, y los que quedan ({present}) no alcanzan',
    loweredUnknown: 'Desconocido: los votos esperados se bajaron a mano, y quedan {present}. En un nodo: pvecm status',
    memory: 'Memoria en {node}',
    memoryIs: '{before} → {after} de {max}; más de la que tiene',
    lives: 'También en este nodo',
    selfFencing: 'Tras 60 s sin quórum, HA también reiniciaría {nodes}. Eso detiene: {guests}',
    livesBot: 'Quorum mismo: también se detendría, así que nadie recibiría alertas',
    livesRedis: 'el Redis de Quorum: dejaría de responder',
    guest: 'Guest',
    predicted: 'Previsto',
    why: 'Por qué',
    unread: 'No se puede leer {what}',
    storageTitle: 'Si falla el almacenamiento {storage}',
    storageSeen: 'Lo usan los nodos',
    storageWith: 'Falla con él',
    storageAssumed: 'Se supone que falla con él (LUN desconocida)',
  },
})
