/** The texts, phrases and examples of `vm migrate`. */
import { haMoveErrors } from '../../src/cluster/ha/ha-move-command.ts'
import { obstacleErrors } from '../../src/cluster/ha/obstacles/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Migrate to another node',
    act: 'Migrate [a guest]',
    aliases: [],
    args: {
      guest: 'Name or VMID',
      node: 'Default: by free memory and affinity',
      local: 'Copy local disks too',
      storage: 'Target storage for local disks',
    },
    strings: {
      title: 'Migrate {guest} to {node}',
      running: 'Migrating {guest} to {node}',
      click: 'Click "Migrate" at the top right and choose {node}',
      there: '{guest} is on {node} already',
      mode: 'Mode',
      live: 'live',
      offline: 'offline',
      restart: 'restart: containers cannot migrate live',
      copied: 'Local disks copied',
      doubt: 'It may not start on {node}: {why}',
    },
    errors: {
      ...haMoveErrors.en,
      ...obstacleErrors.en,
      'migrate-has-clones': {
        says: 'Linked clones on its node use the local disks of this template: {clones}.',
        hint: 'vm show {first}',
      },
      'storage-under-ha': {
        says: 'HA migrates this guest, and HA cannot change its storage.',
        hint: 'vm disk move {vmid} storage:{storage}',
      },
      'no-other-node': { says: 'No other node is online.', hint: 'node list' },
    },
  },
  es: {
    summary: 'Migrar a otro nodo',
    act: 'Migrar [un guest]',
    aliases: ['migrar'],
    args: {
      guest: 'Nombre o VMID',
      node: 'Por defecto: según memoria libre y afinidad',
      local: 'Copiar también los discos locales',
      storage: 'Destino de los discos locales',
    },
    strings: {
      title: 'Migrar {guest} a {node}',
      running: 'Migrando {guest} a {node}',
      click: 'Clic en «Migrate», arriba a la derecha, y elige {node}',
      there: '{guest} ya está en {node}',
      mode: 'Modo',
      live: 'en vivo',
      offline: 'fuera de línea',
      restart: 'con reinicio: los contenedores no migran en vivo',
      copied: 'Discos locales que se copian',
      doubt: 'Puede que no se inicie en {node}: {why}',
    },
    errors: {
      ...haMoveErrors.es,
      ...obstacleErrors.es,
      'migrate-has-clones': 'Hay clones enlazados en su nodo que usan los discos locales de esta plantilla: {clones}.',
      'storage-under-ha': 'HA migra este guest, y HA no puede cambiar su almacenamiento.',
      'no-other-node': 'No hay otro nodo en línea.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(migrate|put|switch|fail over) {guest} to {node}',
    'move {guest} (|off|to another node)',
    'move {guest} back to {node}',
    'move a vm (|to another node)',
    '{guest} to {node}',
  ],
  es: ['(migrar|pasar|regresar) {guest} a {node}'],
}

export const examples: Example[] = [
  { input: 'vm migrate db1', plans: 'guest-migrate' },
  { input: 'vm migrate web1 pve2 local:true', plans: 'guest-migrate' },
  { input: 'vm migrate ha1 pve2', plans: 'ha-move' },
  { input: 'vm migrate web1 pve2', refuses: 'migrate-local-disk' },
  { input: 'vm migrate web1 pve1', answers: true },
]
