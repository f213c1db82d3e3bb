import type { Same } from '../../../core/language.ts'
import type { outlookEn } from './ha-outlook-en.ts'

export const outlookEs: Same<typeof outlookEn> = {
  labels: { next: 'Qué pasará', action: 'Qué hacer' },
  down: '{guests} no funciona.',
  downMany: '{guests} no funcionan.',
  unknown: '{guests} no funciona o no responde: su estado es desconocido.',
  unknownMany: '{guests} no funcionan o no responden: su estado es desconocido.',
  more: '{count} más',
  anotherNode: 'otro nodo',
  inMinutes: 'en {least} a {most} minutos',
  withinMinutes: 'en menos de {most} minutos',
  withinOneMinute: 'en menos de un minuto',
  withoutQuorum:
    'El clúster no tiene quórum: nada se inicia ni se recupera hasta que vuelva, y los nodos con guests en HA se reinician solos a los 60 s.',
  restoreQuorum: 'Enciende los nodos que están fuera de línea, o repara la red entre ellos.',
  powerOn: 'Enciende {node}.',
  powerOnByHand:
    'Usa el botón de encendido o el BMC de {node}: no tiene dirección de Wake-on-LAN ni dispositivo de encendido.',
  checkNode: 'Revisa {node}: si está apagado, enciéndelo; si está encendido, revisa su cable de red y el switch.',
  nothingToDo: 'Nada que hacer.',
  quorum: {
    canLoseOne: 'Con quórum: {present} de {expected} votos, puede perder 1 nodo más',
    canLoseMany: 'Con quórum: {present} de {expected} votos, puede perder {margin} nodos más',
    canLoseNone: 'Con quórum: {present} de {expected} votos, no puede perder otro nodo',
    unclear:
      'Con quórum, con {present} de {expected} votos. Cuántos nodos más puede perder es desconocido, porque a corosync se le indicó esperar otros votos: pvecm status',
    lost: 'Sin quórum: {present} de {expected} votos, se necesitan {needed}',
    lostUnclear: 'Sin quórum, aunque hay {present} de {expected} votos en línea. Mira en un nodo: pvecm status',
  },
  forecasts: {
    restarts: 'HA reinicia {guests} en {target} {when}.',
    mayRestart:
      'HA intenta reiniciar {guests} en {target} {when}. Quorum no pudo verificar que otro nodo tenga los discos y dispositivos necesarios.',
    overdue: 'HA ya debería haber reiniciado {guests} en otro nodo.',
    starts: 'HA inicia {guests} en {node} en menos de un minuto.',
    startsOnRequest: 'HA inicia {guests} en menos de un minuto.',
    startsAfterFailure: 'HA inicia {guests} en menos de 3 minutos.',
    needsNode: '{guests} no tiene HA, así que ningún otro nodo toma su lugar.',
    needsStart: '{guests} no tiene HA, así que nada lo inicia.',
    error: '{guests} está en el estado «error» de HA: HA no hace nada, ni siquiera si falla su nodo.',
    disarmed: 'HA está desarmada y no reinicia {guests}.',
    noTarget: 'HA no encuentra un nodo que pueda ejecutar {guests}. Sigue intentando.',
    maintenance: 'HA no puede reiniciar {guests}: los nodos que podrían servir están en modo de mantenimiento.',
    tied: 'HA no puede iniciar {guests} en otro nodo: un disco, una imagen de CD o un dispositivo solo existe en {node}.',
    frozen: '{guests} se iniciará cuando {node} vuelva de su reinicio. Ningún otro nodo toma su lugar.',
    unfreezes: 'HA inicia {guests} en {node} cuando se reinicien los servicios de HA del nodo, en menos de 2 minutos.',
  },
  forecastsMany: {
    needsNode: '{guests} no tienen HA, así que ningún otro nodo toma su lugar.',
    needsStart: '{guests} no tienen HA, así que nada los inicia.',
    error: '{guests} están en el estado «error» de HA: HA no hace nada, ni siquiera si falla su nodo.',
    frozen: '{guests} se iniciarán cuando {node} vuelva de su reinicio. Ningún otro nodo toma su lugar.',
  },
  actions: {
    overdue: 'Mira qué le impide a HA reiniciar {guests}.',
    needsStart: 'Inicia {guests}.',
    error: 'Corrige la causa; luego desactiva {guests} en HA y vuelve a activar.',
    disarmed: 'Arma HA.',
    noTarget: 'Si {node} no vuelve, cambia las reglas de HA de {guests}.',
    maintenance:
      'Si {node} no vuelve, termina el modo de mantenimiento de otro nodo: ha-manager crm-command node-maintenance disable NODE',
    frozen: 'Si {node} no vuelve en 10 minutos, enciéndelo.',
  },
}
