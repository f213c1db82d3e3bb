/** The English and Spanish chat messages about unattended installations. */
import { defineTranslation } from '../../../core/language.ts'

export const installEn = {
  served: 'Installation of {host} started: disk {disk} is being erased',
  servedText: 'The host at {from} fetched its answer file with the right token, DMI serial and MAC.',
  refused: 'Answer file for {host} refused ({count})',
  misfit: 'The installer of {host} got no answer file',
  why: {
    'wrong-machine': 'Another host asked with the right token: DMI serial {serial}, MAC {macs}, from {from}.',
    'served-before': 'The host has already fetched it. Another request came from {from}.',
    'installer-too-old':
      'Its installation medium has Proxmox VE {release}, which does not support password hashes. Use {oldest} or newer. The host may ask again.',
    'answer-misfit': 'Its installer does not support: {place}. Nothing was sent. The host may ask again.',
    'partial-wwn':
      '{wwn} is only part of a WWN, so it can name several disks. Quorum serves no answer file for it. In quorum.yaml, set `disk.wwn` to the `ID_WWN_WITH_EXTENSION` that `udevadm info --query=property DISK` shows, and restart Quorum.',
    'no-window': 'No installation is planned for {host}. The request came from {from}.',
  },
  again: 'To allow another request: `node prepare {host} open:30m`',
  done: '{host} is installed',
  doneText: 'After its first boot it answers at {address}. Next step: `node check`, then `cluster join {host}`',
} as const

export const installEs = defineTranslation(installEn, {
  served: 'Comenzó la instalación de {host}: se está borrando el disco {disk}',
  servedText:
    'El equipo en {from} descargó su archivo de respuestas con el token, el número de serie DMI y la MAC correctos.',
  refused: 'Archivo de respuestas de {host} rechazado ({count})',
  misfit: 'El instalador de {host} no recibió su archivo de respuestas',
  why: {
    'wrong-machine':
      'Otro equipo lo pidió con el token correcto: número de serie DMI {serial}, MAC {macs}, desde {from}.',
    'served-before': 'El equipo ya lo descargó. Llegó otra solicitud desde {from}.',
    'installer-too-old':
      'Su medio de instalación tiene Proxmox VE {release}, que no admite hashes de contraseña. Usa {oldest} o más nuevo. El equipo puede pedirlo otra vez.',
    'answer-misfit': 'Su instalador no admite: {place}. No se envió nada. El equipo puede pedirlo otra vez.',
    'partial-wwn':
      '{wwn} es solo una parte de un WWN, así que puede indicar varios discos. Quorum no entrega un archivo de respuestas con él. En quorum.yaml, pon en `disk.wwn` el `ID_WWN_WITH_EXTENSION` que muestra `udevadm info --query=property DISK`, y reinicia Quorum.',
    'no-window': 'No hay ninguna instalación prevista para {host}. La solicitud llegó desde {from}.',
  },
  again: 'Para permitir otra solicitud: `node prepare {host} open:30m`',
  done: '{host} está instalado',
  doneText:
    'Después de su primer arranque responde en {address}. Siguiente paso: `node check`, después `cluster join {host}`',
})
