/** The texts, phrases and examples of `node network`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show or change the network interfaces of nodes: bridges, bonds and VLANs',
    act: 'Network of [the nodes]',
    aliases: [],
    args: {
      nodes: 'Nodes, separated by commas. Default: all, only to show them',
      iface: 'Interface, such as vmbr1',
      type: 'Type of a new interface',
      ports: 'Ports of a bridge or bond, separated by commas',
      mode: 'Bond mode',
      vlan: 'VLAN tag',
      on: 'Interface that carries the VLAN',
      address: 'IP address with prefix: 172.16.3.103/24',
      gateway: 'Gateway',
      mtu: 'MTU',
      aware: 'Make a bridge VLAN aware',
      comment: 'Comment',
      remove: 'Remove the interface',
      console: 'Somebody is at the console of the node and can revert the change',
    },
    strings: {
      list: 'Network of {nodes}',
      iface: 'Interface',
      is: 'Settings',
      up: 'Active',
      pending: 'Pending changes on {node}, not applied',
      title: 'Change {iface} on {nodes}',
      titleRemove: 'Remove {iface} from {nodes}',
      one: 'Proxmox cannot revert a network change by itself. Nodes are changed one after another; the job stops at the first that does not come back.',
      carries:
        '{iface} carries the management or corosync address of {node}. If the change fails, only the console can restore the connection.',
      watched: 'The HA agent of {node} is active: after 60 s without network the node fences itself (reset).',
      clickCreate: 'On {node}: System → Network → "Create", name {iface}: {after}; then "Apply Configuration"',
      clickEdit: 'On {node}: System → Network, select {iface}, "Edit": {after}; then "Apply Configuration"',
      clickRemove: 'On {node}: System → Network, select {iface}, "Remove"; then "Apply Configuration"',
    },
    errors: {
      'network-gateway-taken': {
        says: '{node} already has the default gateway {gateway} on {owner}, and a node can have only one.',
        hint: 'Leave out gateway:.',
      },
    },
  },
  es: {
    summary: 'Mostrar o cambiar las interfaces de red de los nodos: bridges, bonds y VLAN',
    act: 'Red de [los nodos]',
    aliases: ['red'],
    args: {
      nodes: 'Nodos, separados por comas. Por defecto: todos, solo para mostrarlos',
      iface: 'Interfaz, por ejemplo vmbr1',
      type: 'Tipo de una interfaz nueva',
      ports: 'Puertos de un bridge o bond, separados por comas',
      mode: 'Modo del bond',
      vlan: 'Etiqueta de la VLAN',
      on: 'Interfaz que lleva la VLAN',
      address: 'Dirección IP con prefijo: 172.16.3.103/24',
      gateway: 'Puerta de enlace',
      mtu: 'MTU',
      aware: 'Hacer que un bridge reconozca VLAN (VLAN aware)',
      comment: 'Comentario',
      remove: 'Eliminar la interfaz',
      console: 'Hay alguien en la consola del nodo que puede revertir el cambio',
    },
    strings: {
      list: 'Red de {nodes}',
      iface: 'Interfaz',
      is: 'Ajustes',
      up: 'Activa',
      pending: 'Cambios pendientes en {node}, sin aplicar',
      title: 'Cambiar {iface} en {nodes}',
      titleRemove: 'Eliminar {iface} de {nodes}',
      one: 'Proxmox no puede revertir por sí solo un cambio de red. Los nodos se cambian uno tras otro; el trabajo se detiene en el primero que no vuelve.',
      carries:
        '{iface} lleva la dirección de administración o de corosync de {node}. Si el cambio falla, solo desde la consola se puede restaurar la conexión.',
      watched:
        'El agente de HA de {node} está activo: tras 60 s sin red, el nodo se aísla solo (fencing) y se reinicia.',
      clickCreate: 'En {node}: System → Network → «Create», nombre {iface}: {after}; luego «Apply Configuration»',
      clickEdit: 'En {node}: System → Network, selecciona {iface}, «Edit»: {after}; luego «Apply Configuration»',
      clickRemove: 'En {node}: System → Network, selecciona {iface}, «Remove»; luego «Apply Configuration»',
    },
    errors: {
      'network-gateway-taken': {
        says: '{node} ya tiene la puerta de enlace predeterminada {gateway} en {owner}, y un nodo solo puede tener una.',
        hint: 'Omite gateway:.',
      },
    },
  },
})

export const phrases: Phrases = {
  en: ['show the network (|of {node})?', 'show {node} (vlans|nics)?', 'create a (bridge|vlan)'],
  es: ['red de {node}?'],
}

export const examples: Example[] = [
  { input: 'node network', answers: true },
  { input: 'node network pve3 vmbr1 type:bridge ports:eno2', plans: 'node-network' },
  {
    input: 'node network pve3 vmbr1 type:bridge address:10.6.0.3/24 gateway:10.6.0.1',
    refuses: 'network-gateway-taken',
  },
  { input: 'node network pve3 vmbr0 mtu:9000', refuses: 'network-carries' },
  { input: 'node network pve3 vmbr7', refuses: 'network-type' },
]
