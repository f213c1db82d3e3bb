/**
 * The texts of the `cluster shutdown` command's confirmation message, which shows what will happen and warns about
 * risks. The `own…` texts are about Quorum itself, and the `click…` texts describe the same steps in Proxmox's web UI.
 */
import { defineTexts, defineTranslation, type Translate } from '../../../core/language.ts'

const en = {
  title: 'Shut down the whole cluster {cluster}',
  running: 'Shutting down cluster {cluster}',
  guestPlan: 'Running: {count}. They shut down in reverse start order, and `cluster start` starts them again.',
  nodePlan: '{nodes}, after the guests.',
  'ha-armed': 'To be disarmed, with its started guests set to ignored, until `cluster start`.',
  'ha-ignoring': 'Already disarmed with ignore. It stays so.',
  'ha-stops-guests': 'Its started guests are to be set to ignored, until `cluster start`.',
  cephPlan: 'Flags to set: {flags}. Nodes with a monitor go last.',
  asksFirst: 'Quorum asks you before it forces the guest.',
  noQuorum:
    'The cluster has no quorum, but the battery cannot wait. Only the nodes that answer are shut down, and those with guests in HA may reset themselves.',
  neverMeasured: 'Never measured before.',
  measured: 'The last shutdown took {time} until the nodes no longer answered, with {count} guests.',
  runtime: 'The battery lasts {time}.',
  runtimeUnknown: 'The runtime of the battery is unknown.',
  batteryTooShort:
    'The battery lasts {runtime}, and the last shutdown took {time}. The nodes need about a minute more to switch off, so the power may end first.',
  ownNotStated:
    'If Quorum runs in a guest of this cluster, it stops itself halfway and the nodes stay on: set runsQuorumOn for the cluster in quorum.yaml first.',
  ownNode: 'It runs on {node}, which goes last. It cannot answer until that node is on again.',
  ownGuest:
    'Its guest {name} stays on and goes down with {node}, the last node. It cannot answer until that node is on again.',
  ownMissing:
    'quorum.yaml says that Quorum runs on {place}, which does not run in this cluster. Correct runsQuorumOn, or Quorum may stop itself halfway.',
  ownNoBoot:
    "Quorum's guest {name} does not start with its node, so Quorum stays off. First: `vm set {vmid} onboot:yes`",
  ownInHa:
    "HA manages Quorum's guest {name}. It may not start again by itself, and its node may reset instead of switching off. First: `ha remove {vmid}`",
  ownOnCeph:
    "Quorum's guest {name} has a disk on Ceph. It can hang while the nodes go down, and starts only once Ceph is back. Move it to a local storage.",
  noRemotePower:
    'No node can be powered on remotely: somebody must press a power button. Wake-on-LAN needs a node that runs.',
  offline: 'Offline, so Quorum cannot shut them down or see their guests: {nodes}.',
  cutsOffTasks: 'On battery, the shutdown does not wait for these tasks, so they may be cut off: {tasks}.',
  continues: 'An earlier shutdown was not undone. `cluster start` will also start the guests that it stopped.',
  clickIgnore: 'Datacenter → HA: set the Request State of each started resource to "ignored"',
  clickHa: 'Datacenter → HA: disarm HA with the mode "ignore", if it is offered',
  clickGuests: 'On each node: Bulk Actions → Bulk Shutdown',
  clickCeph: 'On a node: Ceph → OSD → Manage Global Flags',
  clickNodes: 'On each node: Shutdown',
} as const

const es = defineTranslation(en, {
  title: 'Apagar todo el clúster {cluster}',
  running: 'Apagando el clúster {cluster}',
  guestPlan: 'En ejecución: {count}. Se apagan en orden inverso al de inicio, y `cluster start` los inicia otra vez.',
  nodePlan: '{nodes}, después de los guests.',
  'ha-armed': 'Se desarma, y sus guests iniciados quedan en ignored, hasta `cluster start`.',
  'ha-ignoring': 'Ya está desarmada con ignore. Sigue así.',
  'ha-stops-guests': 'Sus guests iniciados quedan en ignored hasta `cluster start`.',
  cephPlan: 'Indicadores por activar: {flags}. Los nodos con un monitor van al final.',
  asksFirst: 'Quorum te pregunta antes de forzarlo.',
  noQuorum:
    'El clúster no tiene quórum, pero la batería no puede esperar. Solo se apagan los nodos que responden, y los que tienen guests en HA pueden reiniciarse solos.',
  neverMeasured: 'Nunca se midió antes.',
  measured: 'El último apagado tomó {time} hasta que los nodos dejaron de responder, con {count} guests.',
  runtime: 'La batería dura {time}.',
  runtimeUnknown: 'No se sabe cuánto dura la batería.',
  batteryTooShort:
    'La batería dura {runtime}, y el último apagado tomó {time}. Los nodos necesitan cerca de un minuto más para apagarse, así que la energía puede acabarse antes.',
  ownNotStated:
    'Si Quorum se ejecuta en un guest de este clúster, se detiene a sí mismo a medio camino y los nodos siguen encendidos: define antes runsQuorumOn para el clúster en quorum.yaml.',
  ownNode: 'Se ejecuta en {node}, que va al final. No podrá responder hasta que ese nodo se encienda.',
  ownGuest:
    'Su guest {name} sigue encendido y se apaga con {node}, el último nodo. No podrá responder hasta que ese nodo se encienda.',
  ownMissing:
    'quorum.yaml dice que Quorum se ejecuta en {place}, que no está en ejecución en este clúster. Corrige runsQuorumOn, o Quorum puede detenerse a medio camino.',
  ownNoBoot:
    'El guest de Quorum, {name}, no inicia con su nodo, así que Quorum seguirá apagado. Primero: `vm set {vmid} onboot:yes`',
  ownInHa:
    'HA administra el guest de Quorum, {name}. Puede que no vuelva a iniciar solo, y que su nodo se reinicie en vez de apagarse. Primero: `ha remove {vmid}`',
  ownOnCeph:
    'El guest de Quorum, {name}, tiene un disco en Ceph. Puede bloquearse mientras se apagan los nodos, y solo inicia cuando Ceph vuelve. Muévelo a un almacenamiento local.',
  noRemotePower:
    'Ningún nodo se puede encender a distancia: alguien tendrá que presionar un botón de encendido. Wake-on-LAN necesita un nodo encendido.',
  offline: 'Fuera de línea, así que Quorum no puede apagarlos ni ver sus guests: {nodes}.',
  cutsOffTasks: 'En batería, el apagado no espera a estas tareas, así que pueden interrumpirse: {tasks}.',
  continues: 'Un apagado anterior no se revirtió. `cluster start` también iniciará los guests que aquel detuvo.',
  clickIgnore: 'Datacenter → HA: pon en «ignored» el Request State de cada recurso iniciado',
  clickHa: 'Datacenter → HA: desarma HA con el modo «ignore», si se ofrece',
  clickGuests: 'En cada nodo: Bulk Actions → Bulk Shutdown',
  clickCeph: 'En un nodo: Ceph → OSD → Manage Global Flags',
  clickNodes: 'En cada nodo: Shutdown',
})

export const planStrings = defineTexts({ en, es })

export type TranslateInPlan = Translate<typeof planStrings.en>
