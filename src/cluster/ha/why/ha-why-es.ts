import type { Same } from '../../../core/language.ts'
import type { reasonsEn } from './ha-why-en.ts'

export const reasonsEs: Same<typeof reasonsEn> = {
  'no-guest': '{sid} no existe en este clúster.',
  'no-quorum':
    'El nodo {node}, que respondió, no tiene quórum. Nada se inicia, se migra ni se cambia hasta que el clúster vuelva a tener quórum. Mira: quorum',
  'let-go': 'Se está quitando de HA.',
  ignored: 'HA la ignora (estado solicitado: ignored). Para cambiarlo: ha set {vmid} state:started',
  disarmed: 'HA está desarmada ({mode}): no inicia, no migra ni recupera nada. Para armarla: ha arm',
  disarming: 'HA se está desarmando ({mode}) y no empieza nada nuevo.',
  template:
    'Es una plantilla, y las plantillas no se pueden iniciar: en HA termina en el estado «error». Para quitarla de HA: ha remove {vmid}',
  'no-master':
    'Todavía no hay un gestor de HA. Empieza en menos de un minuto desde que se agrega el primer guest a HA, si el clúster tiene quórum.',
  'master-silent':
    'El gestor de HA en {node} no da señales desde hace {seconds} s. Otro nodo toma su lugar a los 2 minutos; hasta entonces HA no hace nada.',
  queued: 'El gestor de HA todavía no la tomó, lo que tarda hasta 10 segundos.',
  error: 'HA no dice por qué está en el estado «error»: falló al detenerse, o un inicio terminó de forma inesperada.',
  'gave-up':
    'No se pudo iniciar en {nodes}. HA se rindió, porque no puede intentar más (reinicios por nodo: {restart}, otros nodos: {relocate}).',
  'wrong-node': 'HA la espera en {node}, pero está en {real}: se movió sin HA.',
  clearing:
    'Está saliendo del estado «error» de HA en {node}. Cuando su estado sea «disabled»: ha set {vmid} state:started',
  frozen: 'Los servicios de HA de {node} se están reiniciando, o el nodo se reinicia. Hasta entonces HA no la toca.',
  'frozen-node-gone':
    'El nodo {node} se apagó para reiniciarse y no ha vuelto. HA no recupera guests de un nodo que se reinicia. Mira: ha policy',
  fencing:
    'Su nodo {node} está fuera de línea y en proceso de aislamiento (fencing). HA la inicia en otro nodo solo cuando es seguro que ya no corre en {node}.',
  'node-offline': 'Su nodo {node} está fuera de línea.',
  'no-target-strict':
    'Su nodo {node} falló, y la regla {rule} solo permite {nodes} (estricta). Ninguno está disponible.',
  'no-target-apart':
    'Su nodo {node} falló, y la regla {rule} la mantiene separada de {sids}, que están en todos los demás nodos.',
  'no-target': 'Su nodo {node} falló, y HA no encuentra otro nodo para ella.',
  moving: 'Está migrando de {node} a {target} ({how}). Para ver la tarea: status',
  'failed-starts': 'No se pudo iniciar en {nodes}. HA prueba ahora en {node}.',
  'waits-for-lock':
    'El nodo {node} espera su bloqueo de HA, hasta 2 minutos después de volver. Un guest que se migró en caliente sigue en ejecución.',
  starting: 'HA ordenó su inicio en {node}.',
  stopping:
    'Se está deteniendo en {node}. Si no responde, se detiene a la fuerza al vencer su tiempo de espera (60 s por defecto).',
  'off-as-wanted':
    'No está en ejecución porque así se solicitó (estado solicitado: stopped). Para iniciarla: ha set {vmid} state:started',
  'off-disabled':
    'No está en ejecución porque está desactivada en HA (estado solicitado: disabled). Para iniciarla: ha set {vmid} state:started',
  'off-unmanaged': 'Sus últimas tareas en {node} no muestran quién la detuvo.',
  'stopped-by': '{user} la detuvo (tarea {type} en {node}).',
  'stopped-without-task': 'Ninguna tarea la detuvo: su nodo falló o se reinició, o se apagó desde adentro.',
  'never-started': 'No se ha iniciado desde que se creó.',
  'away-for-maintenance':
    'Está en {node} porque {home} está o estuvo en mantenimiento, o se apagó con la política «migrate». Vuelve (failback) cuando {home} esté en línea.',
  'leaving-maintenance': 'El nodo {node} está en mantenimiento: HA la migra a otro nodo.',
  'failback-off':
    'La regla {rule} prefiere {home}, que está en línea, pero su failback está desactivado. Para migrarla: ha migrate {vmid} {home}',
  'favourite-away': 'Está en {node} porque {away}, que la regla {rule} prefiere, no está disponible.',
  follows: 'Está en {node} porque la regla {rule} la mantiene junto con {sids}.',
  'kept-apart': 'La regla {rule} la mantiene separada de {sids}, que está en {away}.',
  'on-favourite': 'Está en {node} porque la regla {rule} prefiere ese nodo.',
  'disk-lost':
    '{key} está en el almacenamiento {storage}, al que {node} no llega: los programas adentro esperan su disco. HA no lo nota y no migra nada. Mira: storage show {storage}',
  'runs-as-wanted': 'HA la mantiene en ejecución. Ninguna regla prefiere un nodo para ella.',
  'runs-unmanaged': 'No tiene HA: si falla {node}, deja de funcionar. Para cambiarlo: ha add {vmid}',
  'is-template': 'Es una plantilla. Para crear una VM con ella: vm clone {vmid} name:NAME',
  'rule-ignored': 'Proxmox ignora la regla {rule}, que la nombra, porque no se puede cumplir:',
  'storage-lacking': '{key} está en el almacenamiento {storage}, al que {nodes} no llega: ahí no se puede iniciar.',
  'replica-lacking': '{key} no tiene réplica en {nodes}: ahí no se puede iniciar.',
  'device-lacking': '{key} es un dispositivo o una carpeta de un solo nodo: no se puede iniciar en {nodes}.',
  'bridge-lacking': '{key} usa el bridge {storage}, que falta en {nodes}: ahí no se puede iniciar.',
  'mapping-lacking': '{key} usa el mapeo {storage}, que no incluye a {nodes}: ahí no se puede iniciar.',
  'start-unknown': 'No se sabe si se puede iniciar en {nodes}: no se pueden leer los detalles de {key}.',
  locked: 'Está bloqueada ({lock}): una tarea trabaja en ella, o se interrumpió.',
  'last-failure': 'Su última tarea falló: {type} en {node}. {cause}',
}
