/** The texts, phrases and examples of `node drain`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Migrate all guests off a node',
    act: 'Drain [a node]',
    aliases: [],
    args: { node: 'The node', local: 'Also migrate guests with disks on local storage; their disks are copied' },
    strings: {
      title: 'Drain node {node}: {moves} guests migrate, {stays} stay',
      empty: 'Node {node} has no guests to migrate',
      failbacks: 'Failback disabled',
      failbacksAre: '{ids}. To enable it again: node undrain {node}',
      groups: 'Before Proxmox VE 9, failback is a setting of the HA group, so it is disabled for all guests of {ids}.',
      rebalances:
        'HA rebalances guests (crs), so it may put some on {node} again. Only the maintenance mode prevents that.',
      afterwards: 'Afterwards',
      afterwardsIs:
        'Quorum chooses other nodes for new guests. To end that and migrate the guests back: node undrain {node}',
      maintenance: 'For a longer maintenance',
      maintenanceIs:
        'Maintenance mode is not available in the API. On any node: ha-manager crm-command node-maintenance enable {node}',
      click: 'Right-click node {node} in the tree on the left, then "Bulk Migrate"',
    },
    errors: {
      'nothing-moves': { says: 'No guest on {node} can be migrated: {stays}.', hint: '{next}' },
    },
  },
  es: {
    summary: 'Migrar todos los guests de un nodo a otros',
    act: 'Vaciar [un nodo]',
    aliases: ['vaciar'],
    args: {
      node: 'El nodo',
      local: 'Migrar también los guests con discos en almacenamiento local; sus discos se copian',
    },
    strings: {
      title: 'Vaciar el nodo {node}: {moves} guests migran, {stays} se quedan',
      empty: 'El nodo {node} no tiene guests que migrar',
      failbacks: 'Failback desactivado',
      failbacksAre: '{ids}. Para activarlo otra vez: node undrain {node}',
      groups:
        'Antes de Proxmox VE 9 el failback es un ajuste del grupo de HA, así que se desactiva para todos los guests de {ids}.',
      rebalances:
        'HA reequilibra los guests (crs), así que puede volver a poner algunos en {node}. Solo el modo de mantenimiento lo impide.',
      afterwards: 'Después',
      afterwardsIs:
        'Quorum elige otros nodos para los guests nuevos. Para terminar y traer de vuelta los guests: node undrain {node}',
      maintenance: 'Para un mantenimiento más largo',
      maintenanceIs:
        'El modo de mantenimiento no está en la API. En cualquier nodo: ha-manager crm-command node-maintenance enable {node}',
      click: 'Clic derecho en el nodo {node} en el árbol de la izquierda, luego «Bulk Migrate»',
    },
    errors: {
      'nothing-moves': 'No se puede migrar ningún guest de {node}: {stays}.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    'drain {node}',
    '(move|get|take) (everything|the vms|all vms) (off|from|out of) {node}',
    'put {node} in maintenance (|mode)',
    'maintenance mode {node}',
    'take {node} down for maintenance',
    '(drain|empty) a node',
    'node-maintenance enable {node}',
    'prepare {node} for maintenance',
  ],
  es: ['vaciar {node}', '(sacar|mover) todo de {node}', 'poner {node} en mantenimiento'],
}

export const examples: Example[] = [
  { input: 'node drain pve3', plans: 'node-drain' },
  { input: 'node drain pve1 local:true', plans: 'node-drain' },
  { input: 'node drain pve9', refuses: 'unknown-node' },
]
