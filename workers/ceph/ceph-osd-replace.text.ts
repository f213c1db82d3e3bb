/** The texts of the `ceph-osd-replace` worker. */
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    steps: {
      addFirst: 'Create the new OSD first',
      out: 'Mark the OSD out',
      drain: 'Wait until its data is on other OSDs',
      stop: 'Stop the OSD',
      destroy: 'Destroy the OSD',
      insert: 'Wait for the new disk',
      osd: 'Create the new OSD',
      place: 'Put the new OSD into the CRUSH bucket of the old one',
      recover: 'Wait until all copies are in place',
    },
    done: 'osd.{osdId} on {node} replaced: all data has all its copies',
    strings: {
      swap: 'Swap the disk of osd.{osdId} in {node} now',
      swapHow: 'Insert an empty disk of at least {size}, without partitions. The job continues by itself.',
      swapClass: 'It must suit the device class {deviceClass}.',
      found: 'New disk found in {node}: {disk}',
      oldDisk: 'Old disk',
      newDisk: 'New disk',
      takeOut: '{disk}: no longer in use, you can take it out.',
      kept: 'osd.{osdId} was not destroyed. It is {up} and {in}.',
      destroyed: 'The old osd.{osdId} is destroyed. `ceph setup` adds a new disk that is not an OSD yet.',
      added: 'The new disk stays in Ceph.',
    },
  },
  es: {
    steps: {
      addFirst: 'Crear primero el OSD nuevo',
      out: 'Marcar el OSD como out',
      drain: 'Esperar a que sus datos estén en otros OSD',
      stop: 'Detener el OSD',
      destroy: 'Destruir el OSD',
      insert: 'Esperar el disco nuevo',
      osd: 'Crear el OSD nuevo',
      place: 'Poner el OSD nuevo en el bucket CRUSH del anterior',
      recover: 'Esperar a que todas las copias estén en su lugar',
    },
    done: 'osd.{osdId} de {node} reemplazado: todos los datos tienen todas sus copias',
    strings: {
      swap: 'Cambia ahora el disco de osd.{osdId} en {node}',
      swapHow: 'Inserta un disco vacío de al menos {size}, sin particiones. El trabajo continúa solo.',
      swapClass: 'Debe corresponder a la clase de dispositivo {deviceClass}.',
      found: 'Disco nuevo encontrado en {node}: {disk}',
      oldDisk: 'Disco anterior',
      newDisk: 'Disco nuevo',
      takeOut: '{disk}: ya no se usa, puedes retirarlo.',
      kept: 'osd.{osdId} no se destruyó. Estado: {up}, {in}.',
      destroyed: 'El osd.{osdId} anterior está destruido. `ceph setup` agrega un disco nuevo que aún no sea un OSD.',
      added: 'El disco nuevo queda en Ceph.',
    },
  },
})
