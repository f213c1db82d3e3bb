/** The texts, phrases and examples of `oncall maintenance`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Start, list or end a maintenance window of a node, or mute a guest',
    act: 'Maintenance window',
    aliases: [],
    args: {
      node: 'Node under maintenance. Default: list the windows',
      for: 'Duration. until-back: for a node that is off on purpose',
      why: 'Reason, shown in the incidents of this window',
      end: 'Id, node or guest of the window to end now',
      guest: 'VM or container to mute',
      until: 'End time in place of a duration, such as tomorrow 08:00',
    },
    strings: {
      title: 'Maintenance window for node {node}',
      until: 'Until',
      opened: 'Maintenance window {id} for node {node} started',
      pages:
        'No alerts are sent when the node goes offline, is fenced or comes back. Lost quorum, guests in error and other nodes still alert.',
      onceOff: 'the node is back, if it goes off by {time}',
      onlyNodePages: 'It is the only node, so Quorum still alerts when it does not answer.',
      muting: 'Mute {guest}',
      muted: '{guest} is muted (maintenance window {id})',
      mutedPages:
        'Its failures are still shown, but alert nobody. One that lasts beyond the window alerts then. Its failed backups, its node and other guests still alert.',
      unmute: 'Unmute',
      list: 'Maintenance windows: {count}',
      none: 'No maintenance window. To start one: oncall maintenance NODE for:2h',
      id: 'Window',
      node: 'Node',
      guest: 'Guest',
      why: 'Reason',
      unmuting: 'Unmute {guest}',
      unmuted: '{guest} is no longer muted',
      ending: 'End maintenance window {id}',
      ended: 'Maintenance window {id} ended',
    },
    errors: {
      'unknown-window': { says: 'No maintenance window is open for {given}.', hint: 'oncall maintenance' },
      'no-such-node': { says: '{cluster} has no node {given}. Nodes: {nodes}.', hint: 'oncall maintenance {first}' },
      'until-back-for-guest': {
        says: 'Only the window of a node can last until it is back.',
        hint: 'oncall maintenance guest:{guest} for:7d',
      },
      'node-and-guest': {
        says: 'A window is for a node or for a guest, not for both.',
        hint: 'oncall maintenance guest:{guest}',
      },
      'bad-window-end': {
        says: 'A window cannot end at "{given}". Name a time of day within the next {days} days.',
        hint: 'Write it like `until:08:00`, `until:"tomorrow 08:00"` or `until:"in 3d"`.',
      },
    },
  },
  es: {
    summary: 'Iniciar, listar o terminar una ventana de mantenimiento de un nodo, o silenciar un guest',
    act: 'Ventana de mantenimiento',
    aliases: ['mantenimiento'],
    args: {
      node: 'Nodo en mantenimiento. Por defecto: listar las ventanas',
      for: 'Duración. hasta-volver: para un nodo apagado a propósito',
      why: 'Motivo, visible en los incidentes de esta ventana',
      end: 'Id, nodo o guest de la ventana que debe terminar ahora',
      guest: 'VM o contenedor que se silencia',
      until: 'Hora de fin en lugar de una duración, como mañana 08:00',
    },
    strings: {
      title: 'Ventana de mantenimiento para el nodo {node}',
      until: 'Hasta',
      opened: 'Ventana de mantenimiento {id} para el nodo {node} iniciada',
      pages:
        'No se envían alertas cuando el nodo queda fuera de línea, se aísla (fencing) o vuelve. La pérdida de quórum, los guests en error y los otros nodos sí alertan.',
      onceOff: 'que el nodo vuelva, si se apaga antes de {time}',
      onlyNodePages: 'Es el único nodo, así que Quorum sí alerta cuando no responde.',
      muting: 'Silenciar {guest}',
      muted: 'Alertas de {guest} silenciadas (ventana de mantenimiento {id})',
      mutedPages:
        'Sus fallas se siguen mostrando, pero no alertan a nadie. Una que dure más que la ventana alerta entonces. Sus respaldos fallidos, su nodo y los otros guests sí alertan.',
      unmute: 'Reactivar alertas',
      list: 'Ventanas de mantenimiento: {count}',
      none: 'No hay ventanas de mantenimiento. Para iniciar una: oncall maintenance NODE for:2h',
      id: 'Ventana',
      node: 'Nodo',
      guest: 'Guest',
      why: 'Motivo',
      unmuting: 'Reactivar las alertas de {guest}',
      unmuted: 'Alertas de {guest} reactivadas',
      ending: 'Terminar la ventana de mantenimiento {id}',
      ended: 'La ventana de mantenimiento {id} terminó',
    },
    errors: {
      'unknown-window': 'No hay una ventana de mantenimiento abierta para {given}.',
      'no-such-node': '{cluster} no tiene el nodo {given}. Nodos: {nodes}.',
      'until-back-for-guest': 'Solo la ventana de un nodo puede durar hasta que vuelva.',
      'node-and-guest': 'Una ventana es para un nodo o para un guest, no para ambos.',
      'bad-window-end': {
        says: 'Una ventana no puede terminar en «{given}». Indica una hora dentro de los próximos {days} días.',
        hint: 'Escríbela como `hasta:08:00`, `hasta:"mañana 08:00"` o `hasta:"en 3d"`.',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    'mute (|the alerts of) {node}',
    '(|start a) maintenance window (|{node})',
    '{node} maintenance {duration}',
    'maintenance {duration}',
    'show maintenance (|windows)?',
    'mute (|the alerts of) {guest}',
    '(|start a) maintenance window {guest}',
    '(stop the alerts|pause the alerts|stop paging) of {guest}',
    ['(unmute|unsilence) (|the alerts of) {guest}', 'end:{guest}'],
    ['(unmute|unsilence) (|the alerts of) {node}', 'end:{node}'],
    ['resume the alerts of {guest}', 'end:{guest}'],
    '(list|show|what is|which vms are) muted?',
  ],
  es: [
    'silenciar {node}',
    'ventana de mantenimiento {node}',
    'silenciar (|las alertas de) {guest}',
    ['quitar el silencio a {guest}', 'end:{guest}'],
    ['(reactivar|reactiva|reanudar) las alertas de {guest}', 'end:{guest}'],
    ['(desilenciar|desilencia|desmutear|desmutea) {guest}', 'end:{guest}'],
  ],
}

export const examples: Example[] = [
  { input: 'oncall maintenance pve1 for:2h', answers: true },
  { input: 'oncall maintenance pve1 why:"new memory"', answers: true },
  { input: 'oncall maintenance guest:web1 until:"tomorrow 08:00"', answers: true },
  { input: 'oncall maintenance', answers: true },
  { input: 'oncall maintenance pve9', refuses: 'no-such-node' },
  { input: 'oncall maintenance pve1 guest:web1', refuses: 'node-and-guest' },
  { input: 'oncall maintenance guest:web1 until:tomorrow', refuses: 'bad-window-end' },
  { input: 'oncall maintenance guest:web1 for:until-back', refuses: 'until-back-for-guest' },
  { input: 'oncall maintenance end:w-0', refuses: 'unknown-window' },
]
