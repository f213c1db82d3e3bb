import type { Same } from '../../core/language.ts'
import { haEn, haErrorsEn } from './ha-en.ts'
import { impactEs } from './prediction/ha-impact-es.ts'
import { outlookEs } from './prediction/ha-outlook-es.ts'
import { reasonsEs } from './why/ha-why-es.ts'

export const haEs: Same<typeof haEn> = {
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
  policies: {
    conditional: {
      shutdown: 'los guests se detienen y se inician en otros nodos cerca de un minuto después',
      reboot: 'los guests se detienen y se inician en el mismo nodo cuando vuelve',
    },
    freeze: {
      shutdown: 'los guests se detienen y se inician cuando vuelve el nodo; ningún otro los recupera',
      reboot: 'lo mismo',
    },
    failover: {
      shutdown: 'los guests se detienen y se inician en otros nodos cerca de un minuto después',
      reboot: 'lo mismo, salvo que el nodo vuelva en ese minuto',
    },
    migrate: {
      shutdown:
        'las VM migran antes en caliente y los contenedores se reinician en otros nodos; todos vuelven cuando el nodo está en línea',
      reboot: 'lo mismo',
    },
  },
  clicks: {
    open: 'Selecciona «Datacenter» en el árbol de la izquierda, luego «HA»',
    add: 'En «Resources» haz clic en «Add», elige {guest} e ingresa los ajustes de arriba',
    edit: 'En «Resources» selecciona {sid}, haz clic en «Edit» e ingresa los ajustes de arriba',
    remove: 'En «Resources» selecciona {sid} y haz clic en «Remove»',
    move: 'Selecciona {guest} en el árbol de la izquierda, haz clic en «Migrate» arriba a la derecha, y elige {node}',
    rules: 'Haz clic en «Affinity Rules» bajo «HA»; ahí agrega, edita o quita {rule}',
    groups: 'Haz clic en «Groups» bajo «HA»; ahí crea, edita o quita {rule}',
    options: 'Haz clic en «Options» bajo «Datacenter», luego en «HA Settings», «Edit», y elige {policy}',
    noClicks: 'La interfaz web no tiene un botón para esto',
  },
  warnings: {
    stops: 'HA hace el apagado.',
    restarts: 'Los contenedores no migran en caliente: HA detiene {guests} y luego los inicia en otro nodo.',
    disarmed: 'HA está desarmada y no hace nada hasta: ha arm',
  },
  groups: {
    save: 'Guardar el grupo de HA {group}',
    saving: 'Guardando el grupo de HA {group}',
    saved: 'Grupo de HA {group} guardado: {nodes}',
    isDraft:
      'Proxmox VE 9 lo muestra como regla de afinidad de nodos cuando tiene un guest; hasta entonces solo Quorum lo guarda. Para agregar uno: ha add GUEST group:{group}',
    moves: 'HA migra sus guests al nodo en línea con la prioridad más alta, en vivo si es posible.',
    oneNode: 'Está restringido a {node}: si ese nodo falla, sus guests quedan caídos.',
    delete: 'Eliminar el grupo de HA {group}',
    deleting: 'Eliminando el grupo de HA {group}',
    deleted: 'Grupo de HA {group} eliminado',
    inUse: 'Está en uso por {guests}. Siguen en HA, que podrá ejecutarlos en cualquier nodo.',
  },
  reasons: reasonsEs,
  impact: impactEs,
  outlook: outlookEs,
  labels: {
    ha: 'HA',
    rule: 'Regla',
    prefers: 'Regla de afinidad de nodos',
    strict: 'Estricta',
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
}

/** Only the text, where the hint is the same command in both languages. */
const errors: Record<keyof typeof haErrorsEn, string | { says: string; hint: string }> = {
  'ha-not-under': '{name} no tiene HA.',
  'ha-no-nodes': 'La regla {rule} no tiene nodos.',
  'ha-unknown-node': 'La regla {rule} nombra {node}, pero el clúster solo tiene: {nodes}.',
  'ha-no-guests': 'La regla {rule} quedaría sin guests, y Proxmox VE 9 no lo acepta.',
  'ha-not-managed': '{sid} no tiene HA, y las reglas son solo para guests con HA.',
  'ha-needs-two': 'La regla {rule} necesita al menos dos guests.',
  'ha-two-preferences': {
    says: '{sid} ya tiene la regla de afinidad de nodos {other}, y un guest solo puede tener una.',
    hint: 'ha set {guest} prefer:{rule}   # reemplaza {other}',
  },
  'ha-together-and-apart': 'La regla {other} mantiene {sids} juntos, y la regla {rule} los mantiene separados.',
  'ha-apart-too-many':
    'La regla {rule} necesita un nodo distinto para cada uno de sus {count} guests, pero el clúster solo tiene {nodes} nodos.',
  'ha-apart-no-room':
    'La regla {rule} no se puede cumplir: las reglas estrictas de afinidad de nodos dejan muy pocos nodos distintos para {sids}.',
  'ha-several-priorities': {
    says: 'La regla de afinidad de nodos {other} de {sids} tiene nodos con prioridades distintas. Proxmox no combina eso con reglas que mantienen guests juntos o separados.',
    hint: 'ha rules   # da la misma prioridad a todos los nodos de {other}',
  },
  'ha-no-common-node':
    'La regla {rule} mantiene guests juntos, pero sus reglas de afinidad de nodos ({preferences}) no tienen ningún nodo en común.',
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
  'ha-cdrom': 'El disco en {key} de {name} está en {storage}, al que algunos nodos no llegan: ahí no se puede iniciar.',
  'ha-storage': {
    says: '{key} de {name} está en {storage}, al que {nodes} no llega: ahí no se puede iniciar.',
    hint: 'storage update {storage} nodes:NODES   # o agregar igual: ha add {guest} anyway:true',
  },
  'ha-host-file': {
    says: '{key} de {name} es {storage}, un archivo o dispositivo de su nodo: no se puede iniciar en otro.',
    hint: 'ha add {guest} anyway:true   # si todos los nodos lo tienen',
  },
  'ha-passthrough': {
    says: '{name} usa un dispositivo de su nodo ({key}): no puede migrar ni iniciarse en otro.',
    hint: 'vm device remove {guest} {key}   # o usa un dispositivo mapeado que también tengan otros nodos',
  },
  'ha-bad-nodes': {
    says: '«{given}» no es una lista de nodos con prioridades.',
    hint: 'ha prefer {rule} pve1:3 pve2:2 pve3:1   # se prefiere la prioridad más alta',
  },
  'ha-bad-name':
    '«{given}» no es un nombre de regla válido: primero una letra, luego una o más letras, dígitos, - o _.',
  'ha-name-taken': 'Ya hay una regla de otro tipo llamada {rule}.',
  'ha-is-disarmed': 'HA está desarmada y no mueve nada.',
  'ha-still-queued': 'El gestor de HA todavía no tomó {name}.',
  'ha-is-ignored': 'HA ignora {name}.',
  'ha-already-there': '{name} ya está en {node}.',
  'ha-in-maintenance': '{node} está en mantenimiento y no acepta guests.',
  'ha-node-not-ready': 'Para HA, {node} todavía no está en línea, así que descartaría la orden.',
  'only-closed-node': {
    says: 'Solo {node} podría recibir este guest, y está en modo de mantenimiento o no está listo para HA.',
    hint: 'Para usarlo de todos modos, nómbralo: node:{node}',
  },
  'ha-is-busy': 'HA está ocupada con {name} (estado: {state}).',
  'ha-not-allowed': 'La regla {rule} es estricta y no permite {sid} en {node}.',
  'ha-is-blocked': {
    says: '{sid} está en {node}, y la regla {rule} lo mantiene separado de {name} o de un guest que se mueve con él.',
    hint: 'ha migrate {sid} NODE   # primero',
  },
  'ha-nothing-to-change': '{what} ya tiene esos ajustes.',
  'ha-cannot-move': { says: '{name} no puede pasar a {node}: {why}', hint: 'vm show {guest}' },
  'ha-no-group': { says: 'No existe el grupo de HA {group}.', hint: 'ha groups' },
  'ha-bad-group-nodes': {
    says: '«{given}» no es una lista de nodos. Nombra cada uno una vez, con una prioridad de 0 a 1000 si quieres: pve1:2,pve2:1',
    hint: 'node list',
  },
  'ha-no-rule': 'No hay ninguna regla {rule}.',
  'ha-since-nine': {
    says: 'Las reglas que mantienen guests juntos o separados necesitan Proxmox VE 9. Este clúster tiene {version}.',
    hint: 'ha prefer NAME pve1:2 pve2:1 guests:100,101   # les da el mismo nodo preferido',
  },
}

export const haErrorsEs = Object.fromEntries(
  Object.entries(haErrorsEn).map(([code, { hint }]) => {
    const text = errors[code as keyof typeof haErrorsEn]
    return [code, typeof text === 'string' ? { says: text, hint } : text]
  }),
) as Same<typeof haErrorsEn>
