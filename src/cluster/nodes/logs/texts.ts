/** The English and Spanish texts that explain why a node went down. describe-verdict.ts puts them together. */
import { defineTexts, defineTranslation } from '../../../core/language.ts'
import type { OutageCause, PowerRequester } from './verdict.ts'

const en = {
  causes: {
    'self-fenced': '{node} reset itself (self-fencing) after it lost its corosync links',
    watchdog: '{node} was reset by the HA watchdog',
    'hung-nic': '{node} went down after its network card {nic} hung',
    'out-of-memory': '{node} ran out of memory just before it went down',
    'kernel-panic': '{node} went down with a kernel panic',
    shutdown: '{node} was shut down in an orderly way',
    reboot: '{node} was rebooted in an orderly way',
    'cut-off': '{node} did not reboot: it was only cut off from the cluster',
    'kept-running': '{node} did not reboot: it kept running during the outage',
    'log-ends': '{node} went down, cause unknown: its log just ends',
    ambiguous: '{node} went down, cause unknown: its log is ambiguous',
    'no-log': '{node} booted, cause unknown: its log has nothing from before',
    'no-privilege': '{node} booted, cause unknown: Quorum may not read its log',
    unread: '{node} booted, cause unknown: it did not deliver its log',
  } as const satisfies Record<OutageCause, string>,
  likelyFenced: '{node} probably reset itself (self-fencing) after it lost its corosync links',
  requesters: {
    'power-key': 'with the power button',
    proxmox: 'through Proxmox',
    shell: 'from a shell',
    'open-shell': 'while {user} had a shell open',
    service: 'by the service {unit}',
    quorum: 'by {person} through Quorum',
  } as const satisfies Record<PowerRequester['via'], string>,
  byShellUser: 'by {user} from a shell',
  afterHang: ', after its network card {nic} hung',
  lastLine: 'Last line: {at}.',
  details: {
    selfFenced: 'A node with HA guests does that a minute after it loses quorum, so that they can start elsewhere.',
    thenFenced: 'It then reset itself (self-fencing).',
    likelyFenced: 'Its HA watchdog was active and the times fit a reset, but the log ends before the watchdog says so.',
    watchdog: 'Its HA service stopped updating the watchdog. The log does not show why.',
    wasCutOff: 'It had lost quorum before that.',
    noRequester: 'The log does not say who asked. If it came from Proxmox, /var/log/pveproxy/access.log has the user.',
    proxmoxUser: 'The user is in /var/log/pveproxy/access.log.',
    logEnds: 'That is how a power cut, a hardware fault or a frozen kernel looks.',
    kernelTrouble: 'Its kernel had reported trouble: see the lines below.',
    ambiguous: 'These lines do not prove one cause.',
  },
  advice: {
    network: 'Check the cable, the switch port and the network card that corosync uses on {node}.',
    fenced: 'Check the cable and the switch port that corosync uses on {node}. A second corosync link prevents this.',
    nic: 'Check the driver and firmware of {nic}. On Intel cards it often helps to turn off offloading (tso and gso).',
    memory: 'Check what uses the memory of {node}: its guests, the ZFS cache and Ceph.',
    hardware: 'Check the power supply of {node}, and the event log of its BMC.',
    readLog: 'Read the log of {node}.',
    journal: 'Check that {node} keeps its journal on disk, in /var/log/journal.',
  },
} as const

const es = defineTranslation(en, {
  causes: {
    'self-fenced': '{node} se reinició solo (self-fencing) tras perder sus enlaces de corosync',
    watchdog: '{node} fue reiniciado por el watchdog de HA',
    'hung-nic': '{node} se cayó después de que su tarjeta de red {nic} se colgó',
    'out-of-memory': '{node} se quedó sin memoria justo antes de caerse',
    'kernel-panic': '{node} se cayó con un kernel panic',
    shutdown: '{node} fue apagado de forma ordenada',
    reboot: '{node} fue reiniciado de forma ordenada',
    'cut-off': '{node} no se reinició: solo quedó desconectado del clúster',
    'kept-running': '{node} no se reinició: siguió encendido durante la falla',
    'log-ends': '{node} se cayó, causa desconocida: su registro termina de golpe',
    ambiguous: '{node} se cayó, causa desconocida: su registro es ambiguo',
    'no-log': '{node} arrancó, causa desconocida: su registro no tiene nada anterior',
    'no-privilege': '{node} arrancó, causa desconocida: Quorum no tiene permiso para leer su registro',
    unread: '{node} arrancó, causa desconocida: no entregó su registro',
  },
  likelyFenced: '{node} probablemente se reinició solo (self-fencing) tras perder sus enlaces de corosync',
  requesters: {
    'power-key': 'con el botón de encendido',
    proxmox: 'desde Proxmox',
    shell: 'desde una shell',
    'open-shell': 'mientras {user} tenía una shell abierta',
    service: 'por el servicio {unit}',
    quorum: 'por {person} desde Quorum',
  },
  byShellUser: 'por {user} desde una shell',
  afterHang: ', después de que su tarjeta de red {nic} se colgó',
  lastLine: 'Última línea: {at}.',
  details: {
    selfFenced:
      'Un nodo con guests en HA lo hace un minuto después de perder el quórum, para que puedan iniciar en otro.',
    thenFenced: 'Después se reinició solo (self-fencing).',
    likelyFenced:
      'Su watchdog de HA estaba activo y los tiempos coinciden con un reinicio, pero el registro termina antes de que el watchdog lo diga.',
    watchdog: 'Su servicio de HA dejó de actualizar el watchdog. El registro no muestra por qué.',
    wasCutOff: 'Antes de eso había perdido el quórum.',
    noRequester:
      'El registro no dice quién lo pidió. Si fue desde Proxmox, el usuario está en /var/log/pveproxy/access.log.',
    proxmoxUser: 'El usuario está en /var/log/pveproxy/access.log.',
    logEnds: 'Así se ve un corte de energía, una falla de hardware o un kernel congelado.',
    kernelTrouble: 'Su kernel había informado problemas: mira las líneas de abajo.',
    ambiguous: 'Estas líneas no prueban una causa.',
  },
  advice: {
    network: 'Revisa el cable, el puerto del switch y la tarjeta de red que usa corosync en {node}.',
    fenced:
      'Revisa el cable y el puerto del switch que usa corosync en {node}. Un segundo enlace de corosync lo evita.',
    nic: 'Revisa el controlador y el firmware de {nic}. En tarjetas Intel suele ayudar desactivar el offloading (tso y gso).',
    memory: 'Revisa qué usa la memoria de {node}: sus guests, la caché de ZFS y Ceph.',
    hardware: 'Revisa la alimentación de {node} y el registro de eventos de su BMC.',
    readLog: 'Lee el registro de {node}.',
    journal: 'Revisa que {node} guarde su journal en disco, en /var/log/journal.',
  },
})

export const verdictTexts = defineTexts({ en, es })
