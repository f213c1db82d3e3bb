/** The English and Spanish messages and errors shared by the power commands, such as `vm start` and `vm stop`. */
import { createErrorFactory } from '../../core/errors.ts'
import { defineTranslation } from '../../core/language.ts'

export const powerEn = {
  guest: 'Name or VMID',
  strings: {
    timeout: 'Timeout',
    beforeReboot: '{uptime} before the reboot',
    runningNow: '{name} is running now. If it is still running at that time, nothing is done.',
    stoppedNow: '{name} is stopped now. If it is still stopped at that time, nothing is done.',
    startPostponed: 'HA does not start {name} while it is disarmed or the node restarts. It does so afterwards.',
    thenRunning: '{seconds} s, then it keeps running',
    thenStopped: '{seconds} s, then it is stopped hard',
    noAgent: 'It has no guest agent: it shuts down only if its system responds to ACPI.',
    thenRunningWithoutHa: '{seconds} s, then guests without HA keep running',
  },
  errors: {
    'is-container': { says: '{name} is a container, and this is only possible with VMs.', hint: 'ct show {vmid}' },
    'frozen-in-ha': {
      says: 'HA does not stop {name} while it is disarmed or the node restarts.',
      hint: 'ha status',
    },
    'is-template': { says: '{name} is a template, and templates cannot run.', hint: 'vm clone {called} name:NEW' },
    'is-stranded': { says: '{name} cannot start on {node}, which lacks the storage {storage}.', hint: 'why {vmid}' },
    'lacks-disk': { says: '{name} cannot start on {node}, which does not have its disk {key}.', hint: 'why {vmid}' },
    'is-paused': { says: '{name} is paused.', hint: 'vm resume {vmid}' },
    'is-halted': {
      says: 'QEMU has halted {name} ({status}). Only a stop and a start bring it back.',
      hint: '`vm stop {vmid}`, then `vm start {vmid}`',
    },
    'start-left-process': {
      says: '{name} has a process, but its start task failed.',
      hint: '`why {vmid}`. To start it again: `vm stop {vmid}`, then `vm start {vmid}`',
    },
    'is-starting': { says: '{name} has not finished starting.', hint: 'why {vmid}' },
    'in-other-state': { says: '{name} has a process in the state "{status}".', hint: 'why {vmid}' },
    'is-frozen': {
      says: '{name} is frozen by an I/O error, so it can only be resumed, reset or stopped.',
      hint: 'why {vmid}',
    },
  },
} as const

export const powerEs = defineTranslation(powerEn, {
  guest: 'Nombre o VMID',
  strings: {
    timeout: 'Tiempo de espera',
    beforeReboot: '{uptime} antes del reinicio',
    runningNow: '{name} está en ejecución ahora. Si sigue así a esa hora, no se hace nada.',
    stoppedNow: '{name} no está en ejecución ahora. Si sigue así a esa hora, no se hace nada.',
    startPostponed: 'HA no inicia {name} mientras está desarmada o el nodo se reinicia. Lo hace después.',
    thenRunning: '{seconds} s; después sigue en ejecución',
    thenStopped: '{seconds} s; después se detiene a la fuerza',
    noAgent: 'No tiene guest agent: solo se apaga si su sistema responde a ACPI.',
    thenRunningWithoutHa: '{seconds} s; después los guests sin HA siguen en ejecución',
  },
  errors: {
    'is-container': '{name} es un contenedor, y esto solo es posible con VM.',
    'frozen-in-ha': 'HA no detiene {name} mientras está desarmada o el nodo se reinicia.',
    'is-template': '{name} es una plantilla, y las plantillas no se pueden iniciar.',
    'is-stranded': '{name} no puede iniciar en {node}, que no tiene el almacenamiento {storage}.',
    'lacks-disk': '{name} no puede iniciar en {node}, que no tiene su disco {key}.',
    'is-paused': '{name} está en pausa.',
    'is-halted': {
      says: 'QEMU interrumpió la ejecución de {name} ({status}). Solo se recupera si la detienes y la inicias.',
      hint: '`vm stop {vmid}` y después `vm start {vmid}`',
    },
    'start-left-process': {
      says: '{name} tiene un proceso, pero su tarea de inicio falló.',
      hint: '`why {vmid}`. Para iniciar de nuevo: `vm stop {vmid}` y después `vm start {vmid}`',
    },
    'is-starting': '{name} no ha terminado de iniciar.',
    'in-other-state': '{name} tiene un proceso en el estado «{status}».',
    'is-frozen': '{name} está congelada por un error de E/S, así que solo se puede reanudar, resetear o detener.',
  },
})

export const powerError = createErrorFactory(powerEn.errors)
