/** The texts, phrases and examples of `vm show`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Show a VM or container: state, hardware, disks, network',
    act: 'Show [a guest]',
    aliases: [],
    args: { guest: 'Name or VMID', notes: 'Its Notes, in private (operator)' },
    strings: {
      title: '{guest}: {state} on {node}',
      titleUnknown: '{guest} on {node}: state unknown',
      stoppedVm: 'stopped',
      stoppedContainer: 'stopped',
      cpuUsage: 'CPU usage',
      memoryUsage: 'Memory usage',
      noHa: 'not managed by HA',
      lock: 'Lock',
      lastBackup: 'Last backup',
      pending: 'After a reboot',
      needsAgent: 'unknown: no guest agent answers',
      addressLate: 'unknown: no answer in time',
      console: 'Console',
      open: 'Open in Proxmox, then "Console"',
      noConsole: 'none in a simulation',
      picture: 'CPU, memory, disk and network of {guest} in the last 24 hours',
    },
  },
  es: {
    summary: 'Mostrar una VM o un contenedor: estado, hardware, discos, red',
    act: 'Ver [un guest]',
    aliases: ['ver', 'mostrar'],
    args: { guest: 'Nombre o VMID', notes: 'Sus notas, en privado (operator)' },
    strings: {
      title: '{guest}: {state} en {node}',
      titleUnknown: '{guest} en {node}: estado desconocido',
      stoppedVm: 'detenida',
      stoppedContainer: 'detenido',
      cpuUsage: 'Uso de CPU',
      memoryUsage: 'Uso de memoria',
      noHa: 'sin HA',
      lock: 'Bloqueo',
      lastBackup: 'Último respaldo',
      pending: 'Después de reiniciar',
      needsAgent: 'desconocida: no responde ningún guest agent',
      addressLate: 'desconocida: sin respuesta a tiempo',
      console: 'Consola',
      open: 'Abrir en Proxmox, luego «Console»',
      noConsole: 'no hay en una simulación',
      picture: 'CPU, memoria, disco y red de {guest} en las últimas 24 horas',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '{guest}',
    'was {guest} muted',
    '(status of|where is|is running|ip of|memory of|cores of|disks of|disk space of|load of|uptime of|network of|ok|stopped|ha of|protected|ssh|os of|connect to|open) {guest}',
  ],
  es: ['(dónde corre|cuánta memoria tiene|está encendida) {guest}'],
}

export const examples: Example[] = [
  { input: 'vm show web1', answers: true },
  { input: 'vm show 9000', answers: true },
  { input: 'vm show wbe1', refuses: 'unknown-guest-near' },
]
