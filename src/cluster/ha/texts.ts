/**
 * The English and Spanish messages and user errors about high availability (HA). `src/text/en.ts` and `es.ts` include
 * them. `{name}` is a placeholder, and in an error, `says` states the problem and `hint` suggests the next step.
 */
import { defineTranslation } from '../../core/language.ts'
import { outlookEn, outlookEs } from './prediction/outlook-texts.ts'
import { impactEn, impactEs } from './prediction/texts.ts'
import { reasonsEn, reasonsEs } from './why/texts.ts'

export const haEn = {
  /** A guest's current HA state, keyed by Proxmox's name for it. */
  states: {
    queued: 'queued: the HA manager has not picked it up yet',
    starting: 'starting',
    started: 'running',
    stopping: 'stopping',
    request_stop: 'stopping',
    request_start: 'about to start',
    request_start_balance: 'about to start on a less busy node',
    stopped: 'stopped',
    disabled: 'stopped (disabled)',
    migrate: 'migrating live',
    relocate: 'relocating: stops, then starts on another node',
    fence: 'waiting until its node is fenced',
    recovery: 'waiting for a node that may run it',
    freeze: 'frozen: HA neither moves nor recovers it',
    error: 'error: HA does nothing for it. See: why {guest}',
    'clearing error flag': 'clearing the state "error"',
    deleting: 'being removed from HA',
    ignored: 'ignored by HA',
    ignore: 'ignored: HA is disarmed',
    'not found': 'no longer exists',
  },
  /** A guest's requested HA state. */
  wanted: {
    started: 'started',
    enabled: 'started',
    stopped: 'stopped (recovered but not started)',
    disabled: 'disabled',
    ignored: 'ignored',
  },
  /** The requested state as a plan that changes it shows it. */
  wantedInWords: {
    started: 'started',
    enabled: 'started',
    stopped: 'stopped (recovered but not started)',
    disabled: 'disabled',
    ignored: 'ignored',
  },
  // A node's state according to the HA manager.
  nodes: {
    online: 'online',
    maintenance: 'in maintenance',
    unknown: 'no response; fenced after a minute',
    fence: 'being fenced',
    gone: 'no longer in the cluster',
  },
  // Whether HA is armed. `unsaid` is for Proxmox versions that don't report it.
  armed: {
    armed: 'armed: a node that fails is fenced, and its guests start on other nodes',
    standby: 'standby: HA manages no guests',
    standbyDead: 'standby although HA manages guests: the HA manager is not working',
    disarming: 'disarming ({mode})',
    disarmed: 'DISARMED ({mode}): nothing is fenced, recovered or moved until `ha arm`',
    unsaid: 'armed while HA manages guests',
  },
  onlyNode: 'There is only one node, so no other node can take over its guests.',
  /** What happens to HA guests when their node is shut down or rebooted, for each shutdown policy. */
  policies: {
    conditional: {
      shutdown: 'guests stop, then start on other nodes about a minute later',
      reboot: 'guests stop and start on the same node when it is back',
    },
    freeze: {
      shutdown: 'guests stop and start when the node is back; no other node recovers them',
      reboot: 'guests stop and start when the node is back',
    },
    failover: {
      shutdown: 'guests stop, then start on other nodes about a minute later',
      reboot: 'guests stop, then start on other nodes unless the node is back within about a minute',
    },
    migrate: {
      shutdown: 'VMs migrate live first, containers restart on other nodes; all fail back when the node is online',
      reboot: 'VMs migrate live first, containers restart on other nodes; all return afterwards',
    },
  },
  /** Shorter versions of the `reboot` texts, for use directly after the `shutdown` text. */
  rebootComparedToShutdown: {
    freeze: 'the same',
    failover: 'the same, unless the node is back within that minute',
    migrate: 'the same',
  },
  /** The equivalent steps in Proxmox's web interface. */
  clicks: {
    open: 'Select "Datacenter" in the tree on the left, then "HA"',
    resource: {
      add: 'Under "Resources" click "Add" and choose {id}: {settings}',
      edit: 'Under "Resources" select {id} and click "Edit": {settings}',
      remove: 'Under "Resources" select {id} and click "Remove"',
    },
    move: 'Select {guest} in the tree on the left, click "Migrate" at the top right, and choose {node}',
    rule: {
      add: 'Click "Affinity Rules" below "HA", then "Add" under "{list}": {settings}',
      edit: 'Click "Affinity Rules" below "HA", select {id} under "{list}" and click "Edit": {settings}',
      remove: 'Click "Affinity Rules" below "HA", select {id} under "{list}" and click "Remove"',
    },
    group: {
      add: 'Click "Groups" below "HA", then "Create": ID {id}; {settings}',
      edit: 'Click "Groups" below "HA", select {id} and click "Edit": {settings}',
      remove: 'Click "Groups" below "HA", select {id} and click "Remove"',
    },
    options: 'Click "Options" below "Datacenter", then "HA Settings", "Edit", and choose {policy}',
    avoidNodes: 'choose "Avoid Nodes"',
    removeDrainMark: 'remove the note of the drain from the comment',
    noClicks: 'The web interface has no button for this',
  },
  warnings: {
    stops: 'HA shuts down {guests}.',
    moves: 'HA migrates {guests} from {node} to {target}, which group {rule} prefers.',
    or: 'or',
    leaves: 'HA may migrate it to {target}, because {node} takes no guests now.',
    restarts: 'Containers do not migrate live: HA stops {guests}, then starts them on another node.',
    disarmed: 'HA is disarmed and does nothing with it until: ha arm',
    unknownKeys:
      'Rule {rule} has settings that Quorum does not know ({keys}), so its effect may differ from what is shown. Change it in Proxmox.',
  },
  /** Descriptions of what a node affinity does. */
  effects: {
    preferring: { loose: 'prefers {nodes}', strictly: 'only on {nodes}' },
    avoiding: { loose: 'avoids {nodes}', strictly: 'never on {nodes}' },
    unknownKeys: 'unknown settings: {keys}',
  },
  // Notes on how `node drain` and failback affect each other.
  drains: {
    label: 'Drain of {node}',
    holds: 'It has disabled failback for {names}. To end the drain: node undrain {node}',
    removedLabel: 'Drain of a removed node',
    leftOff: 'It has left failback disabled for {names}. To enable it: {next}',
    cell: '{setting} (drain of {nodes})',
    takenOver: 'Failback was off only for this drain. It is now your setting, and stays off when the drain ends.',
    refills:
      '{node} is drained, but with this change HA can migrate guests there. To empty it again: `node drain {node}`. To end the drain: `node undrain {node}`',
  },
  groups: {
    allExcept: 'all except {nodes}',
    gains: 'gains {names}',
    loses: 'loses {names}',
    leaves: 'Leaving {group}',
    save: 'Save HA group {group}',
    saving: 'Saving HA group {group}',
    saved: 'HA group {group} saved: {nodes}',
    isDraft: 'Proxmox VE 9 shows it once it has a guest. To add one: ha add GUEST group:{group}',
    addsToHa: 'Not managed by HA yet, so this adds to HA: {guests}.',
    oneNode: 'It is restricted to {node}: if that node fails, its guests stay down.',
    delete: 'Delete HA group {group}',
    deleting: 'Deleting HA group {group}',
    deleted: 'HA group {group} deleted',
    inUse: 'It is in use by {guests}. They stay in HA, which may then run them on any node.',
  },
  rules: { delete: 'Delete HA rule {rule}', deleting: 'Deleting HA rule {rule}', deleted: 'HA rule {rule} deleted' },
  reasons: reasonsEn,
  impact: impactEn,
  outlook: outlookEn,
  labels: {
    ha: 'HA',
    group: 'Group',
    avoidedNodes: 'Avoided nodes',
    restricted: 'Restricted',
    together: 'keep together',
    apart: 'keep on different nodes',
    wanted: 'Requested state',
    restart: 'Max. restarts',
    relocate: 'Max. relocations',
    failback: 'Failback',
    comment: 'Comment',
    guests: 'Guests',
    nodes: 'Nodes',
    policy: 'Shutdown policy',
    onShutdown: 'On shutdown',
    onReboot: 'On reboot',
  },
} as const

export const haEs = defineTranslation(haEn, {
  states: {
    queued: 'en cola: el gestor de HA todavía no lo tomó',
    starting: 'iniciando',
    started: 'en ejecución',
    stopping: 'deteniendo',
    request_stop: 'deteniendo',
    request_start: 'por iniciar',
    request_start_balance: 'por iniciar en un nodo menos ocupado',
    stopped: 'sin ejecutar',
    disabled: 'sin ejecutar (disabled)',
    migrate: 'migrando en caliente',
    relocate: 'reubicando: se detiene y luego se inicia en otro nodo',
    fence: 'espera el aislamiento (fencing) de su nodo',
    recovery: 'espera un nodo que lo pueda ejecutar',
    freeze: 'congelado: HA no lo mueve ni lo recupera',
    error: 'error: HA no hace nada. Mira: why {guest}',
    'clearing error flag': 'saliendo del estado «error»',
    deleting: 'saliendo de HA',
    ignored: 'HA lo ignora',
    ignore: 'HA está desarmada y lo ignora',
    'not found': 'ya no existe',
  },
  wanted: { ...haEn.wanted, stopped: 'stopped (se recupera, pero no se inicia)' },
  wantedInWords: {
    started: 'en ejecución',
    enabled: 'en ejecución',
    stopped: 'sin ejecutar (se recupera, pero no se inicia)',
    disabled: 'HA desactivada',
    ignored: 'HA no hace nada',
  },
  nodes: {
    online: 'en línea',
    maintenance: 'en mantenimiento',
    unknown: 'sin respuesta; se aísla (fencing) tras un minuto',
    fence: 'aislándose (fencing)',
    gone: 'ya no está en el clúster',
  },
  armed: {
    armed: 'armada: un nodo que falla se aísla, y sus guests se inician en otros nodos',
    standby: 'en espera: HA no administra guests',
    standbyDead: 'en espera aunque HA administra guests: el gestor de HA no funciona',
    disarming: 'desarmándose ({mode})',
    disarmed: 'DESARMADA ({mode}): nada se aísla, se recupera ni se mueve hasta `ha arm`',
    unsaid: 'armada mientras HA administre guests',
  },
  onlyNode: 'Solo hay un nodo, así que ningún otro puede hacerse cargo de sus guests.',
  policies: {
    conditional: {
      shutdown: 'los guests se detienen y se inician en otros nodos cerca de un minuto después',
      reboot: 'los guests se detienen y se inician en el mismo nodo cuando vuelve',
    },
    freeze: {
      shutdown: 'los guests se detienen y se inician cuando vuelve el nodo; ningún otro los recupera',
      reboot: 'los guests se detienen y se inician cuando vuelve el nodo',
    },
    failover: {
      shutdown: 'los guests se detienen y se inician en otros nodos cerca de un minuto después',
      reboot: 'los guests se detienen y se inician en otros nodos, salvo que el nodo vuelva en cerca de un minuto',
    },
    migrate: {
      shutdown:
        'las VM migran antes en caliente y los contenedores se reinician en otros nodos; todos vuelven cuando el nodo está en línea',
      reboot: 'las VM migran antes en caliente y los contenedores se reinician en otros nodos; todos vuelven después',
    },
  },
  rebootComparedToShutdown: {
    freeze: 'lo mismo',
    failover: 'lo mismo, salvo que el nodo vuelva en ese minuto',
    migrate: 'lo mismo',
  },
  clicks: {
    open: 'Selecciona «Datacenter» en el árbol de la izquierda, luego «HA»',
    resource: {
      add: 'En «Resources» haz clic en «Add» y elige {id}: {settings}',
      edit: 'En «Resources» selecciona {id} y haz clic en «Edit»: {settings}',
      remove: 'En «Resources» selecciona {id} y haz clic en «Remove»',
    },
    move: 'Selecciona {guest} en el árbol de la izquierda, haz clic en «Migrate» arriba a la derecha, y elige {node}',
    rule: {
      add: 'Haz clic en «Affinity Rules» bajo «HA», luego en «Add» de «{list}»: {settings}',
      edit: 'Haz clic en «Affinity Rules» bajo «HA», selecciona {id} en «{list}» y haz clic en «Edit»: {settings}',
      remove: 'Haz clic en «Affinity Rules» bajo «HA», selecciona {id} en «{list}» y haz clic en «Remove»',
    },
    group: {
      add: 'Haz clic en «Groups» bajo «HA», luego en «Create»: ID {id}; {settings}',
      edit: 'Haz clic en «Groups» bajo «HA», selecciona {id} y haz clic en «Edit»: {settings}',
      remove: 'Haz clic en «Groups» bajo «HA», selecciona {id} y haz clic en «Remove»',
    },
    options: 'Haz clic en «Options» bajo «Datacenter», luego en «HA Settings», «Edit», y elige {policy}',
    avoidNodes: 'elige «Avoid Nodes»',
    removeDrainMark: 'quita del comentario la nota del vaciado',
    noClicks: 'La interfaz web no tiene un botón para esto',
  },
  warnings: {
    stops: 'HA apaga {guests}.',
    moves: 'HA migra {guests} de {node} a {target}, que el grupo {rule} prefiere.',
    or: 'o',
    leaves: 'HA puede hacer la migración a {target}, porque {node} no recibe guests ahora.',
    restarts: 'Los contenedores no migran en caliente: HA detiene {guests} y luego los inicia en otro nodo.',
    disarmed: 'HA está desarmada y no hace nada hasta: ha arm',
    unknownKeys:
      'La regla {rule} tiene ajustes que Quorum no conoce ({keys}), así que su efecto puede ser distinto del que se muestra. Cámbiala en Proxmox.',
  },
  effects: {
    preferring: { loose: 'prefiere {nodes}', strictly: 'solo en {nodes}' },
    avoiding: { loose: 'evita {nodes}', strictly: 'nunca en {nodes}' },
    unknownKeys: 'ajustes desconocidos: {keys}',
  },
  drains: {
    label: 'Vaciado de {node}',
    holds: 'Desactivó el failback de {names}. Para terminar el vaciado: node undrain {node}',
    removedLabel: 'Vaciado de un nodo quitado',
    leftOff: 'Dejó el failback desactivado para {names}. Para activarlo: {next}',
    cell: '{setting} (vaciado de {nodes})',
    takenOver:
      'El failback estaba desactivado solo por este vaciado. Ahora es un ajuste tuyo, y sigue desactivado cuando el vaciado termine.',
    refills:
      '{node} está vaciado, pero con este cambio HA puede migrar guests allí. Para vaciarlo otra vez: `node drain {node}`. Para terminar el vaciado: `node undrain {node}`',
  },
  groups: {
    allExcept: 'todos menos {nodes}',
    gains: 'gana {names}',
    loses: 'pierde {names}',
    leaves: 'Salen de {group}',
    save: 'Guardar el grupo de HA {group}',
    saving: 'Guardando el grupo de HA {group}',
    saved: 'Grupo de HA {group} guardado: {nodes}',
    isDraft: 'Proxmox VE 9 lo muestra cuando tiene un guest. Para agregar uno: ha add GUEST group:{group}',
    addsToHa: 'Aún sin HA, así que esto agrega a HA: {guests}.',
    oneNode: 'Está restringido a {node}: si ese nodo falla, sus guests quedan caídos.',
    delete: 'Eliminar el grupo de HA {group}',
    deleting: 'Eliminando el grupo de HA {group}',
    deleted: 'Grupo de HA {group} eliminado',
    inUse: 'Está en uso por {guests}. Siguen en HA, que podrá ejecutarlos en cualquier nodo.',
  },
  rules: {
    delete: 'Eliminar la regla de HA {rule}',
    deleting: 'Eliminando la regla de HA {rule}',
    deleted: 'Regla de HA {rule} eliminada',
  },
  reasons: reasonsEs,
  impact: impactEs,
  outlook: outlookEs,
  labels: {
    ha: 'HA',
    group: 'Grupo',
    avoidedNodes: 'Nodos evitados',
    restricted: 'Restringido',
    together: 'mantener juntos',
    apart: 'mantener en nodos distintos',
    wanted: 'Estado solicitado',
    restart: 'Máx. de reinicios',
    relocate: 'Máx. de reubicaciones',
    failback: 'Failback',
    comment: 'Comentario',
    guests: 'Guests',
    nodes: 'Nodos',
    policy: 'Política de apagado',
    onShutdown: 'Al apagar',
    onReboot: 'Al reiniciar',
  },
})

export const haErrorsEn = {
  'ha-not-under': { says: '{name} is not managed by HA.', hint: 'ha add {guest}' },
  'ha-nothing-to-remove': { says: '{name} is not managed by HA.', hint: 'ha status' },
  'ha-too-many-guests': {
    says: 'At most {limit} further guests fit into one command.',
    hint: 'Send the others in a second command.',
  },
  'ha-no-nodes': { says: 'Rule {rule} has no nodes.', hint: 'ha group set {rule} pve1:3 pve2:2' },
  'ha-unknown-node': {
    says: 'Rule {rule} names {node}, but the cluster has only: {nodes}.',
    hint: 'ha group set {rule} {repair}',
  },
  'ha-group-unknown-node': {
    says: 'Group {rule} names {node}, but the cluster has only: {nodes}.',
    hint: 'ha group set {rule} {repair}',
  },
  'ha-avoids-unknown-node': {
    says: 'Rule {rule} avoids {node}, but the cluster has only: {nodes}.',
    hint: 'In Proxmox, remove {node} from the rule under Datacenter → HA → Affinity Rules.',
  },
  'ha-avoids-all': {
    says: 'Rule {rule} avoids every node of the cluster.',
    hint: 'In Proxmox, remove a node from the rule under Datacenter → HA → Affinity Rules.',
  },
  'ha-avoids-nodes': {
    says: 'Rule {rule} lists nodes to avoid ({nodes}), but this command lists nodes to run on.',
    hint: 'Change the avoided nodes in Proxmox, under Datacenter → HA → Affinity Rules. To replace the rule, first delete it: `ha unrule {rule}`',
  },
  'ha-unknown-keys': {
    says: 'This would change rule {rule}, which has settings that Quorum does not know ({keys}).',
    hint: 'Change the rule in Proxmox, under Datacenter → HA → Affinity Rules. To see it: `ha rules`',
  },
  'ha-no-guests': {
    says: 'Rule {rule} would have no guests, which Proxmox VE 9 does not accept.',
    hint: 'ha add GUEST group:{rule}',
  },
  'ha-not-managed': {
    says: '{sid} is not managed by HA, and groups and rules are only for guests that are.',
    hint: 'ha add {guest}',
  },
  'ha-needs-two': { says: 'Rule {rule} needs at least two guests.', hint: 'help {command}' },
  'ha-two-preferences': {
    says: '{sid} is already in group {other}, and a guest can be in only one.',
    hint: 'ha set {guest} group:{rule}   # replaces {other}',
  },
  'ha-together-and-apart': {
    says: 'Rule {other} keeps {sids} together, and rule {rule} keeps them apart.',
    hint: 'ha unrule {other}',
  },
  'ha-apart-too-many': {
    says: 'Rule {rule} needs a separate node for each of its {count} guests, but the cluster has only {nodes} nodes.',
    hint: 'ha rules',
  },
  'ha-apart-no-room': {
    says: 'Rule {rule} cannot be fulfilled. The groups, restricted or not, leave too few separate nodes for {sids}.',
    hint: 'ha rules',
  },
  'ha-several-priorities': {
    says: 'The group {other} of {sids} has nodes with different priorities. Proxmox does not combine that with rules that keep guests together or apart.',
    hint: 'ha rules   # give all nodes of {other} the same priority',
  },
  'ha-no-common-node': {
    says: 'Rule {rule} keeps guests together, but their groups ({preferences}) have no node in common.',
    hint: 'ha rules',
  },
  'ha-together-two-rules': {
    says: 'Rule {rule} keeps guests together, so Proxmox does not allow them in different groups ({preferences}). Put them in the same one.',
    hint: 'ha rules',
  },
  'ha-error-first': {
    says: '{name} is in the HA state "error". It has to be disabled once before HA accepts anything else.',
    hint: 'ha set {guest} state:disabled   # then: ha set {guest} state:started',
  },
  'ha-changed-meanwhile': {
    says: 'Somebody else has changed {what} since the plan was made. Nothing was changed.',
    hint: 'ha status',
  },
  'changed-at-once': {
    says: 'Somebody else changed the same configuration at the same time. Nothing was changed.',
    hint: 'Check it and try again.',
  },
  'ha-groups-not-migrated': {
    says: 'The cluster still has HA groups from before Proxmox VE 9. It converts them to rules when all nodes run version 9.',
    hint: 'node list   # all nodes must be online and upgraded',
  },
  'ha-template': {
    says: '{name} is a template, and templates cannot run.',
    hint: 'vm clone {guest} name:NAME   # then add the clone to HA',
  },
  // Reasons why a guest couldn't start on another node. `{key}` is a configuration key, such as `scsi0`.
  'ha-local-disk': {
    says: '{key} of {name} is on {storage}, which only its node has: without replication HA cannot start it on another node.',
    hint: 'vm disk move {guest} disk:{key} storage:STORAGE   # to a shared storage; or add it anyway: ha add {guest} anyway:true',
  },
  'ha-nothing-shared': {
    says: '{key} of {name} is on {storage}, which only its node has, and no shared storage takes disks: HA cannot start it on another node.',
    hint: 'Add shared storage first. Or add it to HA now: `ha add {guest} anyway:true`',
  },
  'ha-unreplicated': {
    says: '{key} of {name} on {storage} has no replica, so HA cannot start it on another node.',
    hint: 'In Proxmox, add a job to {nodes} under "Replication" of the guest, then try again. Or add it now: `ha add {guest} anyway:true`',
  },
  'ha-disk-skipped': {
    says: '{key} of {name} is left out of replication, so HA cannot start it on another node.',
    hint: 'In Proxmox, edit the disk and clear "Skip replication". Or add it now: `ha add {guest} anyway:true`',
  },
  'ha-disk-outside-pool': {
    says: '{key} of {name} is on {storage}, which cannot be replicated, so HA cannot start it on another node.',
    hint: 'vm disk move {guest} disk:{key} storage:{pool}   # then add a replication job in Proxmox',
  },
  'ha-needs-replica': {
    says: 'Guest {guest} is not managed by HA. To be added here, it must have a replication job.',
    hint: 'help ha add',
  },
  'only-node': { says: 'This needs a second node, and there is only one.', hint: 'help cluster' },
  'ha-cdrom': {
    says: 'The disc in {key} of {name} is on {storage}, which some nodes cannot reach: it cannot start there.',
    hint: 'vm cdrom {guest} eject drive:{key}',
  },
  'ha-storage': {
    says: '{key} of {name} is on {storage}, which {nodes} cannot reach: it cannot start there.',
    hint: 'storage update {storage} nodes:NODES   # or add it anyway: ha add {guest} anyway:true',
  },
  'ha-some-nodes': {
    says: '{problems}',
    hint: 'Keep it on the nodes that can run it: `ha group create {group} {restriction}`, then `ha add {guest} group:{group}`',
  },
  'ha-not-restricted': {
    says: '{problems}',
    hint: 'Keep the group on its own nodes, which can run it: `{command} restricted:true`',
  },
  'ha-snippet': {
    says: '{name} needs the snippet {storage}, which is not shared: it starts only on a node with its own copy.',
    hint: 'ha add {guest} anyway:true   # if every node has it',
  },
  'ha-host-file': {
    says: '{key} of {name} is {storage}, a file or device of its node: it cannot start on another node.',
    hint: 'ha add {guest} anyway:true   # if every node has it',
  },
  'ha-passthrough': {
    says: '{name} uses a device of its node ({key}): it cannot migrate or start on another node.',
    hint: 'vm device remove {guest} {key}   # or use a mapped device that other nodes have too',
  },
  'ha-bad-name': {
    says: '"{given}" is not a valid name for an HA group or rule: it needs a letter first, then one or more letters, digits, - or _.',
    hint: 'ha rules',
  },
  'ha-group-reserved': {
    says: 'A group cannot be called "none": group:none removes a guest from its group.',
    hint: 'help ha group create',
  },
  'ha-name-taken': { says: 'Another kind of rule is already called {rule}.', hint: 'ha rules' },
  // Reasons why HA wouldn't carry out a move.
  'ha-is-disarmed': { says: 'HA is disarmed and moves nothing.', hint: 'ha arm' },
  'ha-still-queued': { says: 'The HA manager has not picked up {name} yet.', hint: 'why {guest}' },
  'ha-is-ignored': { says: 'HA ignores {name}.', hint: 'ha set {guest} state:started' },
  'ha-already-there': { says: '{name} is already on {node}.', hint: 'vm show {guest}' },
  'ha-in-maintenance': { says: '{node} is in maintenance and accepts no guests.', hint: 'ha status' },
  'ha-node-not-ready': { says: 'HA does not count {node} as online yet, and would drop the order.', hint: 'ha status' },
  'only-closed-node': {
    says: 'Only {node} could take this guest, and it is booting, in maintenance mode or not ready for HA.',
    hint: 'To use it all the same, name it: node:{node}',
  },
  'ha-is-busy': { says: 'HA is busy with {name} (state: {state}).', hint: 'why {guest}' },
  'ha-not-allowed': { says: 'Group {rule} is restricted and does not allow {sid} on {node}.', hint: 'ha groups' },
  'ha-is-blocked': {
    says: '{sid} is on {node}, and rule {rule} keeps it apart from {name} or a guest that moves with it.',
    hint: 'ha migrate {sid} NODE   # first',
  },
  'ha-nothing-to-change': { says: '{what} is already set like that.', hint: 'ha status' },
  'ha-cannot-move': { says: '{name} cannot move to {node}: {why}', hint: 'vm show {guest}' },
  'ha-no-group': { says: 'There is no HA group {group}.', hint: 'ha groups' },
  'ha-bad-group-nodes': {
    says: '"{given}" is not a list of nodes. Name each once, with a priority from 0 to 1000 if you like: pve1:2,pve2:1',
    hint: 'node list',
  },
  'ha-no-rule': { says: 'There is no rule {rule}.', hint: 'ha rules' },
  'ha-since-nine': {
    says: 'Rules that keep guests together or apart need Proxmox VE 9. This cluster has {version}.',
    hint: 'ha group create NAME pve1:2 pve2:1 guests:100,101   # gives them the same preferred node',
  },
} as const

/** The Spanish errors. A plain string translates only `says`, for errors whose hint is a command in both languages. */
export const haErrorsEs = defineTranslation(haErrorsEn, {
  'ha-not-under': '{name} no tiene HA.',
  'ha-nothing-to-remove': '{name} no tiene HA.',
  'ha-too-many-guests': {
    says: 'En un comando caben como máximo {limit} guests adicionales.',
    hint: 'Envía los demás en otro comando.',
  },
  'ha-no-nodes': 'La regla {rule} no tiene nodos.',
  'ha-unknown-node': 'La regla {rule} nombra {node}, pero el clúster solo tiene: {nodes}.',
  'ha-group-unknown-node': 'El grupo {rule} nombra {node}, pero el clúster solo tiene: {nodes}.',
  'ha-avoids-unknown-node': {
    says: 'La regla {rule} evita {node}, pero el clúster solo tiene: {nodes}.',
    hint: 'En Proxmox, quita {node} de la regla en Datacenter → HA → Affinity Rules.',
  },
  'ha-avoids-all': {
    says: 'La regla {rule} evita todos los nodos del clúster.',
    hint: 'En Proxmox, quita un nodo de la regla en Datacenter → HA → Affinity Rules.',
  },
  'ha-avoids-nodes': {
    says: 'La regla {rule} indica qué nodos evitar ({nodes}), pero este comando indica qué nodos usar.',
    hint: 'Cambia los nodos evitados en Proxmox, en Datacenter → HA → Affinity Rules. Para reemplazar la regla, primero elimínala: `ha unrule {rule}`',
  },
  'ha-unknown-keys': {
    says: 'Esto cambiaría la regla {rule}, que tiene ajustes que Quorum no conoce ({keys}).',
    hint: 'Cambia la regla en Proxmox, en Datacenter → HA → Affinity Rules. Para verla: `ha rules`',
  },
  'ha-no-guests': 'La regla {rule} quedaría sin guests, y Proxmox VE 9 no lo acepta.',
  'ha-not-managed': '{sid} no tiene HA, y los grupos y las reglas son solo para guests con HA.',
  'ha-needs-two': 'La regla {rule} necesita al menos dos guests.',
  'ha-two-preferences': {
    says: '{sid} ya está en el grupo {other}, y un guest solo puede estar en uno.',
    hint: 'ha set {guest} group:{rule}   # reemplaza {other}',
  },
  'ha-together-and-apart': 'La regla {other} mantiene {sids} juntos, y la regla {rule} los mantiene separados.',
  'ha-apart-too-many':
    'La regla {rule} necesita un nodo distinto para cada uno de sus {count} guests, pero el clúster solo tiene {nodes} nodos.',
  'ha-apart-no-room':
    'La regla {rule} no se puede cumplir: los grupos, restringidos o no, dejan muy pocos nodos distintos para {sids}.',
  'ha-several-priorities': {
    says: 'El grupo {other} de {sids} tiene nodos con prioridades distintas. Proxmox no combina eso con reglas que mantienen guests juntos o separados.',
    hint: 'ha rules   # da la misma prioridad a todos los nodos de {other}',
  },
  'ha-no-common-node':
    'La regla {rule} mantiene guests juntos, pero sus grupos ({preferences}) no tienen ningún nodo en común.',
  'ha-together-two-rules':
    'La regla {rule} mantiene guests juntos, así que Proxmox no los admite en grupos distintos ({preferences}). Ponlos en el mismo.',
  'ha-error-first': {
    says: '{name} está en el estado «error» de HA. Hay que desactivar su HA una vez antes de pedir otra cosa.',
    hint: 'ha set {guest} state:disabled   # luego: ha set {guest} state:started',
  },
  'ha-changed-meanwhile': 'Otra persona cambió {what} después de hacerse el plan. No se cambió nada.',
  'changed-at-once': {
    says: 'Otra persona cambió la misma configuración al mismo tiempo. No se cambió nada.',
    hint: 'Revísala e intenta otra vez.',
  },
  'ha-groups-not-migrated': {
    says: 'El clúster todavía tiene grupos de HA de antes de Proxmox VE 9. Los convierte en reglas cuando todos los nodos tienen la versión 9.',
    hint: 'node list   # todos los nodos tienen que estar en línea y actualizados',
  },
  'ha-template': {
    says: '{name} es una plantilla, y las plantillas no se pueden iniciar.',
    hint: 'vm clone {guest} name:NAME   # luego agrega el clon a HA',
  },
  'ha-local-disk': {
    says: '{key} de {name} está en {storage}, que solo tiene su nodo: sin replicación, HA no puede hacer el inicio en otro nodo.',
    hint: 'vm disk move {guest} disk:{key} storage:STORAGE   # a un almacenamiento compartido; o agregar igual: ha add {guest} anyway:true',
  },
  'ha-nothing-shared': {
    says: '{key} de {name} está en {storage}, que solo tiene su nodo, y ningún almacenamiento compartido admite discos: HA no puede hacer el inicio en otro nodo.',
    hint: 'Agrega primero un almacenamiento compartido. O agregar a HA ahora: `ha add {guest} anyway:true`',
  },
  'ha-unreplicated': {
    says: '{key} de {name} en {storage} no tiene réplica, así que HA no puede hacer el inicio en otro nodo.',
    hint: 'En Proxmox, agrega un trabajo hacia {nodes} en «Replicación» del guest, y vuelve a intentarlo. O agrégalo ya: `ha add {guest} anyway:true`',
  },
  'ha-disk-skipped': {
    says: '{key} de {name} está excluido de la replicación, así que HA no puede hacer el inicio en otro nodo.',
    hint: 'En Proxmox, edita el disco y desmarca «Skip replication». O agrégalo ya: `ha add {guest} anyway:true`',
  },
  'ha-disk-outside-pool': {
    says: '{key} de {name} está en {storage}, que no se puede replicar, así que HA no puede hacer el inicio en otro nodo.',
    hint: 'vm disk move {guest} disk:{key} storage:{pool}   # luego agrega un trabajo de replicación en Proxmox',
  },
  'ha-needs-replica': 'El guest {guest} no tiene HA. Para agregarlo aquí, debe tener un trabajo de replicación.',
  'only-node': 'Esto necesita un segundo nodo, y solo hay uno.',
  'ha-cdrom': 'El disco en {key} de {name} está en {storage}, al que algunos nodos no llegan: ahí no se puede iniciar.',
  'ha-storage': {
    says: '{key} de {name} está en {storage}, al que {nodes} no llega: ahí no se puede iniciar.',
    hint: 'storage update {storage} nodes:NODES   # o agregar igual: ha add {guest} anyway:true',
  },
  'ha-some-nodes': {
    says: '{problems}',
    hint: 'Limita el guest a los nodos que pueden ejecutarlo: `ha group create {group} {restriction}`, y luego `ha add {guest} group:{group}`',
  },
  'ha-not-restricted': {
    says: '{problems}',
    hint: 'Restringe el grupo a sus nodos, que sí pueden ejecutarlo: `{command} restricted:true`',
  },
  'ha-snippet': {
    says: '{name} necesita el snippet {storage}, que no es compartido: solo se inicia en un nodo con su propia copia.',
    hint: 'ha add {guest} anyway:true   # si todos los nodos lo tienen',
  },
  'ha-host-file': {
    says: '{key} de {name} es {storage}, un archivo o dispositivo de su nodo: no se puede iniciar en otro.',
    hint: 'ha add {guest} anyway:true   # si todos los nodos lo tienen',
  },
  'ha-passthrough': {
    says: '{name} usa un dispositivo de su nodo ({key}): no puede migrar ni iniciarse en otro.',
    hint: 'vm device remove {guest} {key}   # o usa un dispositivo mapeado que también tengan otros nodos',
  },
  'ha-bad-name':
    '«{given}» no sirve como nombre de un grupo o una regla de HA: primero una letra, luego una o más letras, dígitos, - o _.',
  'ha-group-reserved': 'Un grupo no puede llamarse «none»: group:none quita un guest de su grupo.',
  'ha-name-taken': 'Ya hay una regla de otro tipo llamada {rule}.',
  'ha-is-disarmed': 'HA está desarmada y no mueve nada.',
  'ha-still-queued': 'El gestor de HA todavía no tomó {name}.',
  'ha-is-ignored': 'HA ignora {name}.',
  'ha-already-there': '{name} ya está en {node}.',
  'ha-in-maintenance': '{node} está en mantenimiento y no acepta guests.',
  'ha-node-not-ready': 'Para HA, {node} todavía no está en línea, así que descartaría la orden.',
  'only-closed-node': {
    says: 'Solo {node} podría recibir este guest, y está arrancando, en modo de mantenimiento o no está listo para HA.',
    hint: 'Para usarlo de todos modos, nómbralo: node:{node}',
  },
  'ha-is-busy': 'HA está ocupada con {name} (estado: {state}).',
  'ha-not-allowed': 'El grupo {rule} es restringido y no permite {sid} en {node}.',
  'ha-is-blocked': {
    says: '{sid} está en {node}, y la regla {rule} lo mantiene separado de {name} o de un guest que se mueve con él.',
    hint: 'ha migrate {sid} NODE   # primero',
  },
  'ha-nothing-to-change': '{what} ya tiene esos ajustes.',
  'ha-cannot-move': '{name} no puede pasar a {node}: {why}',
  'ha-no-group': 'No existe el grupo de HA {group}.',
  'ha-bad-group-nodes':
    '«{given}» no es una lista de nodos. Nombra cada uno una vez, con una prioridad de 0 a 1000 si quieres: pve1:2,pve2:1',
  'ha-no-rule': 'No hay ninguna regla {rule}.',
  'ha-since-nine': {
    says: 'Las reglas que mantienen guests juntos o separados necesitan Proxmox VE 9. Este clúster tiene {version}.',
    hint: 'ha group create NAME pve1:2 pve2:1 guests:100,101   # les da el mismo nodo preferido',
  },
})
