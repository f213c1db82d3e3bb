/** The texts, phrases and examples of `ceph osd replace`. */

import type { Example, Phrases } from '../../../src/core/command.ts'
import { defineTexts } from '../../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Replace the disk of an OSD, whether it still works or has failed',
    act: "Replace an OSD's disk",
    aliases: [],
    args: {
      osd: 'The OSD: 2 or osd.2',
      disk: 'New disk in the same node: sdc. Default: an empty one, or the next one that you insert',
    },
    strings: {
      title: 'Replace osd.{osdId} on {node}',
      running: 'Replacing osd.{osdId} on {node}',
      oldDisk: 'Old disk',
      newDisk: 'New disk',
      notDetected: 'not detected by the node',
      toBeInserted: 'the next empty disk of at least {size}; the job tells you when to insert it',
      'move-first':
        'Ceph first copies the data to the other OSDs, which can take hours. The OSD is destroyed only after that.',
      'add-first':
        'To keep the data safe, Ceph first copies it to the new disk, which can take hours. The OSD is destroyed only after that.',
      'fewer-copies':
        'No other OSD can take the data, so one copy is missing until the new disk is filled. Another failure in that time stops the disks of guests. If {node} has a free slot, insert the new disk first and repeat this command.',
      overwrites:
        'The old disk is wiped and the new one overwritten. The new OSD has no encryption and no separate DB or WAL disk.',
      keepsClass: 'A CRUSH rule chooses by device class, so the new OSD gets the class {deviceClass}.',
      customBucket:
        'osd.{osdId} is in the CRUSH bucket {bucket}, where Proxmox can neither destroy nor create an OSD. The job shows the lines to paste for that in its thread.',
      clickRemove: '{node} → Ceph → OSD → osd.{osdId}: "Out", wait for the recovery, "Stop", then More → "Destroy"',
      clickCreate: '{node} → Ceph → OSD → "Create: OSD"',
    },
  },
  es: {
    summary: 'Reemplazar el disco de un OSD, tanto si aún funciona como si falló',
    act: 'Cambiar disco de un OSD',
    aliases: ['reemplazar'],
    args: {
      osd: 'El OSD: 2 u osd.2',
      disk: 'Disco nuevo del mismo nodo: sdc. Por defecto: uno vacío, o el próximo que insertes',
    },
    strings: {
      title: 'Reemplazar osd.{osdId} de {node}',
      running: 'Reemplazando osd.{osdId} de {node}',
      oldDisk: 'Disco anterior',
      newDisk: 'Disco nuevo',
      notDetected: 'el nodo no lo detecta',
      toBeInserted: 'el próximo disco vacío de al menos {size}; el trabajo te avisa cuándo insertarlo',
      'move-first':
        'Ceph primero copia los datos a los demás OSD, lo que puede tardar horas. El OSD se destruye solo después.',
      'add-first':
        'Para proteger los datos, Ceph primero los copia al disco nuevo, lo que puede tardar horas. El OSD se destruye solo después.',
      'fewer-copies':
        'Ningún otro OSD puede recibir los datos, así que falta una copia hasta que se llene el disco nuevo. Otra falla en ese tiempo detiene los discos de los guests. Si {node} tiene una bahía libre, inserta primero el disco nuevo y repite este comando.',
      overwrites:
        'El disco anterior se borra y el nuevo se sobrescribe. El OSD nuevo no tiene cifrado ni un disco aparte para DB o WAL.',
      keepsClass: 'Una regla CRUSH elige por clase de dispositivo, así que el OSD nuevo recibe la clase {deviceClass}.',
      customBucket:
        'osd.{osdId} está en el bucket CRUSH {bucket}, donde Proxmox no puede destruir ni crear un OSD. El trabajo muestra en su hilo las líneas que debes pegar para eso.',
      clickRemove: '{node} → Ceph → OSD → osd.{osdId}: «Out», espera la recuperación, «Stop» y luego More → «Destroy»',
      clickCreate: '{node} → Ceph → OSD → «Create: OSD»',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(replace|swap|change|fix) (|a failed|a dead|a broken) (osd|ceph disk)',
    '(replace|swap) (|a failed|a dead|a broken) disk',
    '(replace|swap) {osd}',
  ],
  es: ['cambiar un disco dañado de ceph'],
}

export const examples: Example[] = [
  { input: 'ceph osd replace 2', refuses: 'ceph-no-osds' },
  { input: 'ceph osd replace osd.2 disk:sdc', refuses: 'ceph-no-osds' },
]
