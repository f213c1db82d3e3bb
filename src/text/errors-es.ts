/**
 * The Spanish translation of errors-en.ts. An entry that is a plain string only translates `says` and keeps the English
 * entry's hint, which is typically just a command.
 */
import { defineTranslation } from '../core/language.ts'
import { errorsEn } from './errors-en.ts'

export const errorsEs = defineTranslation(errorsEn, {
  empty: 'El mensaje está vacío.',
  'too-long': { says: 'El mensaje tiene {length} caracteres; el límite es {most}.', hint: 'Envía uno más corto.' },
  'long-block': {
    says: 'El mensaje tiene {count} comandos; el límite es {most}. No se ejecutó ninguno.',
    hint: 'Envíalos en bloques más pequeños.',
  },
  'not-there-yet': '«{given}» no está disponible, porque este trabajo no ha terminado: {job}',
  'just-begun': 'Este comando está comenzando justo ahora. Cancélalo de nuevo en un momento.',
  'open-quote': { says: 'La comilla {quote} no está cerrada.', hint: 'Ciérrala o quítala.' },
  'unknown-command': 'Comando desconocido: {given}',
  'unknown-command-near': 'Comando desconocido: {given}. ¿Quisiste decir {near}?',
  'unknown-command-in-group': 'Comando desconocido: {given}',
  'unknown-argument': '{command} no tiene el argumento {given}. Acepta: {known}',
  'unknown-argument-near': '{command} no tiene el argumento {given}. ¿Quisiste decir {near}?',
  twice: { says: 'El argumento {arg} está repetido.', hint: 'Escríbelo una sola vez.' },
  'no-value': { says: 'El argumento {arg} no tiene valor.', hint: '{arg}:VALOR' },
  'left-over': '{command} no acepta «{given}».',
  'typed-secret': {
    says: 'Esto contiene lo que parece una contraseña o un token. Quorum lo quitó y no hizo nada. Si un trabajo necesita una contraseña, te la pide fuera del chat.',
    hint: 'Envíalo de nuevo sin el secreto. Si otras personas pudieron leer lo que escribiste, cambia el secreto.',
  },
  'bad-argument': '{arg}: «{given}» no es {wants}.',
  'ambiguous-number': {
    says: '{arg}: {number} es ambiguo: el separador puede indicar miles o decimales.',
    hint: 'Escribe {whole} en {arg} si son miles, o usa como máximo dos decimales.',
  },
  'long-argument': {
    says: '{arg} tiene {length} caracteres; el máximo es {most}. No se cambió nada.',
    hint: 'Envía la misma línea con {arg} más corto.',
  },
  'missing-argument': 'Falta {arg}.',
  'not-allowed': { says: '{command} necesita el rol {needs}. Tu rol para esto: {have}.', hint: 'Pídeselo a: {who}' },
  'removed-since': {
    says: 'Esto ya no cuenta: {who} lo pidió o lo aprobó, y después se le quitó del equipo.',
    hint: 'Si aún hace falta, escribe el comando otra vez.',
  },
  'asked-too-often': {
    says: 'No se le pidió a nadie: el límite es de {count} solicitudes en {minutes} minutos.',
    hint: 'Si es urgente, llama a un colega.',
  },
  'which-pool': 'Tu rol vale solo en los pools {pools}. Indica cuál: {arg}.',
  'outside-pools': 'Tu rol vale solo en los pools {pools}, no en «{given}».',
  'no-roles': {
    says: '{command} necesita el rol {needs}, y la configuración no da ningún rol a nadie aquí.',
    hint: 'Un administrador puede darte el rol: `team add {identity} {needs}`. El primer administrador se define en `roles:` de quorum.yaml, como `- { role: admin, who: ["{identity}"] }`.',
  },
  'wrong-channel': {
    says: 'En este canal no se aceptan comandos.',
    hint: 'Escríbeme por mensaje directo, o usa uno de estos: {channels}',
  },
  'which-cluster': 'Hay varios clústeres: {clusters}.',
  'unknown-cluster': 'Clúster desconocido: {given}. Hay: {clusters}.',
  'unknown-guest': 'No hay ninguna VM ni contenedor «{given}» en {cluster}.',
  'unknown-guest-near': 'No hay ninguna VM ni contenedor «{given}» en {cluster}. ¿Quisiste decir {near}?',
  'no-online-node': 'Ningún nodo de {cluster} está en línea.',
  'node-too-small': {
    says: 'Esta VM no cabe en el nodo {node}. Necesita: memoria {need}, núcleos {needCores}. El nodo tiene: memoria {memory}, núcleos {cores}.',
    hint: 'Elige un nodo más grande: node:{other}',
  },
  'no-node-large-enough': {
    says: 'Esta VM no cabe en ningún nodo. Necesita: memoria {need}, núcleos {needCores}. El nodo más grande, {node}, tiene: memoria {memory}, núcleos {cores}.',
    hint: 'Envía la línea otra vez con menos en cores: y memory:',
  },
  'ambiguous-guest': { says: 'Varios guests se llaman «{given}»: {vmids}.', hint: 'Usa el VMID: {first}' },
  'unknown-node': 'No hay ningún nodo «{given}» en {cluster}. Hay: {nodes}.',
  'node-offline': 'El nodo {node} está fuera de línea.',
  'guest-node-offline': {
    says: 'El nodo {node} está fuera de línea, y {name} está en él.',
    hint: 'Enciéndelo: `node wake {node}`. Si no vuelve: `node recover {node}`',
  },
  'unknown-storage': 'No hay ningún almacenamiento «{given}» en {node}. Hay: {storages}.',
  'list-hidden':
    'Al token de Quorum le falta {privilege}, así que Proxmox le oculta lo que este comando necesita ver. Dale ese privilegio en Proxmox.',
  'unknown-job': 'No existe el trabajo «{given}».',
  'unknown-incident': 'No existe ese incidente.',
  'already-acknowledged': '{who} ya lo reconoció: {at}, hasta {until}.',
  'already-resolved': '{who} ya lo resolvió, {at}.',
  'which-incident': 'Hay varios incidentes abiertos: {ids}.',
  'not-offered': {
    says: 'No tienes ningún traspaso pendiente de este incidente, así que no se cambió nada.',
    hint: 'Mira quién lo atiende: incident show {incident}',
  },
  'card-changed': {
    says: 'La tarjeta cambió justo antes de tu clic, así que el clic no hizo nada.',
    hint: 'Revisa la tarjeta y haz clic otra vez, o: incident show {incident}',
  },
  'incident-over': 'Se resolvió automáticamente, {at}.',
  'no-quorum':
    'El clúster {cluster} no tiene quórum: está en solo lectura hasta que la mayoría de sus nodos vuelva a estar en línea.',
  'not-yours': { says: 'Esto solo lo puede decidir {who}.', hint: 'Escribe tú el comando: {line}' },
  'own-approval': {
    says: 'Tú solicitaste esto, así que lo tiene que aprobar otra persona con el rol {role}.',
    hint: 'Pídeselo a: {who}',
  },
  'perhaps-one-person': {
    says: 'Quorum no puede saber si son dos personas las que están de acuerdo, porque no conoce de quién es esta cuenta: {accounts}.',
    hint: 'Un administrador puede indicar de quién es con `team add {first} ROL name:NOMBRE`, o bajo `people:` en quorum.yaml: - { name: NAME, ids: ["{first}"] }',
  },
  'solo-too-early': {
    says: 'Nadie más puede aprobar esto, así que tienes que confirmarlo por segunda vez, desde {time}.',
    hint: 'Confírmalo otra vez desde {time}.',
  },
  'solo-no-more': 'Ya no basta con que confirmes por segunda vez: ahora lo puede aprobar otra persona. {who}',
  'solo-wrong-name': {
    says: 'Esto solo se confirma con el nombre "{name}". No se hizo nada.',
    hint: 'Escribe ese nombre en la tarjeta, o cancela.',
  },
  'solo-changed': {
    says: 'Cambió quién debe estar de acuerdo con esto desde que la tarjeta preguntó. No se hizo nada.',
    hint: 'Revisa la tarjeta y confirma otra vez.',
  },
  'old-plan': {
    says: 'El plan de esta tarjeta cambió desde que lo viste, así que el clic no hizo nada.',
    hint: 'Revisa el plan nuevo y decide otra vez.',
  },
  'nothing-waits': 'Aquí ya no hay nada que decidir.',
  'no-schedule': 'En {cluster} no hay simulacros programados.',
  'which-schedule': 'En {cluster} hay varios simulacros programados: {ids}. Di cuál.',
  'unknown-schedule': 'En {cluster} no hay ningún simulacro programado «{given}». Hay: {ids}.',
  'drill-decided': 'Ese simulacro ya está decidido.',
  'already-decided': 'Ya lo decidió {who} el {time}. Tu clic no hizo nada.',
  'not-a-decision': 'Este botón ya no funciona.',
  expired: 'Esto venció. No se hizo nada.',
  'already-ended': 'El trabajo {job} ya terminó.',
  'too-late': 'Tuvo que esperar tanto que ya pasó la hora anunciada. No se hizo nada.',
  'no-ups-rule': 'quorum.yaml ya no tiene la regla del UPS que ordenó esto.',
  'lock-lost': 'Durante un rato no hubo ningún worker en ejecución, y desde entonces empezó otro trabajo.',
  'decide-again': 'Esto necesita una nueva confirmación, porque el clúster puede haber cambiado.',
  'unknown-worker':
    'Esta versión de Quorum no puede ejecutar trabajos de tipo «{worker}». Revisa que todos sus procesos tengan la misma versión.',
  'not-ended': 'El trabajo {job} todavía no termina, así que no hay nada que reintentar.',
  'task-failed': 'La tarea {type} de Proxmox falló.',
  'task-vanished': 'Proxmox ya no tiene la tarea {upid}, así que no se conoce su resultado.',
  'not-there-after': 'La tarea terminó bien, pero el clúster no muestra {what}.',
  'keeps-crashing':
    'El trabajo se detuvo porque su worker falló {starts} veces en el mismo paso. Quedó en el clúster: {left}.',
  'forged-job': 'Esta instalación no firmó el trabajo, así que no se ejecutó.',
  'no-secret': { says: 'Nadie ingresó {label} a tiempo.', hint: 'job retry {job}   # lo pide de nuevo' },
  'order-too-old': 'El trabajo esperó más de {hours} horas, así que no se inició.',
  'outcome-unknown':
    'La solicitud se envió, pero no hubo respuesta. Quorum busca el resultado en el clúster y no la envía dos veces.',
  'proxmox-unreachable':
    'Ningún endpoint de {service} responde: sus nodos están fuera de línea o desde aquí no se llega al puerto 8006.',
  'proxmox-slow': {
    says: '{service} no respondió a tiempo esta solicitud.',
    hint: 'Inténtalo de nuevo en medio minuto.',
  },
  'node-unreachable':
    '{service}: los demás nodos no logran conectarse con el nodo de esta solicitud. Puede estar apagado o todavía arrancando.',
  'invalid-name': 'Un nombre no es válido en Proxmox, así que no se envió la solicitud.',
  'read-failed': {
    says: '{service} respondió a una lectura con un error.',
    hint: 'status',
  },
  'bad-reply': {
    says: '{service} envió una respuesta que no es de Proxmox; quizás hay un proxy en el medio.',
    hint: 'Revisa la dirección en `endpoints:` de quorum.yaml.',
  },
  'no-websocket': {
    says: 'La API de Proxmox responde, pero el WebSocket hacia la consola nunca se abrió.',
    hint: 'Un proxy delante de Proxmox debe reenviar los encabezados `Upgrade` y `Connection`, y nginx no lo hace por defecto. Si no hay proxy, intenta otra vez.',
  },
  tfa: {
    says: '{user} necesita un segundo factor, que Quorum no puede dar.',
    hint: 'Usa un token de API o una cuenta sin segundo factor.',
  },
  certificate:
    'El certificado de {endpoint} no coincide con la huella configurada, así que no se le envió nada. Si se renovó, pon su nueva huella en `tls.fingerprints` de quorum.yaml.',
  'certificate-untrusted':
    'El certificado de {endpoint} no está firmado por una CA de confianza, así que no se le envió nada. Copia el certificado de la CA del clúster y pon ese archivo en `tls.ca` de quorum.yaml.',
  'certificate-name':
    'El certificado de {endpoint} es para otro nombre u otra dirección, así que no se le envió nada. En quorum.yaml, usa el nombre que está en el certificado.',
  'certificate-expired': 'El certificado de {endpoint} venció, así que no se le envió nada.',
  unauthorized: 'Proxmox rechaza el token de {service}: es incorrecto, venció o está desactivado.',
  forbidden: {
    says: 'Al token {user} le falta un privilegio para hacer esto en Proxmox.',
    hint: "pveum acl modify {path} --tokens '{user}' --roles PVEAdmin   # necesita {privilege}",
  },
  'forbidden-unsaid': {
    says: 'Al token {user} le falta un privilegio para hacer esto. Proxmox no dice cuál.',
    hint: 'doctor   # muestra el privilegio que falta y cómo darlo',
  },
  'root-only': {
    says: 'Proxmox solo permite esto a root@pam con su contraseña, no a un token.',
    hint: 'Inicia un worker que tenga la contraseña: quorum worker --root',
  },
  'form-of-other-object': {
    says: 'Este formulario tiene los valores de {name}, así que no puede cambiar otra cosa.',
    hint: 'Cancélalo y abre el formulario del otro.',
  },
  'vmid-taken': { says: 'El VMID {vmid} ya está en uso.', hint: 'Quita vmid para usar el siguiente libre.' },
  'another-guest': 'El VMID {vmid} ahora es de otro guest, «{now}». No se hizo nada.',
  'no-images-storage': 'El nodo {node} no tiene ningún almacenamiento para imágenes de disco.',
  'two-storages': {
    says: 'disk: indica el almacenamiento {inDisk}, pero storage: indica {given}.',
    hint: 'Indica el almacenamiento una sola vez.',
  },
  'not-for-images': 'El almacenamiento {storage} en {node} no acepta imágenes de disco.',
  'too-little-space': 'El almacenamiento {storage} tiene {free} libres, y se necesitan {need}.',
  'guest-locked': {
    says: 'El guest está bloqueado ({lock}): otra tarea lo está usando, o una tarea quedó interrumpida.',
    hint: 'vm unlock {vmid}   # solo si ninguna tarea lo está usando',
  },
  'guest-in-backup': {
    says: 'El guest está bloqueado (backup) mientras se respalda. Espera a que termine.',
    hint: 'why {vmid}',
  },
  'container-locked': {
    says: 'El guest está bloqueado ({lock}): otra tarea lo está usando, o una tarea quedó interrumpida.',
    hint: 'why {vmid}',
  },
  'guest-busy': {
    says: 'Otra tarea está cambiando la configuración de {vmid}.',
    hint: 'Inténtalo de nuevo en medio minuto.',
  },
  'storage-busy': {
    says: 'Otra tarea tiene el bloqueo del almacenamiento {storage}.',
    hint: 'Inténtalo de nuevo en medio minuto.',
  },
  'cluster-busy': {
    says: 'Otra tarea tiene el bloqueo {lock}, que comparten todos los nodos.',
    hint: 'Inténtalo de nuevo en medio minuto.',
  },
  'already-running': 'El guest ya está en ejecución.',
  'not-running': 'El guest no está en ejecución.',
  'no-space': 'No hay espacio suficiente en el almacenamiento.',
  'no-such-volume': 'El volumen no existe.',
  'no-such-storage': 'El almacenamiento no existe, o no en este nodo.',
  'shutdown-timeout': {
    says: 'El guest no se apagó a tiempo: su sistema operativo no respondió.',
    hint: 'vm stop {vmid}   # lo detiene al instante, como si se cortara la energía',
  },
  'rejected-parameters': 'Proxmox rechazó estos parámetros: {fields}.',
  'proxmox-refused': {
    says: 'Proxmox rechazó la solicitud.',
    hint: 'La línea de arriba es de Proxmox. Corrige lo que indica e intenta otra vez.',
  },
  'audit-gone': {
    says: 'No se puede escribir la auditoría, así que no se hizo nada.',
    hint: 'Revisa Redis: responde, pero no acepta escrituras. doctor',
  },
  'bad-head': {
    says: '«{given}» no es un sello de la auditoría: un número, un punto y 43 caracteres.',
    hint: 'Cópialo del log de Quorum o del resultado de una revisión anterior.',
  },
  'redis-gone': {
    says: 'Redis no responde o no puede guardar nada. No se hizo nada.',
    hint: 'Revisa que Redis esté en ejecución y tenga disco y memoria libres, y escribe el comando otra vez.',
  },
  internal: {
    says: 'Algo falló en Quorum. El registro tiene los detalles con el código {incident}.',
    hint: 'Busca {incident} en el registro y repórtalo.',
  },
})
