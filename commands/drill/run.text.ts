/** The texts, phrases and examples of `drill run`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { drillArgumentTexts } from '../../src/features/drills/arguments.ts'

export const text = defineTexts({
  en: {
    summary: 'Break a node on purpose, measure how its guests recover, and put everything back',
    act: 'Run a drill',
    aliases: [],
    args: drillArgumentTexts.en,
    strings: {
      'title-shutdown': 'Shut down {node} as a drill?',
      'title-reboot': 'Reboot {node} as a drill?',
      'title-power': 'Cut the power of {node} as a drill?',
      'title-network': 'Cut the network of {node} as a drill?',
      'title-storage': 'Cut {node} off from {storage} as a drill?',
      running: 'Drill on {node}',
      within: 'Guests must recover within',
      'click-shutdown': 'Select node {node}, then Shutdown. Watch Datacenter → HA. Power the node on again by hand.',
      'click-reboot': 'Select node {node}, then Reboot. Watch Datacenter → HA.',
      'click-power':
        'Not possible in the web interface. Unplug {node}, watch Datacenter → HA on another node, then plug it in again.',
      'click-network':
        'Not possible in the web interface. Unplug the network cables of {node}, watch Datacenter → HA on another node, then plug them in again.',
      'click-storage':
        'Not possible in the web interface. Unplug the cable from {node} to the storage network, watch Datacenter → HA and the console of the guest, then plug it in again.',
    },
    errors: {
      'checks-failed': {
        says: 'The drill on {node} cannot run yet:\n{checks}',
        hint: 'drill plan {node} kind:{options}',
      },
    },
  },
  es: {
    summary: 'Hacer fallar un nodo a propósito, medir cómo se recuperan sus guests y dejar todo como estaba',
    act: 'Hacer un simulacro',
    aliases: ['ejecutar'],
    args: drillArgumentTexts.es,
    strings: {
      'title-shutdown': '¿Apagar {node} como simulacro?',
      'title-reboot': '¿Reiniciar {node} como simulacro?',
      'title-power': '¿Cortar la energía de {node} como simulacro?',
      'title-network': '¿Cortar la red de {node} como simulacro?',
      'title-storage': '¿Desconectar {node} de {storage} como simulacro?',
      running: 'Simulacro en {node}',
      within: 'Los guests deben recuperarse en',
      'click-shutdown':
        'Selecciona el nodo {node}, luego Shutdown. Mira Datacenter → HA. Enciende el nodo otra vez a mano.',
      'click-reboot': 'Selecciona el nodo {node}, luego Reboot. Mira Datacenter → HA.',
      'click-power':
        'No es posible en la interfaz web. Desenchufa {node}, mira Datacenter → HA en otro nodo y enchúfalo otra vez.',
      'click-network':
        'No es posible en la interfaz web. Desconecta los cables de red de {node}, mira Datacenter → HA en otro nodo y conéctalos otra vez.',
      'click-storage':
        'No es posible en la interfaz web. Desconecta el cable de {node} a la red de almacenamiento, mira Datacenter → HA y la consola del guest, y conéctalo otra vez.',
    },
    errors: {
      'checks-failed': 'El simulacro en {node} todavía no se puede ejecutar:\n{checks}',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(|run a|start a|make a) drill {node}',
    '(run a|start a|make a|I need a) drill',
    '(|run a) test (failover|ha|shutdown|ha failover|node shutdown) {node}',
    '(shut down|kill|stop) {node} to (test|see if ha works)',
    'test {node} (|down|crash|failing)',
    '(shut down|kill|stop) {node} (as a drill|to make sure ha works|to check failover)',
    'pretend {node} died',
    'test failover',
    ['(drill|test losing|test failover of) the node of {guest}', 'of:{guest}'],
    ['(test the failover of|run a drill on|make a drill on) {guest}', 'of:{guest}'],
    'test a node (down|crash)',
    '(fail over|crash test) {node}',
  ],
  es: [
    '(hacer un simulacro en|probar la alta disponibilidad con) {node}',
    'simular la caída de {node}',
    'bajar {node} para probar la alta disponibilidad',
    'apagar {node} para ver si (|la) (ha|alta disponibilidad) funciona',
    'apagar {node} para ver si funciona (|la) (ha|alta disponibilidad)',
  ],
  fillers: {
    en: '{guest}, see, check, verify, use, working, survive, move, off, back, comes, over, recover, restart, vms, quarterly, practice, exercise, real, loss, power, target, go, launch, dr, another, month, kicks, happens',
    es: 'comprobar, bajar, tirar, levanta, pasa, pérdida',
  },
}

export const examples: Example[] = [
  { input: 'drill run pve1 kind:shutdown accept:web1', plans: 'drill' },
  { input: 'drill run pve1 kind:shutdown', refuses: 'checks-failed' },
  { input: 'drill run pve1 kind:reboot accept:web1', refuses: 'checks-failed' },
  { input: 'drill run pve9', refuses: 'unknown-node' },
]
