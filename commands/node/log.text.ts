/** The texts, phrases and examples of `node log`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show the system log of a node',
    act: 'Show the log of [a node]',
    aliases: [],
    args: {
      node: 'The node',
      since: 'How far back, such as 30min or 2d; at most 7d. Default: 1h',
      lines: 'Number of lines, from the end',
      service: 'Only this systemd unit, such as corosync, or kernel',
      search: 'Only lines with this text, among the last 2000',
      boot: 'previous: the end of the log before the last boot',
    },
    strings: {
      title: 'Log of {node}, last {time}',
      titlePrevious: 'Log of {node} before its last boot',
      empty: 'It has no such lines.',
      lastLines: 'Only the last {count} lines are shown.',
      searched: 'The log is longer: only its last {count} lines were searched.',
      denied: 'Quorum may not read the log of {node}',
    },
    errors: {
      'log-too-far': { says: 'Quorum reads at most the last 7 days of a log.', hint: 'node log {node} since:7d' },
      'log-since-and-boot': {
        says: 'The log before the last boot is read from its end, so it takes no time span.',
        hint: 'node log {node} boot:previous',
      },
      'log-service': {
        says: '"{given}" is not the name of a systemd unit.',
        hint: 'node log {node} service:corosync',
      },
      'log-no-answer': {
        says: 'Node {node} did not deliver its log. A shorter time span is read faster.',
        hint: 'node log {node} since:10min',
      },
    },
  },
  es: {
    summary: 'Mostrar el registro del sistema de un nodo',
    act: 'Ver registro de [un nodo]',
    aliases: ['registro'],
    args: {
      node: 'El nodo',
      since: 'Desde hace cuánto, como 30min o 2d; 7d como máximo. Por defecto: 1h',
      lines: 'Número de líneas, desde el final',
      service: 'Solo esta unidad de systemd, como corosync, o kernel',
      search: 'Solo líneas con este texto, entre las últimas 2000',
      boot: 'anterior: el final del registro antes del último arranque',
    },
    strings: {
      title: 'Registro de {node} desde hace {time}',
      titlePrevious: 'Registro de {node} antes de su último arranque',
      empty: 'No tiene líneas así.',
      lastLines: 'Solo se muestra el final: {count} líneas.',
      searched: 'El registro es más largo: solo se buscó en sus últimas {count} líneas.',
      denied: 'Quorum no tiene permiso para leer el registro de {node}',
    },
    errors: {
      'log-too-far': 'Quorum lee como máximo los últimos 7 días de un registro.',
      'log-since-and-boot':
        'El registro anterior al último arranque se lee desde su final, así que no lleva un periodo.',
      'log-service': '«{given}» no es el nombre de una unidad de systemd.',
      'log-no-answer': 'El nodo {node} no entregó su registro. Un periodo más corto se lee más rápido.',
    },
  },
})

export const phrases: Phrases = {
  en: ['{node} (log|syslog|journal)', 'system log {node}', ['(dmesg|kernel log) {node}', 'service:kernel']],
  es: ['(registro|bitácora) de {node}', 'registro del sistema de {node}'],
}

export const examples: Example[] = [
  { input: 'node log pve1', answers: true },
  { input: 'node log pve1 service:corosync since:2d lines:50', answers: true },
  { input: 'node log pve1 boot:previous', answers: true },
  { input: 'node log pve1 since:30d', refuses: 'log-too-far' },
]
