/** The texts, phrases and examples of `cluster start`. */
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Power the cluster on and put it back as it was before cluster shutdown',
    act: 'Start the cluster',
    aliases: [],
    args: {},
    strings: {
      title: 'Start cluster {cluster}',
      running: 'Starting cluster {cluster}',
      nodes: 'Power',
      'by-redfish': 'BMC',
      'by-webhook': 'webhook',
      'by-lab': 'simulator',
      'by-wake': 'Wake-on-LAN',
      'by-person': 'Wake-on-LAN or by hand',
      guests: 'Start order',
      later: 'It undoes the cluster shutdown that has run by then. Without one, it changes nothing.',
      limit: 'Once there is quorum, it waits {minutes} minutes for the other nodes and then goes on without them.',
      isUp: 'Cluster {cluster} is already on',
      isUpText: 'All nodes are online, and no shutdown is left to undo.',
      unknownBefore: 'Quorum has not shut down cluster {cluster}',
      someOff: 'Offline: {nodes}. Quorum does not know what ran before, so it has changed nothing.',
      allOff:
        'No node answers. Quorum does not know what ran before, so it has changed nothing. If the nodes are off, use their power buttons or BMCs: Proxmox then starts the guests of HA and those with onboot.',
      allOffWithDevices:
        'No node answers. Quorum does not know what ran before, so it has changed nothing. It can power on {nodes} with `node wake`. Proxmox then starts the guests of HA and those with onboot.',
      wakeButton: 'Power on {node}',
      status: 'Status',
      clickPower: 'Power on the nodes, those with a Ceph monitor first',
      clickFlags: 'Ceph > OSD > Manage Global Flags: clear the flags of the shutdown',
      clickGuests: 'Start the guests that ran, in their start order',
      clickStates: 'Datacenter > HA: set the resources that were started back to started',
      clickHa: 'Datacenter > HA: arm HA',
    },
  },
  es: {
    summary: 'Encender el clúster y dejarlo como estaba antes de su apagado',
    act: 'Encender el clúster',
    aliases: ['encender', 'iniciar'],
    args: {},
    strings: {
      title: 'Encender el clúster {cluster}',
      running: 'Encendiendo el clúster {cluster}',
      nodes: 'Encendido',
      'by-redfish': 'BMC',
      'by-webhook': 'webhook',
      'by-lab': 'simulador',
      'by-wake': 'Wake-on-LAN',
      'by-person': 'Wake-on-LAN o a mano',
      guests: 'Orden de inicio',
      later: 'Deshace el apagado del clúster que haya ocurrido hasta entonces. Si no hay uno, no cambia nada.',
      limit: 'Cuando hay quórum, espera {minutes} minutos a los demás nodos y después sigue sin ellos.',
      isUp: 'El clúster {cluster} ya está encendido',
      isUpText: 'Todos los nodos están en línea y no queda ningún apagado por deshacer.',
      unknownBefore: 'Quorum no apagó el clúster {cluster}',
      someOff: 'Fuera de línea: {nodes}. Quorum no sabe qué funcionaba antes, así que no cambió nada.',
      allOff:
        'Ningún nodo responde. Quorum no sabe qué funcionaba antes, así que no cambió nada. Si los nodos están apagados, usa sus botones o sus BMC: Proxmox inicia entonces los guests de HA y los que tienen onboot.',
      allOffWithDevices:
        'Ningún nodo responde. Quorum no sabe qué funcionaba antes, así que no cambió nada. Puede encender {nodes} con `node wake`. Proxmox inicia entonces los guests de HA y los que tienen onboot.',
      wakeButton: 'Encender {node}',
      status: 'Estado',
      clickPower: 'Enciende los nodos, primero los que tienen un monitor de Ceph',
      clickFlags: 'Ceph > OSD > Manage Global Flags: quita los indicadores del apagado',
      clickGuests: 'Inicia los guests que funcionaban, en su orden de inicio',
      clickStates: 'Centro de datos > HA: vuelve a poner en started los recursos que lo estaban',
      clickHa: 'Centro de datos > HA: arma HA',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(start|power on|turn on|boot|wake up) the cluster',
    '(start|power on) the whole cluster',
    'power on all nodes',
    'start everything',
    'bring (everything|the cluster) back up',
    'undo the cluster shutdown',
  ],
  es: [
    '(encender|iniciar|arrancar|levantar|prender) el clúster',
    'encender todo el clúster',
    'encender todos los nodos',
    '(encender|volver a encender) todo',
  ],
}

export const examples: Example[] = [{ input: 'cluster start', answers: true }]
