/** The texts and examples of `node set`. */

import type { Example } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Set the Wake-on-LAN address or the package repository of a node',
    act: 'Change [a node]',
    aliases: [],
    args: {
      node: 'The node; for a repository also several: pve1,pve2',
      wakeonlan: 'MAC address for Wake-on-LAN',
      repository: 'Use this repository instead of the enterprise repositories, also for Ceph',
    },
    strings: {
      title: 'Change the settings of node {node}',
      titleMany: 'Change the settings of nodes {node}',
      repository: 'Repository',
      disables: 'This disables {uri}.',
      noCeph: 'Ceph {release} gets no more updates on {node}: Proxmox offers no other repository for it there.',
      clickWake: 'Select node {node}, then System → Options, and double-click "MAC address for Wake on LAN": {mac}',
      clickAdd: 'Select node {node}, then Updates → Repositories → "Add": {handles}',
      clickDisable: 'Select {uri} in that list and click "Disable"',
    },
    errors: {
      'no-setting': { says: 'No setting to change was given.', hint: 'help node set' },
      'shared-mac': { says: 'Each node has its own MAC address. Name one node.', hint: 'help node set' },
      'bad-mac': { says: '"{given}" is not a MAC address such as bc:24:11:00:00:03.', hint: 'help node set' },
    },
  },
  es: {
    summary: 'Fijar la dirección de Wake-on-LAN o el repositorio de paquetes de un nodo',
    act: 'Cambiar [un nodo]',
    aliases: ['ajustar'],
    args: {
      node: 'El nodo; para un repositorio también varios: pve1,pve2',
      wakeonlan: 'Dirección MAC para Wake-on-LAN',
      repository: 'Usar este repositorio en vez de los repositorios enterprise, también para Ceph',
    },
    strings: {
      title: 'Cambiar los ajustes del nodo {node}',
      titleMany: 'Cambiar los ajustes de los nodos {node}',
      repository: 'Repositorio',
      disables: 'Esto desactiva {uri}.',
      noCeph: 'Ceph {release} ya no recibirá actualizaciones en {node}: Proxmox no le ofrece otro repositorio ahí.',
      clickWake:
        'Selecciona el nodo {node}, luego System → Options, y doble clic en «MAC address for Wake on LAN»: {mac}',
      clickAdd: 'Selecciona el nodo {node}, luego Updates → Repositories → «Add»: {handles}',
      clickDisable: 'Selecciona {uri} en esa lista y haz clic en «Disable»',
    },
    errors: {
      'no-setting': 'No indicaste ningún ajuste.',
      'shared-mac': 'Cada nodo tiene su propia dirección MAC. Indica un solo nodo.',
      'bad-mac': '«{given}» no es una dirección MAC como bc:24:11:00:00:03.',
    },
  },
})

export const examples: Example[] = [
  { input: 'node set pve3 wakeonlan:bc:24:11:00:00:03', plans: 'node-set' },
  { input: 'node set pve3 repository:no-subscription', plans: 'node-set' },
  { input: 'node set pve2,pve3 repository:no-subscription', plans: 'node-set' },
  { input: 'node set pve2,pve3 wakeonlan:bc:24:11:00:00:03', refuses: 'shared-mac' },
  { input: 'node set pve3 wakeonlan:eno1', refuses: 'bad-mac' },
  { input: 'node set pve3', refuses: 'no-setting' },
]
