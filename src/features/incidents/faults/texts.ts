import { defineTexts, defineTranslation } from '../../../core/language.ts'

/** What cards say of guests that died or froze. With two texts, the first is for one guest and the second for several. */
const en = {
  lines: {
    'guest.died': ['{guest} stopped on {node}, and no task explains it', '{count} guests stopped without a task'],
    'guest.io-error': ['{guest} is frozen on {node} by an I/O error', '{count} VMs are frozen by I/O errors'],
    'guest.halted': ['{guest} on {node} is in the state "{status}"', '{count} guests are not running normally'],
    'guest.back': ['{guest} runs again on {node}', '{count} guests run again'],
    'guest.off': ['{guest} was stopped, so it is no longer frozen', '{count} frozen VMs were stopped'],
    'guest.deleted': ['{guest} was deleted', '{count} guests were deleted'],
  },
  titles: {
    died: ['{guest} stopped', '{count} guests stopped'],
    frozen: ['{guest} is frozen by an I/O error', '{count} VMs are frozen by I/O errors'],
    halted: ['{guest} is not running normally', '{count} guests are not running normally'],
    wasHalted: ['{guest} was not running normally', '{count} guests were not running normally'],
    wasFrozen: ['{guest} was frozen by an I/O error', '{count} VMs were frozen by I/O errors'],
    unknown: '{title}, cause unknown',
    known: '{title}: {cause}',
  },
  /** The end of a title. */
  shortCauses: {
    'node-out-of-memory': '{node} ran out of memory',
    'memory-limit': 'memory limit reached',
    segfault: 'QEMU crashed',
    abort: 'QEMU crashed',
    'init-crash': 'its init crashed',
    'storage-full': 'storage {storage} is full',
    'storage-unavailable': 'storage {storage} is unavailable',
    halted: 'halted by QEMU ({status})',
    'odd-state': 'state "{status}"',
  },
  stoppedSince: [
    '{guests} on {nodes} has been stopped since {since}, and no task asked for that.',
    '{guests} on {nodes} have been stopped since {since}, and no task asked for that.',
  ],
  frozenSince: [
    '{guests} on {nodes} has been frozen at least since {since}: QEMU paused it because a disk failed to write or read.',
    '{guests} on {nodes} have been frozen at least since {since}: QEMU paused them because disks failed to write or read.',
  ],
  haltedSince: [
    '{guests} on {nodes} has been in this state at least since {since}.',
    '{guests} on {nodes} have been in this state at least since {since}.',
  ],
  frozenNow: 'QEMU paused it because a disk failed to write or read.',
  causeOf: '{guests}: {cause}',
  causes: {
    checking: 'Looking for the cause.',
    'node-out-of-memory': '{node} ran out of memory, and its kernel killed the process.',
    'memory-limit': 'The memory limit was reached, and the kernel killed the main process.',
    segfault: 'The QEMU process crashed.',
    abort: 'The QEMU process aborted after an internal error.',
    'init-crash': 'The init process of the container crashed.',
    'no-evidence': 'The log of {node} shows no crash. A shutdown from inside and a killed process look the same there.',
    'no-privilege':
      'It may be a crash or a shutdown from inside: the token lacks the privilege Sys.Syslog to read the log of {node}. `doctor` shows how to grant it.',
    'log-unread': 'It may be a crash or a shutdown from inside: the log of {node} could not be read completely.',
    'storage-full': 'Likely cause: storage {storage} is {percent} % full ({used} of {total}).',
    'storage-unavailable': 'Likely cause: storage {storage} is unavailable on {node}.',
    halted: 'QEMU reports "{status}": the process is there, but executes nothing.',
    'odd-state': 'Proxmox keeps reporting "{status}", which Quorum does not know as a working state.',
    'storages-fine': 'The cause is unknown: the storages of the disks are available and not full.',
    'storages-unread': 'The cause is unknown: the storages of the disks could not be checked.',
  },
  staysStopped: ['HA does not manage it, so nothing starts it.', 'HA does not manage them, so nothing starts them.'],
  staysHalted: 'HA does not notice this, and restarts nothing.',
  staysFrozen: [
    'It stays frozen until somebody resumes it. HA does not notice this.',
    'They stay frozen until somebody resumes them. HA does not notice this.',
  ],
  onboot: {
    yes: [
      '{guests} is set to start at boot, so this is urgent.',
      '{guests} are set to start at boot, so this is urgent.',
    ],
    unknown: [
      'Whether {guests} starts at boot is unknown, so this counts as urgent.',
      'Whether {guests} start at boot is unknown, so this counts as urgent.',
    ],
    no: ['It is not set to start at boot, so nobody is paged.', 'None is set to start at boot, so nobody is paged.'],
  },
  actions: {
    start: 'Start {guests}.',
    stopAndStart: 'Stop and then start {guests}. `node log {node}` may show the cause.',
    checkConsole: 'Check the console of {guests}. If nothing responds, a stop and a start may help.',
    startOrResolve: 'Start {guests}. If the stop was meant, resolve the incident.',
    freeMemory: 'Free memory on {node} (`top {node}`), then start {guests}.',
    raiseLimit: 'Start {guests}, and raise the memory limit so that it does not happen again.',
    makeRoom: 'First make room on {storage}, then resume {guests}. Without room, the next write fails again.',
    restoreStorage: 'First bring {storage} back, then resume {guests}.',
    checkStorage: 'Check the storages of the disks and make room if one is full, then resume {guests}.',
  },
  resume: 'Resume {guest}',
  examine: 'Examine {guest}',
  showStorage: 'Show {storage}',
  over: ['{guests} is no longer affected.', '{guests} are no longer affected.'],
  stopped: ['{guests} was stopped.', '{guests} were stopped.'],
  downtimes: 'Approximate downtime: {guests}.',
  incident: 'Incident',
} as const

const es = defineTranslation(en, {
  lines: {
    'guest.died': [
      '{guest} se detuvo en {node} y ninguna tarea lo explica',
      '{count} guests se detuvieron sin una tarea',
    ],
    'guest.io-error': [
      '{guest} está congelada en {node} por un error de E/S',
      '{count} VM están congeladas por errores de E/S',
    ],
    'guest.halted': ['{guest} está en el estado «{status}» en {node}', '{count} guests no funcionan con normalidad'],
    'guest.back': ['{guest} funciona otra vez en {node}', '{count} guests funcionan otra vez'],
    'guest.off': ['{guest} se detuvo, así que ya no está congelada', 'Se detuvieron {count} VM congeladas'],
    'guest.deleted': ['Se eliminó {guest}', 'Se eliminaron {count} guests'],
  },
  titles: {
    died: ['{guest} se detuvo', '{count} guests se detuvieron'],
    frozen: ['{guest} está congelada por un error de E/S', '{count} VM están congeladas por errores de E/S'],
    halted: ['{guest} no funciona con normalidad', '{count} guests no funcionan con normalidad'],
    wasHalted: ['{guest} no funcionaba con normalidad', '{count} guests no funcionaban con normalidad'],
    wasFrozen: ['{guest} estuvo congelada por un error de E/S', '{count} VM estuvieron congeladas por errores de E/S'],
    unknown: '{title}, causa desconocida',
    known: '{title}: {cause}',
  },
  shortCauses: {
    'node-out-of-memory': '{node} se quedó sin memoria',
    'memory-limit': 'se alcanzó el límite de memoria',
    segfault: 'QEMU falló',
    abort: 'QEMU falló',
    'init-crash': 'su init falló',
    'storage-full': 'el almacenamiento {storage} está lleno',
    'storage-unavailable': 'el almacenamiento {storage} no está disponible',
    halted: 'QEMU detuvo su ejecución ({status})',
    'odd-state': 'estado «{status}»',
  },
  stoppedSince: [
    '{guests} no funciona en {nodes} desde {since}, y ninguna tarea pidió que se detuviera.',
    '{guests} no funcionan en {nodes} desde {since}, y ninguna tarea pidió que se detuvieran.',
  ],
  frozenSince: [
    '{guests} está congelada en {nodes} al menos desde {since}: QEMU la pausó porque un disco no pudo escribir o leer.',
    '{guests} están congeladas en {nodes} al menos desde {since}: QEMU las pausó porque sus discos no pudieron escribir o leer.',
  ],
  haltedSince: [
    '{guests} está así en {nodes} al menos desde {since}.',
    '{guests} están así en {nodes} al menos desde {since}.',
  ],
  frozenNow: 'QEMU la pausó porque un disco no pudo escribir o leer.',
  causeOf: '{guests}: {cause}',
  causes: {
    checking: 'Buscando la causa.',
    'node-out-of-memory': '{node} se quedó sin memoria y su kernel terminó el proceso.',
    'memory-limit': 'Se alcanzó el límite de memoria y el kernel terminó el proceso principal.',
    segfault: 'El proceso de QEMU falló.',
    abort: 'El proceso de QEMU abortó por un error interno.',
    'init-crash': 'El proceso init del contenedor falló.',
    'no-evidence':
      'El registro de {node} no muestra ninguna falla. Ahí un apagado desde adentro y un proceso terminado a la fuerza se ven igual.',
    'no-privilege':
      'Puede ser una falla o un apagado desde adentro: al token le falta el privilegio Sys.Syslog para leer el registro de {node}. `doctor` muestra cómo darlo.',
    'log-unread': 'Puede ser una falla o un apagado desde adentro: no se pudo leer completo el registro de {node}.',
    'storage-full': 'Causa probable: el almacenamiento {storage} está al {percent} % ({used} de {total}).',
    'storage-unavailable': 'Causa probable: el almacenamiento {storage} no está disponible en {node}.',
    halted: 'QEMU informa «{status}»: el proceso existe, pero no ejecuta nada.',
    'odd-state': 'Proxmox sigue informando «{status}», que Quorum no conoce como un estado de funcionamiento.',
    'storages-fine': 'La causa es desconocida: los almacenamientos de los discos están disponibles y no están llenos.',
    'storages-unread': 'La causa es desconocida: no se pudieron comprobar los almacenamientos de los discos.',
  },
  staysStopped: [
    'No tiene HA, así que no se iniciará por su cuenta.',
    'No tienen HA, así que no se iniciarán por su cuenta.',
  ],
  staysHalted: 'HA no lo nota y no reinicia nada.',
  staysFrozen: [
    'Seguirá congelada hasta que alguien la reanude. HA no lo nota.',
    'Seguirán congeladas hasta que alguien las reanude. HA no lo nota.',
  ],
  onboot: {
    yes: [
      '{guests} se inicia con su nodo (onboot), así que es urgente.',
      '{guests} se inician con su nodo (onboot), así que es urgente.',
    ],
    unknown: [
      'No se sabe si {guests} se inicia con su nodo (onboot), así que cuenta como urgente.',
      'No se sabe si {guests} se inician con su nodo (onboot), así que cuenta como urgente.',
    ],
    no: [
      'No se inicia con su nodo (onboot), así que no se avisa a la guardia.',
      'Ninguno se inicia con su nodo (onboot), así que no se avisa a la guardia.',
    ],
  },
  actions: {
    start: 'Inicia {guests}.',
    stopAndStart: 'Detén y después inicia {guests}. `node log {node}` puede mostrar la causa.',
    checkConsole: 'Revisa la consola de {guests}. Si nada responde, puede servir detener e iniciar.',
    startOrResolve: 'Inicia {guests}. Si la detención fue a propósito, resuelve el incidente.',
    freeMemory: 'Libera memoria en {node} (`top {node}`) y después inicia {guests}.',
    raiseLimit: 'Inicia {guests} y sube el límite de memoria para que no se repita.',
    makeRoom:
      'Primero libera espacio en {storage} y después reanuda {guests}. Sin espacio, la siguiente escritura vuelve a fallar.',
    restoreStorage: 'Primero recupera {storage} y después reanuda {guests}.',
    checkStorage:
      'Revisa los almacenamientos de los discos, libera espacio si alguno está lleno y después reanuda {guests}.',
  },
  resume: 'Reanudar {guest}',
  examine: 'Revisar {guest}',
  showStorage: 'Ver {storage}',
  over: ['{guests} ya no tiene el problema.', '{guests} ya no tienen el problema.'],
  stopped: ['{guests} se detuvo.', '{guests} se detuvieron.'],
  downtimes: 'Caída aproximada: {guests}.',
  incident: 'Incidente',
})

export const faultTexts = defineTexts({ en, es })
