/** The texts of the `node-set` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      wake: 'Set the Wake-on-LAN address',
      enable: 'Enable the repository',
      disable: 'Disable the enterprise repositories',
      check: 'Check the settings',
    },
    done: 'Settings of node {node} changed',
    strings: { doneMany: 'Settings of nodes {node} changed' },
    errors: {
      'node-not-saved': {
        says: 'Proxmox accepted the change of {what}, but {node} does not show it.',
        hint: 'node check {node}',
      },
    },
  },
  es: {
    steps: {
      wake: 'Fijar la dirección de Wake-on-LAN',
      enable: 'Activar el repositorio',
      disable: 'Desactivar los repositorios enterprise',
      check: 'Comprobar los ajustes',
    },
    done: 'Ajustes del nodo {node} cambiados',
    strings: { doneMany: 'Ajustes de los nodos {node} cambiados' },
    errors: {
      'node-not-saved': 'Proxmox aceptó el cambio de {what}, pero {node} no lo muestra.',
    },
  },
})
