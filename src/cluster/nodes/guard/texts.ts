/**
 * The texts of the guard for taking a node down. Every command and worker that calls the guard includes `errors` in its
 * own, and every such worker includes the `steps` that it runs.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'

export const nodeGuardTexts = defineTexts({
  en: {
    steps: {
      tasks: 'Wait for running tasks',
      replicate: 'Bring the replicas up to date',
      release: 'Let HA start the replicated guests',
    },
    strings: {
      tasks: 'Running tasks',
      waitsFor: 'The job waits until these have ended: {tasks}.',
      cancelJob: 'To stop one instead: {lines}',
      unread: 'Unknown, because {reason} The job goes on only when it has read them.',
      ended: 'Ended: {tasks}.',
      none: 'None.',
      onBattery: 'The UPS is on battery',
      withoutQuorum: 'The last nodes would reset without quorum',
      cutOff: '{why}, so Quorum did not wait for: {tasks}.',
      cutOffUnread: '{why}, so Quorum went on without knowing which tasks were running.',
      replicas: 'Replicas',
      replicatesFirst: 'Quorum first shuts down and replicates these guests, so no writes are lost: {guests}.',
      replicatesStopped: 'Quorum first replicates these stopped guests: {guests}.',
      leftStopped: '{name} was stopped for its replication. To start it: `ha set {vmid} state:started`',
    },
    errors: {
      'node-busy': { says: 'Node {node} stays on, because these tasks are running: {tasks}.', hint: 'status' },
      'node-tasks-unread': {
        says: 'Node {node} stays on, because its running tasks cannot be read: {reason}',
        hint: 'node list',
      },
      'resets-other-node': {
        says: 'Without {node} the cluster may lose quorum, and HA would then reset {nodes} with all guests there.{qdevice}',
        hint: 'To switch off all nodes: `cluster shutdown`',
      },
      'resets-unless-disarmed': {
        says: 'Without {node} the cluster may lose quorum, and HA would then reset {nodes} with all guests there.{qdevice}',
        hint: 'To switch off all nodes: `cluster shutdown`. For {node} alone, first: `ha disarm mode:ignore`',
      },
      'resets-during-update': {
        says: 'While {node} reboots the cluster may lose quorum, and HA would then reset {nodes} with all guests there.{qdevice}',
        hint: 'See `quorum`. To install without a reboot: `node update reboot:false`',
      },
      'node-votes-unread': {
        says: 'Node {node} stays on: HA would reset {nodes} if quorum were lost, and the votes cannot be read: {reason}',
        hint: 'quorum',
      },
      'replication-broken': {
        says: 'Node {node} stays on: the replication of {name} fails or is disabled, so HA would start it from an old replica.',
        hint: 'vm replicate {vmid}',
      },
      'replica-behind': {
        says: 'Node {node} stays on: the replica of {name} is not up to date, so HA would start it without its latest writes.',
        hint: 'node drain {node} local:true',
      },
      'replicas-need-drain': {
        says: 'Migrate {guests} first. HA would use an old replica, and Quorum itself needs {node}, so it could not start the guests again after replicating them.',
        hint: 'node drain {node} local:true',
      },
    },
  },
  es: {
    steps: {
      tasks: 'Esperar a las tareas en ejecución',
      replicate: 'Actualizar las réplicas',
      release: 'Dejar que HA inicie los guests replicados',
    },
    strings: {
      tasks: 'Tareas en ejecución',
      waitsFor: 'El trabajo espera a que terminen: {tasks}.',
      cancelJob: 'Para detener una en vez de esperar: {lines}',
      unread: 'Se desconocen, porque {reason} El trabajo solo continúa cuando las haya leído.',
      ended: 'Terminaron: {tasks}.',
      none: 'Ninguna.',
      onBattery: 'El UPS está en batería',
      withoutQuorum: 'Los últimos nodos se reiniciarían sin quórum',
      cutOff: '{why}, así que Quorum no esperó a: {tasks}.',
      cutOffUnread: '{why}, así que Quorum continuó sin saber qué tareas estaban en ejecución.',
      replicas: 'Réplicas',
      replicatesFirst:
        'Quorum primero apaga y replica estos guests, así que no se pierde nada de lo escrito: {guests}.',
      replicatesStopped: 'Quorum primero replica estos guests detenidos: {guests}.',
      leftStopped: '{name} se detuvo para su replicación. Para iniciar el guest: `ha set {vmid} state:started`',
    },
    errors: {
      'node-busy': 'El nodo {node} sigue encendido, porque estas tareas están en ejecución: {tasks}.',
      'node-tasks-unread': 'El nodo {node} sigue encendido, porque no se pueden leer sus tareas en ejecución: {reason}',
      'resets-other-node': {
        says: 'Sin {node} el clúster puede perder el quórum, y HA reiniciaría {nodes} con todos sus guests.{qdevice}',
        hint: 'Para apagar todos los nodos: `cluster shutdown`',
      },
      'resets-unless-disarmed': {
        says: 'Sin {node} el clúster puede perder el quórum, y HA reiniciaría {nodes} con todos sus guests.{qdevice}',
        hint: 'Para apagar todos los nodos: `cluster shutdown`. Para solo {node}, primero: `ha disarm mode:ignore`',
      },
      'resets-during-update': {
        says: 'Mientras {node} se reinicia el clúster puede perder el quórum, y HA reiniciaría {nodes} con todos sus guests.{qdevice}',
        hint: 'Mira `quorum`. Para instalar sin reiniciar: `node update reboot:false`',
      },
      'node-votes-unread':
        'El nodo {node} sigue encendido: HA reiniciaría {nodes} si se perdiera el quórum, y no se pueden leer los votos: {reason}',
      'replication-broken':
        'El nodo {node} sigue encendido: la replicación de {name} falla o está desactivada, así que HA usaría una réplica antigua.',
      'replica-behind':
        'El nodo {node} sigue encendido: la réplica de {name} no está al día, así que se perdería lo último que escribió.',
      'replicas-need-drain':
        'Primero migra {guests}. HA usaría una réplica antigua, y el propio Quorum necesita {node}, así que no podría iniciar los guests otra vez después de replicarlos.',
    },
  },
})

export const nodeGuardError = createErrorFactory(nodeGuardTexts.en.errors)
