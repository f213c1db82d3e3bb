/**
 * The `vm start` command, which starts a VM or container. If the guest is under HA, then HA starts it and chooses its
 * node. `powerCommand` holds the logic shared by all power commands.
 */
import { powerCommand } from '../../src/cluster/guests/power-command.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import guestPower from '../../workers/guests/guest-power.ts'

export default powerCommand(guestPower, {
  action: 'start',
  bulk: guestBulk,
  aliases: { es: ['iniciar'] },
  risk: 'changes',
  text: {
    en: {
      summary: 'Start a VM or container',
      act: 'Start [a guest]',
      title: 'Start {guest}',
      running: 'Starting {guest}',
      underHa: 'HA starts {name} within 20 seconds and chooses the node.',
      click: 'Click "Start" at the top right',
    },
    es: {
      summary: 'Iniciar una VM o un contenedor',
      act: 'Iniciar [un guest]',
      title: 'Iniciar {guest}',
      running: 'Iniciando {guest}',
      underHa: 'HA inicia {name} en menos de 20 segundos y elige el nodo.',
      click: 'Clic en «Start», arriba a la derecha',
    },
  },
  phrases: {
    en: [
      '(start|run) {guest}',
      'start (|all) the vms on {node}',
      '(bring back|start back) {guest}',
      '(get|I need) {guest} running',
    ],
    es: ['(encender|levantar) {guest}'],
  },
  examples: [
    { input: 'vm start db1', plans: 'guest-power' },
    { input: 'vm start tag:lab', plans: 'guest-bulk' },
    { input: 'vm start web1', refuses: 'already-running' },
    { input: 'vm start debian-12-template', refuses: 'is-template' },
    { input: 'vm start web9', refuses: 'unknown-guest-near' },
  ],
})
