/** The texts, phrases and examples of `node wake`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Power on a node that is off',
    act: 'Power on [a node]',
    aliases: [],
    args: { node: 'The node' },
    strings: {
      title: 'Power on node {node}',
      by: 'Wake-on-LAN packet from',
      device: 'Power device',
      deviceClick: 'Switch {node} on at its power device',
      click: 'Right-click node {node} in the tree on the left, then "Wake-on-LAN"',
    },
    errors: {
      'host-is-on': { says: 'Node {node} is already online.', hint: 'node list' },
      'host-is-cut-off': { says: 'Node {node} is on, but cut off from the cluster.', hint: 'why {node}' },
      'power-on-by-hand': {
        says: '{node} has no Wake-on-LAN address and no power device. Use its power button or its BMC.',
        hint: 'why {node}',
      },
      'nobody-wakes': {
        says: 'No other node is online to send the Wake-on-LAN packet to {node}.',
        hint: 'node list',
      },
    },
  },
  es: {
    summary: 'Encender un nodo apagado',
    act: 'Encender [un nodo]',
    aliases: ['encender'],
    args: { node: 'El nodo' },
    strings: {
      title: 'Encender el nodo {node}',
      by: 'Paquete Wake-on-LAN desde',
      device: 'Dispositivo de encendido',
      deviceClick: 'Enciende {node} en su dispositivo de encendido',
      click: 'Clic derecho en el nodo {node} en el árbol de la izquierda, luego «Wake-on-LAN»',
    },
    errors: {
      'host-is-on': 'El nodo {node} ya está en línea.',
      'host-is-cut-off': 'El nodo {node} está encendido, pero desconectado del clúster.',
      'power-on-by-hand':
        '{node} no tiene dirección de Wake-on-LAN ni dispositivo de encendido. Usa su botón o su BMC.',
      'nobody-wakes': 'No hay otro nodo en línea que envíe el paquete Wake-on-LAN a {node}.',
    },
  },
})

export const phrases: Phrases = {
  en: ['(power on|wake up) {node}', 'bring {node} back', 'power on a node'],
  es: ['encender {node}'],
}

export const examples: Example[] = [{ input: 'node wake pve3', refuses: 'host-is-on' }]
